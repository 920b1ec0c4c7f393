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
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// ContentType is that of calls and answers.
const ContentType = "application/grpc"

const (
	// frameHeader has a flag for compression, and the length of the message.
	frameHeader = 5
	maxUnzipped = 256 << 10
)

// Decode reads the one message of a call or an answer, without the fields that its type lacks.
func Decode(frame []byte, into proto.Message) error {
	if len(frame) < frameHeader || int(binary.BigEndian.Uint32(frame[1:])) != len(frame)-frameHeader {
		return errors.New("it is not one message of gRPC")
	}
	message := frame[frameHeader:]
	if frame[0] != 0 { // the server accepts no other compression
		unzipped, err := gzip.NewReader(bytes.NewReader(message))
		if err == nil {
			message, err = io.ReadAll(http.MaxBytesReader(nil, unzipped, maxUnzipped))
		}
		if err != nil {
			return fmt.Errorf("decompressing the message with gzip: %w", err)
		}
	}
	return proto.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(message, into)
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
	return Decode(answer, out)
}

// RefusesKey reports whether the server has refused the key of a call. gRPC says that with the HTTP status 200.
func RefusesKey(response *http.Response) bool {
	return clusterapi.RefusesKey(httpStatuses[response.Header.Get("Grpc-Status")])
}
