package declaration

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/prometheus/common/model"

	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
)

// Retention expires the points whose Field is older than Keep, or those whose ExpiryField has passed.
type Retention struct {
	Field       string         `json:"field"`
	Keep        model.Duration `json:"keep"`
	ExpiryField string         `json:"expiryField"`
	// MaxPercent is the share of the collection that one run may delete; nil means the default.
	MaxPercent *float64 `json:"maxPercent"`
}

var retentionKeys = keys("field keep expiryField maxPercent", nil)

// DateField returns the field that decides when a point expires.
func (r Retention) DateField() string { return cmp.Or(r.ExpiryField, r.Field) }

// HoldsUnixTimes reports whether a field with this type of index has its dates as numbers.
func HoldsUnixTimes(indexType any) bool { return indexType == "integer" || indexType == "float" }

// HoldsDates reports whether a retention can use a field with this type of index.
func HoldsDates(indexType any) bool { return indexType == "datetime" || HoldsUnixTimes(indexType) }

func (r Retention) validate() error {
	ownExpiry := r.ExpiryField != ""
	switch {
	case ownExpiry && (r.Field != "" || r.Keep != 0):
		return errors.New("retention.expiryField: replaces field and keep; remove those, or set them to null")
	case r.DateField() == "":
		return errors.New("retention.field: is missing; set field and keep, or expiryField")
	case !ownExpiry && r.Keep <= 0:
		return errors.New("retention.keep: would expire every point; set a duration such as 90d, " +
			"or name a field that holds each point's own expiry in expiryField")
	case r.MaxPercent != nil && (*r.MaxPercent <= 0 || *r.MaxPercent > 100):
		return fmt.Errorf("retention.maxPercent: is %v; set more than 0 and at most 100", *r.MaxPercent)
	}
	return nil
}

// validateRetention also requires the index. That of an alias is checked in each run, because its collection changes.
func (c Collection) validateRetention() error {
	if c.Retention == nil {
		return nil
	}
	if err := c.Retention.validate(); err != nil {
		return err
	}
	field := c.Retention.DateField()
	if !HoldsDates(collectionconfig.Index(c.Indexes[field])["type"]) {
		return fmt.Errorf("retention: field %q has no datetime index, and no integer or float index for Unix times; "+
			"declare one in indexes", field)
	}
	return nil
}
