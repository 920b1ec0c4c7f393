// Package grpcwire frames and decodes the few calls of gRPC that shepherd needs, because shepherd links no library of gRPC.
package grpcwire

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ContentType is that of calls and answers.
const ContentType = "application/grpc"

const (
	// frameHeader has a flag for compression, and the length of the message.
	frameHeader = 5
	// maxUnzipped and maxFields bound the memory of a message, whose fields can have two bytes each.
	maxUnzipped = 256 << 10
	maxFields   = 10_000
)

// Field is one of a message of protobuf. Its value is an integer, or the bytes of a string or of another message.
type Field struct {
	Number  protowire.Number
	Integer uint64
	Bytes   []byte
}

// DecodeFrame returns the fields of the one message of a call.
func DecodeFrame(frame []byte) ([]Field, error) {
	if len(frame) < frameHeader || int(binary.BigEndian.Uint32(frame[1:])) != len(frame)-frameHeader {
		return nil, errors.New("it is not one message of gRPC")
	}
	message := frame[frameHeader:]
	if frame[0] == 0 {
		return Decode(message)
	}
	// The server accepts no other compression.
	unzipped, err := gzip.NewReader(bytes.NewReader(message))
	if err == nil {
		message, err = io.ReadAll(http.MaxBytesReader(nil, unzipped, maxUnzipped))
	}
	if err != nil {
		return nil, fmt.Errorf("decompressing the message with gzip: %w", err)
	}
	return Decode(message)
}

// Decode returns the fields of a message.
func Decode(message []byte) (fields []Field, err error) {
	for len(message) > 0 {
		number, wireType, length := protowire.ConsumeField(message)
		if length < 0 {
			return nil, fmt.Errorf("decoding the message: %w", protowire.ParseError(length))
		}
		if len(fields) == maxFields {
			return nil, fmt.Errorf("the message has more than %d fields", maxFields)
		}
		_, _, tag := protowire.ConsumeTag(message)
		f := Field{Number: number}
		switch wireType {
		case protowire.VarintType:
			f.Integer, _ = protowire.ConsumeVarint(message[tag:])
		case protowire.BytesType:
			f.Bytes, _ = protowire.ConsumeBytes(message[tag:])
		}
		fields, message = append(fields, f), message[length:]
	}
	return fields, nil
}

// Get returns the field with a number. Protobuf leaves out one that has the zero value.
func Get(fields []Field, number protowire.Number) (found Field) {
	for _, f := range fields {
		if f.Number == number {
			found = f
		}
	}
	return found
}

// Encode returns a message. A field without Bytes is an integer.
func Encode(fields ...Field) (message []byte) {
	for _, f := range fields {
		if f.Bytes == nil {
			message = protowire.AppendVarint(protowire.AppendTag(message, f.Number, protowire.VarintType), f.Integer)
		} else {
			message = protowire.AppendBytes(protowire.AppendTag(message, f.Number, protowire.BytesType), f.Bytes)
		}
	}
	return message
}

// httpStatuses has the status that REST answers for each code on which a caller depends.
var httpStatuses = map[string]int{"5": http.StatusNotFound, "7": http.StatusForbidden, "16": http.StatusUnauthorized}

// Call sends a message to a method at a server's URL, and returns the fields of the answer. A refusal is a *clusterapi.Error.
func Call(ctx context.Context, over http.RoundTripper, server, method string, message []byte) ([]Field, error) {
	frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...) //nolint:gosec // names and ids
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, server+method, bytes.NewReader(frame))
	if err != nil {
		return nil, fmt.Errorf("calling %s: %w", method, err)
	}
	request.Header.Set("Content-Type", ContentType)
	request.Header.Set("Te", "trailers")
	response, err := over.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("calling %s: %w", method, err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(response.Body) // the trailers follow it
	if err != nil {
		return nil, fmt.Errorf("calling %s: %w", method, err)
	}
	status := func(name string) string { return cmp.Or(response.Trailer.Get(name), response.Header.Get(name)) }
	if code := status("Grpc-Status"); code != "0" {
		text, _ := url.PathUnescape(status("Grpc-Message"))
		return nil, &clusterapi.Error{
			Act: "calling " + method, Status: cmp.Or(httpStatuses[code], http.StatusInternalServerError), Message: cmp.Or(text, "gRPC status "+strconv.Quote(code)),
		}
	}
	return DecodeFrame(answer)
}

// RefusesKey reports whether the server has refused the key of a call. gRPC says that with the HTTP status 200.
func RefusesKey(response *http.Response) bool {
	return clusterapi.RefusesKey(httpStatuses[response.Header.Get("Grpc-Status")])
}
