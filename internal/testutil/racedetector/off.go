//go:build !race

// Package racedetector tells tests whether they run with the race detector, which makes them 5 to 10 times as slow and
// takes 3 times the memory.
package racedetector

// On reports whether the program was compiled with the race detector.
const On = false
