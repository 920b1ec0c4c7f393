//go:build race

package racedetector

// On reports whether the program was compiled with the race detector.
const On = true
