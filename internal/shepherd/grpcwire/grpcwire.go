// Package grpcwire frames the few calls of gRPC that shepherd makes or reads. They share the connections and the keys of its
// HTTP clients, which a client of gRPC cannot.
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
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ContentType is that of calls and answers.
const ContentType = "application/grpc"

const (
	// frameHeader has a flag for compression, and the length of the message.
	frameHeader = 5
	maxUnzipped = 256 << 10
)

// Message returns the one message of a call or an answer.
func Message(frame []byte) ([]byte, error) {
	if len(frame) < frameHeader || int(binary.BigEndian.Uint32(frame[1:])) != len(frame)-frameHeader {
		return nil, errors.New("it is not one message of gRPC")
	}
	message := frame[frameHeader:]
	if frame[0] != 0 { // the server accepts no other compression
		unzipped, err := gzip.NewReader(bytes.NewReader(message))
		if err == nil {
			message, err = io.ReadAll(http.MaxBytesReader(nil, unzipped, maxUnzipped))
		}
		if err != nil {
			return nil, fmt.Errorf("decompressing the message with gzip: %w", err)
		}
	}
	return message, nil
}

// Decode reads a message without the fields that its type lacks. With names of fields, it reads only those, because others can
// take many times their size in memory.
func Decode(message []byte, into proto.Message, only ...protoreflect.Name) error {
	fields := into.ProtoReflect().Descriptor().Fields()
	for len(message) > 0 {
		number, _, length := protowire.ConsumeField(message)
		if length < 0 {
			return protowire.ParseError(length)
		}
		if field := fields.ByNumber(number); field != nil && (only == nil || slices.Contains(only, field.Name())) {
			if err := (proto.UnmarshalOptions{Merge: true, DiscardUnknown: true}).Unmarshal(message[:length], into); err != nil {
				return err
			}
		}
		message = message[length:]
	}
	return nil
}

// httpStatuses has the status that REST answers for each code on which a caller depends.
var httpStatuses = map[string]int{"5": http.StatusNotFound, "7": http.StatusForbidden, "16": http.StatusUnauthorized}

// Call sends a message to a method at a server's URL, and reads the answer. A refusal is a *clusterapi.Error.
func Call(ctx context.Context, over http.RoundTripper, server, method string, in, out proto.Message) error {
	message, err := proto.Marshal(in)
	if err != nil {
		return fmt.Errorf("calling %s: %w", method, err)
	}
	frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...) //nolint:gosec // names and ids
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, server+method, bytes.NewReader(frame))
	if err != nil {
		return fmt.Errorf("calling %s: %w", method, err)
	}
	request.Header.Set("Content-Type", ContentType)
	request.Header.Set("Te", "trailers")
	response, err := over.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("calling %s: %w", method, err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(response.Body) // the trailers follow it
	if err != nil {
		return fmt.Errorf("calling %s: %w", method, err)
	}
	status := func(name string) string { return cmp.Or(response.Trailer.Get(name), response.Header.Get(name)) }
	if code := status("Grpc-Status"); code != "0" {
		text, _ := url.PathUnescape(status("Grpc-Message"))
		return &clusterapi.Error{
			Act: "calling " + method, Status: cmp.Or(httpStatuses[code], http.StatusInternalServerError), Message: cmp.Or(text, "gRPC status "+strconv.Quote(code)),
		}
	}
	if answer, err = Message(answer); err != nil {
		return fmt.Errorf("calling %s: %w", method, err)
	}
	return Decode(answer, out)
}

// RefusesKey reports whether the server has refused the key of a call. gRPC says that with the HTTP status 200.
func RefusesKey(response *http.Response) bool {
	return clusterapi.RefusesKey(httpStatuses[response.Header.Get("Grpc-Status")])
}
