package tokens

import (
	"maps"
	"slices"
	"time"

	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// registry is the content of marks.TokenCollection: the ids of the tokens that are not revoked.
type registry struct {
	// grants has what is recorded for each id. No token is signed with more than the record of its id has.
	grants map[string]grant
	// readOnly is true on a standby.
	readOnly bool
	// adopt is true on a standby and after a promotion. Then the recorded ids count, and not those in the Secrets.
	adopt bool
}

// issued returns the grant that is recorded for a token; zero if there is none.
func (r registry) issued(name string) grant {
	for _, id := range slices.Sorted(maps.Keys(r.grants)) {
		if r.grants[id].Name == name {
			return r.grants[id]
		}
	}
	return grant{}
}

// superseded reports whether a token has another id by now. Then either its Secret or the collection was put back to an
// earlier state, and neither id can be trusted.
func (r registry) superseded(id, name string) bool {
	return r.grants[id].Name != name && r.issued(name).ID != ""
}

// revocable returns the ids whose grants match, in order. A standby revokes nothing.
func (r registry) revocable(matches func(grant) bool) []string {
	if r.readOnly {
		return nil
	}
	var ids []string
	for _, id := range slices.Sorted(maps.Keys(r.grants)) {
		// A point whose id is no UUID was not written by shepherd.
		if id != "" && matches(r.grants[id]) {
			ids = append(ids, id)
		}
	}
	return ids
}

// undeclared returns the ids of the tokens that the values no longer have. A token that is declared wrongly stays.
func (r registry) undeclared(declared declaration.Section[declaration.Token]) []string {
	return r.revocable(func(g grant) bool { return !declared.Has(g.Name) })
}

// tokenFacts are all that the plan for a token depends on.
type tokenFacts struct {
	name     string
	want     declaration.Token
	held     held
	registry registry
	// freshID is used if the token needs another id.
	freshID string
	now     time.Time
}

// tokenPlan says what happens to a token. Its steps are carried out in the order of the fields.
type tokenPlan struct {
	// id is that of the token afterwards.
	id string
	// revoke has the ids to delete.
	revoke []string
	// record is true if the registry lacks the id, or has other rights or another lifetime for it.
	record bool
	// sign is true if the Secret gets a new token, and clear if it is emptied.
	sign, clear bool
}

func planToken(f tokenFacts) tokenPlan {
	if f.registry.readOnly {
		return planOnStandby(f)
	}
	issued := f.held.grant
	if f.registry.adopt {
		issued = f.registry.issued(f.name)
	}
	plan := tokenPlan{id: issued.ID}
	if f.needsNewID(issued) {
		plan.id = f.freshID
	}
	plan.revoke = f.registry.revocable(func(g grant) bool { return g.Name == f.name && g.ID != plan.id })
	recorded := f.registry.grants[plan.id]
	isRecorded := recorded.Name == f.name && recorded.recordedLife != nil && recorded.matches(f.want)
	plan.record = !isRecorded
	plan.sign = f.needsSigning(plan.id)
	return plan
}

// planOnStandby only fills the Secret. The primary issues the ids, and shepherd standby status reports a mismatch.
func planOnStandby(f tokenFacts) tokenPlan {
	issued := f.registry.issued(f.name)
	if issued.ID == "" {
		// A token that the primary has revoked is removed, so that a promotion does not record its id again.
		return tokenPlan{clear: f.held.present}
	}
	if issued.Revision != f.want.Revision || len(f.signed().Collections) == 0 {
		return tokenPlan{}
	}
	return tokenPlan{id: issued.ID, sign: f.needsSigning(issued.ID)}
}

// needsNewID reports whether any token with the id may allow more than is declared now. The record can have more than
// the token in the Secret, because the other region signs by it, and because a Secret can be put back.
func (f tokenFacts) needsNewID(issued grant) bool {
	if issued.ID == "" || issued.Revision != f.want.Revision || f.registry.superseded(issued.ID, f.name) {
		return true
	}
	recorded := f.registry.grants[issued.ID]
	recordExceeds := recorded.Name == f.name && recorded.exceeds(f.want)
	heldExceeds := f.held.grant.ID == issued.ID && f.held.grant.exceeds(f.want)
	return recordExceeds || heldExceeds
}

func (f tokenFacts) needsSigning(id string) bool {
	return id != f.held.grant.ID || !f.held.currentKey || f.held.grant.due(f.signed(), f.now)
}

// signed returns what the token in the Secret is to allow. A standby signs no more than the primary has recorded,
// because the token works at the primary too, which revokes an id only for the rights that it knows of.
func (f tokenFacts) signed() declaration.Token {
	if f.registry.readOnly {
		return f.registry.issued(f.name).limit(f.want)
	}
	return f.want
}
