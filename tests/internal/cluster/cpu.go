package cluster

import (
	"context"
	"fmt"
)

// CPUTime is what all processors of a kernel have counted since its start, in its ticks.
type CPUTime struct{ Idle, All uint64 }

// CPUTime reads the counters of the kernel that the nodes share. It asks a node, because with Docker Desktop that is
// not the kernel of this process.
func (c *Cluster) CPUTime(ctx context.Context) (CPUTime, error) {
	if c.provider == nil {
		return CPUTime{}, errNoEngine
	}
	line, err := c.docker(ctx, "exec", c.Name+"-control-plane", "head", "-n", "1", "/proc/stat")
	if err != nil {
		return CPUTime{}, err
	}
	return parseCPUTime(line)
}

func parseCPUTime(line string) (CPUTime, error) {
	var user, nice, system, idle, waiting, interrupts, softInterrupts, stolen uint64
	_, err := fmt.Sscanf(line, "cpu %d %d %d %d %d %d %d %d", &user, &nice, &system, &idle, &waiting, &interrupts, &softInterrupts, &stolen)
	if err != nil {
		return CPUTime{}, fmt.Errorf("reading %q of /proc/stat: %w", line, err)
	}
	// A processor that waits for the disk could have run a server.
	idle += waiting
	return CPUTime{Idle: idle, All: user + nice + system + idle + interrupts + softInterrupts + stolen}, nil
}
