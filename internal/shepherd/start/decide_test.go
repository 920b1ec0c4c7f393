package start

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/kube"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/protocol"
)

const (
	own   clusterapi.PeerID = 11
	other clusterapi.PeerID = 22
)

// dice turns a number into one choice after another, so that counting up goes through every combination of choices.
type dice struct{ n, sides int }

func pick[T any](d *dice, of ...T) T {
	choice := of[d.n/d.sides%len(of)]
	d.sides *= len(of)
	return choice
}

// everySituation is the product of all that a decision can depend on.
func everySituation(yield func(Situation)) {
	type peers struct {
		answers          int
		live             string
		quorum, joinOver bool
	}
	const live = "http://q-1:6335"
	for n, combinations := 0, 1; n < combinations; n++ {
		d := &dice{n: n, sides: 1}
		s := Situation{
			Ordinal: pick(d, 0, 1, 2), URI: "http://q-0:6335", Fallback: "http://q-9:6335",
			API:     pick(d, Reached, Away, AwayForLong, Denied, Garbled),
			Corrupt: pick(d, "", "raft_state.json is no JSON"),
			Volume: Volume{
				State:  pick(d, State{}, State{Exists: true, Peer: own, URI: "http://old:6335"}),
				Starts: pick(d, 4, 5, 6), Founding: pick(d, false, true),
			},
			Claim:        kube.Claim{Name: "c", Peer: pick(d, 0, protocol.Founding, own, other), Starts: 5, Drained: pick(d, 0, own, other)},
			OthersMarked: pick(d, false, true), Listed: pick(d, false, true), Removed: pick(d, false, true),
			Holder: 33, HolderShards: pick(d, 0, 3),
		}
		p := pick(d, peers{}, peers{answers: 1}, peers{2, live, false, false}, peers{2, live, false, true}, peers{2, live, true, false})
		s.Answers, s.Live, s.Quorum, s.JoinOver = p.answers, p.live, p.quorum, p.joinOver
		if !pick(d, true, false) {
			s.Holder, s.HolderShards = 0, 0
		}
		combinations = d.sides
		yield(s)
		if s.API == Reached && s.Corrupt == "" && s.Ordinal == 0 {
			retired := s
			retired.Claim.Retired = own
			yield(retired)
		}
		// A survivor, and those who were given up for one, matter only to a state that can be checked.
		if s.API != Reached || s.Corrupt != "" || !s.Volume.State.Exists || s.Volume.Founding {
			continue
		}
		for _, survivor := range []protocol.Survivor{{Asked: 7, Peer: own, Lost: "22"}, {Asked: 7, Peer: other, Lost: "33"}} {
			for _, survived := range []int64{0, 7} {
				s.Claim.Survivor, s.Volume.Survived = survivor, survived
				yield(s)
			}
		}
		for _, survived := range []bool{false, true} {
			s.GivenUpFor = kube.Claim{Name: "c-2", Survived: survived}
			yield(s)
		}
	}
	fitting, unfitting, unmarked := restoredSituation(), restoredSituation(), restoredSituation()
	unfitting.Replicas, unmarked.Claim.Restored = 1, nil
	for _, s := range []Situation{fitting, unfitting, unmarked} {
		yield(s)
	}
	// With a hold nothing else matters, and with one of the others little else.
	yield(Situation{Claim: kube.Claim{Name: "c", Held: true}, Corrupt: "raft_state.json is no JSON", Keyless: "it is empty", WrongVersion: "it is too old"})
	yield(Situation{Keyless: "it is empty", WrongVersion: "it is too old"})
	yield(Situation{WrongVersion: "it is too old"})
	yield(Situation{Answers: 1, Volume: Volume{LeftoverCollections: true}})
	yield(Situation{API: AwayForLong, URI: "https://q-0:6335", Volume: Volume{State: State{Exists: true, Peer: own, URI: "http://q-0:6335"}}})
}

