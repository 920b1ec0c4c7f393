package collections

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"

	"github.com/qdrant-shepherd/shepherd/internal/clusterclient"
	"github.com/qdrant-shepherd/shepherd/internal/collectionconfig"
	"github.com/qdrant-shepherd/shepherd/internal/shepherd/declaration"
)

// wanted returns a declaration as it is applied, and a warning if that is not as it is written.
func (a *Applier) wanted(name string, peers clusterclient.Peers) (declaration.Collection, []error) {
	want := a.File.Collections.Valid[name]
	strict := maps.Clone(want.Config.Child("strict_mode_config"))
	declared := collectionconfig.Number(strict["max_timeout"])
	floor := int(a.PeerTimeout.Seconds())
	if peers.Size < 2 || declared == 0 || declared >= floor {
		return want, nil
	}
	strict["max_timeout"] = json.Number(strconv.Itoa(floor))
	want.Config = maps.Clone(want.Config)
	want.Config["strict_mode_config"] = map[string]any(strict)
	text := fmt.Sprintf("collections.%s: max_timeout is %d instead of %d, because peers would refuse each other's writes; declare %[2]d or more", name, floor, declared)
	return want, []error{Warning(text)}
}
