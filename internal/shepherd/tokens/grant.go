// Package tokens signs the JWTs of applications, and keeps them in Secrets.
package tokens

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/prometheus/common/model"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
	"github.com/qdrant-shepherd/shepherd/internal/marks"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// modes are Qdrant's words for declaration.Rights.
var modes = []string{"r", "prw", "rw"}

type access struct {
	Collection string `json:"collection"`
	Mode       string `json:"access"`
}

// grant is what a token allows. Its fields are the JWT claims of Qdrant's src/common/auth/claims.rs.
type grant struct {
	jwt.RegisteredClaims
	// Name is the caller in the audit log, which ignores "sub".
	Name        string            `json:"subject"`
	Access      []access          `json:"access"`
	ValueExists clusterapi.Object `json:"value_exists,omitempty"`
	Revision    int               `json:"revision,omitempty"`
	// recordedLife is the lifetime in the registry, with 0 for never. It is nil in a token, and in a record of an
	// earlier release.
	recordedLife *time.Duration
}

// Sign returns a token. With an id, it is valid only while marks.TokenCollection has that id.
func Sign(name string, want declaration.Token, id, key string, now time.Time) (string, error) {
	if _, err := want.Life(); err != nil {
		return "", err
	}
	if key == "" {
		return "", errors.New("tokens are signed with the API key; set SHEPHERD_API_KEY")
	}
	g := grant{Name: name, Access: accessOf(want), Revision: want.Revision}
	// The server allows everything to a token that has no list of collections.
	if len(g.Access) == 0 {
		return "", errors.New("the token names no collection")
	}
	g.ID = id
	g.IssuedAt = jwt.NewNumericDate(now)
	if life := lifeOf(want); life > 0 {
		g.ExpiresAt = jwt.NewNumericDate(now.Add(life))
	}
	if id != "" {
		g.ValueExists = clusterapi.Object{
			"collection": marks.TokenCollection,
			"matches":    []clusterapi.Object{{"key": "id", "value": id}},
		}
	}
	return jwt.NewWithClaims(jwt.SigningMethodHS256, g).SignedString([]byte(key))
}

func accessOf(want declaration.Token) []access {
	var list []access
	for _, name := range slices.Sorted(maps.Keys(want.Collections)) {
		if i := slices.Index(declaration.Rights, want.Collections[name]); i >= 0 {
			list = append(list, access{name, modes[i]})
		}
	}
	return list
}

// lifeOf returns the declared lifetime in the precision of a JWT, or 0 for never.
func lifeOf(want declaration.Token) time.Duration {
	life, _ := want.Life() // Sign reports the error
	return life.Truncate(time.Second)
}

// longer compares two lifetimes, of which 0 is the longest.
func longer(a, b time.Duration) bool { return b != 0 && (a == 0 || a > b) }

// held is the token in a Secret.
type held struct {
	// present is false if the Secret is empty.
	present bool
	// grant is zero unless one of the API keys has signed the token, because others may write the Secret.
	grant grant
	// currentKey is true if the first key has signed it.
	currentKey bool
}

// verify reads the token of an application, even if it has expired.
func verify(token, name string, keys []string) held {
	for i, key := range keys {
		var g grant
		secret := func(*jwt.Token) (any, error) { return []byte(key), nil }
		_, err := jwt.ParseWithClaims(token, &g, secret, jwt.WithValidMethods([]string{"HS256"}), jwt.WithoutClaimsValidation())
		if err == nil && g.Name == name && g.IssuedAt != nil {
			return held{present: true, grant: g, currentKey: i == 0}
		}
	}
	return held{present: token != ""}
}

// life returns the lifetime of a token or of a record, with 0 for never.
func (g grant) life() (life time.Duration, known bool) {
	switch {
	case g.recordedLife != nil:
		return *g.recordedLife, true
	case g.IssuedAt == nil:
		return 0, false
	case g.ExpiresAt == nil:
		return 0, true
	}
	return g.ExpiresAt.Sub(g.IssuedAt.Time), true
}

// matches reports whether the grant has exactly the declared revision and rights, and no other lifetime.
func (g grant) matches(want declaration.Token) bool {
	life, known := g.life()
	sameLife := !known || life == lifeOf(want)
	return sameLife && g.Revision == want.Revision && slices.Equal(g.Access, accessOf(want))
}

// exceeds reports whether the declaration has withdrawn a right or a part of the lifetime, which copies of the token
// would keep.
func (g grant) exceeds(want declaration.Token) bool {
	withdrawn := slices.ContainsFunc(g.Access, func(a access) bool {
		return slices.Index(modes, a.Mode) > slices.Index(declaration.Rights, want.Collections[a.Collection])
	})
	life, known := g.life()
	return withdrawn || known && longer(life, lifeOf(want))
}

// limit returns a declaration without the rights and the lifetime that the grant lacks.
func (g grant) limit(want declaration.Token) declaration.Token {
	rights := map[string]string{}
	for _, a := range g.Access {
		least := min(slices.Index(modes, a.Mode), slices.Index(declaration.Rights, want.Collections[a.Collection]))
		if least >= 0 {
			rights[a.Collection] = declaration.Rights[least]
		}
	}
	if life, known := g.life(); known && longer(lifeOf(want), life) {
		want.Lifetime = model.Duration(life).String()
	}
	want.Collections = rights
	return want
}

// due reports whether half the token's life is over, or its declaration has changed.
func (g grant) due(want declaration.Token, now time.Time) bool {
	life, _ := g.life()
	halfOver := life > 0 && now.Sub(g.IssuedAt.Time) >= life/2
	otherRights := !slices.Equal(g.Access, accessOf(want))
	return life != lifeOf(want) || halfOver || otherRights
}
