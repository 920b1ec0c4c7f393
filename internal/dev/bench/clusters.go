package bench

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"strings"
)

// npyHeaderSize is the size of the header that writeClusters writes.
const npyHeaderSize = 128

// writeClusters writes random vectors around random centers to an npy file. They are the same in each run.
func writeClusters(path string, points, dimension int) error {
	file, err := os.Create(path)
	if err != nil {
		return fmt.Errorf("writing random vectors: %w", err)
	}
	buffered := bufio.NewWriterSize(file, 1<<20)
	err = writeClustersTo(buffered, points, dimension)
	if err := errors.Join(err, buffered.Flush(), file.Close()); err != nil {
		return fmt.Errorf("writing random vectors: %w", err)
	}
	return nil
}

func writeClustersTo(w io.Writer, points, dimension int) error {
	header := fmt.Sprintf("{'descr': '<f4', 'fortran_order': False, 'shape': (%d, %d), }", points, dimension)
	const before = 10 // the bytes before the text: magic, version and size
	text := header + strings.Repeat(" ", npyHeaderSize-before-1-len(header)) + "\n"
	if _, err := w.Write(append(binary.LittleEndian.AppendUint16([]byte("\x93NUMPY\x01\x00"), uint16(len(text))), text...)); err != nil { //nolint:gosec // 118 bytes
		return err
	}
	random := rand.New(rand.NewPCG(1, 2)) //nolint:gosec // it need not be secret
	centers := make([]float32, clusters*dimension)
	for i := range centers {
		centers[i] = float32(random.NormFloat64())
	}
	row := make([]byte, 0, dimension*4)
	for range points {
		row = row[:0]
		center := centers[random.IntN(clusters)*dimension:]
		for d := range dimension {
			row = binary.LittleEndian.AppendUint32(row, math.Float32bits(center[d]+float32(random.NormFloat64())/2))
		}
		if _, err := w.Write(row); err != nil {
			return err
		}
	}
	return nil
}

func decodeFloats(encoded []byte) []float32 {
	values := make([]float32, len(encoded)/4)
	for i := range values {
		values[i] = math.Float32frombits(binary.LittleEndian.Uint32(encoded[i*4:]))
	}
	return values
}
