// Package protocol defines what shepherd's processes tell each other: the annotations of claims, the keys and formats of
// the state ConfigMap, and the verdicts of a start. Processes of different versions meet during an upgrade, so a name or
// a format never changes; a new format gets a new name.
package protocol
