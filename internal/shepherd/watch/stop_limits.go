package watch

import "time"

// This file calculates how long each part of a hold may last.

// limit returns how long the hold of ordinal 0 may last.
func (c StopCase) limit() time.Duration { return max(0, c.grace()-StopTime) }

// lastStretch returns the last part of the limit, in which each pod has a last moment of its own: the grace periods of
// pods that were deleted together end together, and all would stop at once. It is half a permit long: a pod that
// waited for its turn is gone before, even if each turn began a little late.
func (c StopCase) lastStretch() time.Duration { return min(c.Limits.PermitFor, c.limit()) / 2 }

// lastMoment returns how long the hold of this pod may last. The highest ordinal goes first, as in a rollout.
func (c StopCase) lastMoment() time.Duration {
	return c.limit() - c.lastStretch()*time.Duration(c.Ordinal)/time.Duration(c.pods())
}

// waiver returns when a pod stops waiting for anything but its turn.
func (c StopCase) waiver() time.Duration { return min(c.Limits.MaxWait, c.limit()-c.lastStretch()) }

// turn returns how long the turn of a pod lasts while nobody can have the permit.
func (c StopCase) turn() time.Duration {
	return min(c.Limits.PermitFor, (c.limit()-c.lastStretch()-c.waiver())/time.Duration(c.pods()))
}

// pods returns how many pods may stop at the same time.
func (c StopCase) pods() int {
	pods := max(c.StatefulSet.Replicas, c.Ordinal+1)
	for _, member := range c.Picture.Members {
		pods = max(pods, member.Ordinal+1)
	}
	return pods
}

// grace returns the time that the pod has to stop. A deletion can set a shorter grace period than the pod's.
func (c StopCase) grace() time.Duration {
	if given := c.OwnPod.DeletionGrace; c.OwnPod.Deleting && given > 0 {
		return min(given, c.Limits.Grace)
	}
	return c.Limits.Grace
}