// TestDecideEverySituation holds each decision against what must never happen and what must always, said without the
// table.
func TestDecideEverySituation(t *testing.T) {
	t.Parallel()
	seen := map[protocol.Verdict]int{}
	everySituation(func(s Situation) {
		d := Decide(s)
		seen[d.Verdict]++
		s.neverRuns(t)
		ok := func(holds bool, what string) {
			if !holds {
				t.Fatalf("%s: %+v in %+v", what, d, s)
			}
		}
		hasState, nobody := s.Volume.State.Exists, s.Answers == 0
		// A majority that is back with the peer makes a decision obsolete that nobody carried out.
		givenUp := s.GivenUpFor.Survived || s.GivenUpFor.Name != "" && (!s.Listed || !s.Quorum)
		ok(d.Why != "" && d.Why != "no rule fits", "each situation has a row")

		if d.Verdict == protocol.Found {
			ok(s.Ordinal == 0 && nobody && !hasState && !s.OthersMarked && s.API == Reached, "only ordinal 0 founds, with no trace of a cluster")
			ok(s.Claim.Peer == 0 || s.Claim.Peer == protocol.Founding && s.Volume.Founding, "a claim that was marked founds nothing, unless its own founding was cut short")
			ok(d.Bootstrap == "" && d.URI == s.URI && d.Confirm, "a founder joins nobody, and looks more than once")
		}
		if d.Verdict == protocol.Join {
			ok(!hasState && s.Live != "" && s.HolderShards == 0 && d.Bootstrap == s.Live && d.URI == s.URI, "a join needs a live peer and no lost shards")
		}
		if d.Verdict == protocol.Start {
			ok(hasState && d.Bootstrap != "" && d.Peer == own, "only a state is started")
			ok(s.Claim.Peer != 0 || !s.OthersMarked || s.API != Reached, "a state on an unmarked claim waits where others are marked")
			ok(s.Volume.Starts >= s.Claim.Starts, "an old copy waits")
			ok(s.Claim.Peer != other, "another peer's state waits")
			ok(d.URI == "http://old:6335" || s.Listed && s.Quorum, "an address changes only with a majority alive")
		}
		if d.Verdict == protocol.Reinit {
			ok(hasState && s.API == Reached && s.Claim.Peer == own && s.Volume.Starts >= s.Claim.Starts, "only a volume that is in order survives")
			ok(s.Claim.Survivor.Peer == own && s.Volume.Survived != s.Claim.Survivor.Asked, "a person decided, once")
			ok(!s.Quorum && !s.Removed && !givenUp, "there is no other cluster")
			ok(d.Bootstrap == "" && d.URI == "http://old:6335" && d.Confirm, "a survivor bootstraps from nobody, at its address")
		}
		if givenUp {
			ok(d.Verdict != protocol.Start && d.Verdict != protocol.Reinit && d.Verdict != protocol.Join, "a peer that was given up does not come back")
		}
		if d.Verdict == protocol.SetAside {
			ok(hasState && s.Removed && s.Claim.Marked() && d.Confirm && s.API == Reached, "only a removed peer's state is set aside")
		}
		if s.Corrupt != "" || s.API != Reached && (s.API != AwayForLong || !hasState) {
			ok(d.Verdict.Waits(), "what can't be known waits")
		}
		if s.Claim.Retired != 0 && !s.Listed {
			ok(d.Verdict == protocol.WaitRetired, "no new peer starts on a claim that is about to be deleted")
			return
		}
		if s.Volume.State.URI == productionURI {
			ok(d.Verdict.Waits() || d.Verdict == protocol.Restore, "no server starts with the addresses of another release")
			return
		}
		if s.Corrupt == "" && s.API == Reached && s.Keyless == "" && s.WrongVersion == "" {
			right := hasState && (s.Claim.Peer == own || s.Claim.Peer == protocol.Founding) && s.Volume.Starts >= 5
			switch {
			case hasState && s.Claim.Marked() && s.Removed:
				ok(d.Verdict == protocol.SetAside, "row 1")
			case hasState && !s.Claim.Marked() && s.OthersMarked:
				ok(d.Verdict == protocol.WaitOldVolume, "row 2")
			case right && givenUp:
				ok(d.Verdict == protocol.WaitSurvivor, "it waits until it is removed")
			case right && s.Claim.Peer == own && s.Claim.Survivor.Peer == own && s.Volume.Survived == 0 && !s.Quorum:
				ok(d.Verdict == protocol.Reinit, "a person's decision is carried out")
			case right && s.Claim.Drained != own:
				ok(d.Verdict == protocol.Start, "row 3: a full-cluster restart must not block")
			case !hasState && s.Live != "" && s.HolderShards > 0:
				ok(d.Verdict == protocol.WaitLostVolume && d.Peer == 33, "row 4")
			case !hasState && s.Live != "" && s.Quorum:
				ok(d.Verdict == protocol.Join, "row 5")
			case !hasState && nobody && s.Claim.Marked() && !s.Volume.Founding:
				ok(d.Verdict == protocol.WaitEmptied, "row 6")
			case !hasState && nobody && s.OthersMarked && !s.Claim.Marked():
				ok(d.Verdict == protocol.WaitPeers, "row 7")
			case !hasState && nobody && !s.Claim.Marked() && s.Ordinal == 0:
				ok(d.Verdict == protocol.Found, "row 8")
			case !hasState && nobody && !s.Claim.Marked():
				ok(d.Verdict == protocol.WaitFirst, "row 9")
			}
		}
		if d.Verdict.Waits() {
			ok(d.URI == "" && d.Bootstrap == "" && !d.Confirm, "a wait starts nothing")
		}
	})
	for _, v := range []protocol.Verdict{protocol.Found, protocol.Join, protocol.Start, protocol.SetAside, protocol.WaitLostVolume, protocol.WaitOldVolume, protocol.WaitEmptied, protocol.WaitPeers, protocol.WaitFirst, protocol.WaitUnreadable, protocol.WaitKubernetes, protocol.WaitHold, protocol.WaitKey, protocol.WaitVersion, protocol.WaitScheme, protocol.Reinit, protocol.WaitSurvivor,
		protocol.Restore, protocol.WaitRestore, protocol.WaitClone, protocol.WaitRetired} {
		assert.NotZero(t, seen[v], v)
	}
}

