package decide

import "github.com/qdrant-shepherd/shepherd/internal/shepherd/plan"

// SearchSettings say when collections get search replicas.
type SearchSettings struct {
	// AbovePods is the number of pods above which they do; 0 means never.
	AbovePods int
	// Memory is that of each server, in bytes.
	Memory int64
	Except []string
}

func searchGoal(f Snapshot, h History, s SearchSettings, staying int) plan.SearchGoal {
	return plan.SearchGoal{
		Wanted:     s.AbovePods > 0 && staying > s.AbovePods,
		MayAdd:     mayBalance(f, h),
		Memory:     s.Memory,
		Except:     s.Except,
		Replicas:   f.Comparisons.SearchReplicas,
		Uncompared: f.Comparisons.Pending(),
	}
}
