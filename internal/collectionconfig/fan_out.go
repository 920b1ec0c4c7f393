package collectionconfig

// The settings that say how many replicas a read asks. A creation ignores them, and no update unsets them.
const (
	fanOutFactor = "read_fan_out_factor"
	fanOutDelay  = "read_fan_out_delay_ms"
)

// fanOutDelayMs is how long a read waits before it also asks another replica. The server does that to any slow read, so a short
// delay doubles the work of an overloaded cluster. A long one fails the clients of a peer that hangs, which often wait five seconds.
const fanOutDelayMs = 2000

// SetsFanOut reports whether a declaration, or the params of a reported configuration, have either setting.
func SetsFanOut(params object) bool { return params[fanOutFactor] != nil || params[fanOutDelay] != nil }

// FanOutUpdate returns the request after which a peer asks one replica for a shard that it lacks, instead of two.
func FanOutUpdate() object {
	return object{"params": object{fanOutFactor: 0, fanOutDelay: fanOutDelayMs}}
}