// neverRuns checks that no server runs in the situation without its key, or in a wrong version.
func (s Situation) neverRuns(t *testing.T) {
	t.Helper()
	for _, keyless := range []string{"", "it is empty"} {
		s.Keyless, s.WrongVersion = keyless, "it is too old"
		if d := Decide(s); !d.Verdict.Waits() {
			t.Fatalf("%+v in %+v", d, s)
		}
	}
	s.Keyless, s.WrongVersion = "it is empty", ""
	if d := Decide(s); !d.Verdict.Waits() {
		t.Fatalf("%+v in %+v", d, s)
	}
}

func TestEveryRowIsReached(t *testing.T) {
	t.Parallel()
	reached := map[string]bool{}
	everySituation(func(s Situation) {
		for _, r := range table {
			if r.fits(s) {
				reached[r.name] = true
				return
			}
		}
	})
	for _, r := range table {
		assert.True(t, reached[r.name], r.name)
	}
}

func TestDecide(t *testing.T) {
	t.Parallel()
	volume := Volume{State: State{Exists: true, Peer: own, URI: "http://stored:6335"}, Starts: 5}
	claim := kube.Claim{Name: "c-0", Peer: own, Starts: 5}
	cluster := func(s Situation) Situation {
		s.Answers, s.Live, s.Quorum = 2, "http://q-1:6335", true
		return s
	}
	for _, c := range []struct {
		name string
		in   Situation
		want protocol.Verdict
		why  string
	}{
		{name: "first install, ordinal 0", in: Situation{}, want: protocol.Found},
		{name: "held by a person, first install", in: Situation{Claim: kube.Claim{Name: "c-0", Held: true}}, want: protocol.WaitHold, why: "claim c-0 has the annotation qdrant-shepherd.io/hold"},
		{name: "held by a person, with a state", in: cluster(Situation{Volume: volume, Claim: kube.Claim{Peer: own, Starts: 5, Held: true}, Listed: true}), want: protocol.WaitHold, why: "remove the annotation"},
		{name: "held by a person, lost volume", in: cluster(Situation{Claim: kube.Claim{Peer: own, Held: true}, Holder: own, HolderShards: 4}), want: protocol.WaitHold},
		{name: "first install, ordinal 1", in: Situation{Ordinal: 1}, want: protocol.WaitFirst},
		{name: "F1: pod 0 lost its volume, the others live", in: cluster(Situation{Claim: claim, Holder: own, HolderShards: 4}), want: protocol.WaitLostVolume, why: "4 shard replicas of peer 11"},
		{name: "F1: and the claim is new", in: cluster(Situation{Holder: own, HolderShards: 4, OthersMarked: true}), want: protocol.WaitLostVolume},
		{name: "F1: and nobody answers", in: Situation{OthersMarked: true}, want: protocol.WaitPeers, why: "instead of founding a second cluster"},
		{name: "F2: the lost peer was replaced", in: cluster(Situation{Ordinal: 2, Claim: claim}), want: protocol.Join},
		{name: "the lost peer had no shards", in: cluster(Situation{Ordinal: 2, Claim: claim, Holder: own}), want: protocol.Join},
		{name: "F4: scaled down and up on the kept volume", in: cluster(Situation{Ordinal: 2, Volume: volume, Claim: claim, Removed: true}), want: protocol.SetAside},
		{name: "F4: and the others are not up yet", in: Situation{Ordinal: 2, Volume: volume, Claim: kube.Claim{Peer: own, Starts: 5, Drained: own}}, want: protocol.WaitPeers, why: "drained"},
		{name: "full-cluster restart", in: Situation{Volume: volume, Claim: claim, OthersMarked: true}, want: protocol.Start},
		{name: "adopted release, no marks", in: Situation{Volume: volume}, want: protocol.Start},
		{name: "old volume, unmarked", in: cluster(Situation{Volume: volume, OthersMarked: true, Listed: true}), want: protocol.WaitOldVolume, why: "qdrant-shepherd.io/peer-id=11"},
		{name: "old copy put back", in: cluster(Situation{Volume: volume, Claim: kube.Claim{Peer: own, Starts: 6}, Listed: true}), want: protocol.WaitOldVolume, why: "5 starts"},
		{name: "another peer's volume", in: cluster(Situation{Volume: volume, Claim: kube.Claim{Peer: other, Starts: 5}}), want: protocol.WaitOldVolume, why: "peer 22"},
		{name: "one replica, emptied", in: Situation{Claim: claim}, want: protocol.WaitEmptied},
		{name: "one replica, restart", in: Situation{Volume: volume, Claim: claim}, want: protocol.Start},
		{name: "founding cut short", in: Situation{Claim: kube.Claim{Peer: protocol.Founding, Starts: 1}, Volume: Volume{Starts: 1, Founding: true}}, want: protocol.Found},
		{name: "founding cut short, and then the volume was emptied", in: Situation{Claim: kube.Claim{Peer: protocol.Founding, Starts: 1}}, want: protocol.WaitEmptied},
		{name: "founding cut short, and others have joined somebody", in: Situation{Claim: kube.Claim{Peer: protocol.Founding}, Volume: Volume{Founding: true}, OthersMarked: true}, want: protocol.WaitPeers},
		{name: "a peer answers with the wrong key", in: Situation{Answers: 1, WhyNot: "q-1: 401"}, want: protocol.WaitPeers, why: "401"},
		{name: "two clusters answer", in: Situation{Ordinal: 1, Answers: 2}, want: protocol.WaitPeers},
		{name: "join waits for a majority", in: Situation{Ordinal: 2, Answers: 1, Live: "x", WhyNot: "1 of 3"}, want: protocol.WaitPeers, why: "1 of 3"},
		{name: "but not for ever", in: Situation{Ordinal: 2, Answers: 1, Live: "x", JoinOver: true}, want: protocol.Join},
		{name: "API away, own state", in: Situation{API: Away, Volume: volume}, want: protocol.WaitKubernetes},
		{name: "API away for long, own state", in: Situation{API: AwayForLong, Volume: volume}, want: protocol.Start, why: "unchecked"},
		{name: "API away for long, no state", in: Situation{API: AwayForLong}, want: protocol.WaitKubernetes},
		{name: "API refuses, own state", in: Situation{API: Denied, APIWhy: "403", Volume: volume}, want: protocol.WaitKubernetes, why: "denies this pod access (403)"},
		{name: "own claim unreadable, own state", in: Situation{API: Garbled, APIWhy: "no peer id", Volume: volume}, want: protocol.WaitUnreadable, why: "no peer id: correct the annotation"},
		{name: "TLS was turned off", in: cluster(Situation{Volume: Volume{State: State{Exists: true, Peer: own, URI: "https://stored:6335"}, Starts: 5}, Claim: claim, Listed: true}), want: protocol.WaitScheme, why: "set tls.mode and tls.p2p back"},
		{name: "a server without a key", in: cluster(Situation{Volume: volume, Claim: claim, Listed: true, Keyless: "/keys/api-key is empty"}), want: protocol.WaitKey, why: "write a key into the Secret"},
		{name: "API away for long, and an older server", in: Situation{API: AwayForLong, Volume: volume, WrongVersion: "it is too old"}, want: protocol.WaitVersion, why: "it is too old"},
		{name: "unreadable volume", in: Situation{Corrupt: "no JSON", API: AwayForLong, Volume: volume}, want: protocol.WaitUnreadable},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			d := Decide(c.in)
			assert.Equal(t, c.want, d.Verdict, d.Why)
			assert.Contains(t, d.Why, c.why)
		})
	}
}

