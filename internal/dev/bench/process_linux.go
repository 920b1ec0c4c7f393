package bench

import (
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// processCPU is the processor time that a process and all its threads have used.
func processCPU(pid int) (time.Duration, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0, fmt.Errorf("reading the processor time of process %d: %w", pid, err)
	}
	stat, err := process.Stat()
	return time.Duration(stat.CPUTime() * float64(time.Second)), err
}

// processMemory is the resident memory of a process, in bytes: now, and at its highest.
func processMemory(pid int) (now, peak uint64, err error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0, 0, fmt.Errorf("reading the memory of process %d: %w", pid, err)
	}
	status, err := process.NewStatus()
	return status.VmRSS, status.VmHWM, err
}

// loadAverage is the machine's, over one minute.
func loadAverage() (float64, error) {
	system, err := procfs.NewDefaultFS()
	if err != nil {
		return 0, err
	}
	load, err := system.LoadAvg()
	if err != nil {
		return 0, fmt.Errorf("reading the load average: %w", err)
	}
	return load.Load1, nil
}

// processorModel is what the kernel calls the processor, "" where it does not say.
func processorModel() string {
	system, err := procfs.NewDefaultFS()
	if err != nil {
		return ""
	}
	if processors, _ := system.CPUInfo(); len(processors) > 0 {
		return processors[0].ModelName
	}
	return ""
}