func TestStartURI(t *testing.T) {
	t.Parallel()
	s := Situation{URI: "http://new:6335", Fallback: "http://q-1:6335", Claim: kube.Claim{Peer: own}, Volume: Volume{State: State{Exists: true, Peer: own, URI: "http://stored:6335"}}}
	d := Decide(s)
	assert.Equal(t, []string{"http://stored:6335", "http://q-1:6335"}, []string{d.URI, d.Bootstrap}, "nobody answers: the stored address")
	s.Answers, s.Live, s.Listed = 2, "http://q-2:6335", true
	d = Decide(s)
	assert.Equal(t, []string{"http://stored:6335", "http://q-2:6335"}, []string{d.URI, d.Bootstrap}, "no majority: the stored address")
	s.Quorum = true
	assert.Equal(t, "http://new:6335", Decide(s).URI, "a majority lives: the configured address")
	s.Quorum, s.Volume.State.URI = false, ""
	assert.Equal(t, "http://new:6335", Decide(s).URI, "none stored: the configured address")
}

func TestAnnotation(t *testing.T) {
	t.Parallel()
	for _, d := range []protocol.StartDecision{
		{Verdict: protocol.WaitLostVolume, Peer: 12, Why: "the volume is empty: it has to come back"},
		{Verdict: protocol.WaitFirst, Why: "waiting for ordinal 0"},
	} {
		assert.Equal(t, d, protocol.ParseStartDecision(d.Annotation()))
	}
	for _, text := range []string{"", "nonsense", "wait-peers peer=x: why", strings.Repeat("a", 100)} {
		require.Empty(t, protocol.ParseStartDecision(text).Verdict, text)
	}
}
