package proxychecks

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
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/qdrant-shepherd/shepherd/internal/clusterapi"
)

// This file frames the calls of gRPC itself, because shepherd links no library of gRPC.

const (
	grpcType = "application/grpc"
	// frameHeader has a flag for compression, and the length of the message.
	frameHeader = 5
)

// grpcCodes has the code of gRPC for each status of a refusal.
var grpcCodes = map[int]string{
	http.StatusBadRequest:            "3",
	http.StatusRequestEntityTooLarge: "3",
	http.StatusForbidden:             "7",
	http.StatusConflict:              "9",
	http.StatusBadGateway:            "14",
	http.StatusServiceUnavailable:    "14",
	http.StatusUnauthorized:          "16",
}

// httpStatuses has the status that REST answers for each code on which a check depends.
var httpStatuses = map[string]int{"5": http.StatusNotFound, "7": http.StatusForbidden, "16": http.StatusUnauthorized}

func isGRPC(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, "/qdrant.") }

// grpcTimeout reads the header with the time that is left to a call, such as 30S.
func grpcTimeout(header string) (left time.Duration, limited bool) {
	units := strings.NewReplacer("H", "h", "M", "m", "S", "s", "m", "ms", "u", "us", "n", "ns")
	left, err := time.ParseDuration(units.Replace(header))
	return left, err == nil
}

// field is one of a message of protobuf. Its value is an integer, or the bytes of a string or of another message.
type field struct {
	number  protowire.Number
	integer uint64
	bytes   []byte
}

// decodeFrame returns the fields of the one message of a call.
func decodeFrame(frame []byte) ([]field, error) {
	if len(frame) < frameHeader || int(binary.BigEndian.Uint32(frame[1:])) != len(frame)-frameHeader {
		return nil, errors.New("it is not one message of gRPC")
	}
	message := frame[frameHeader:]
	if frame[0] == 0 {
		return decode(message)
	}
	// The server accepts no other compression.
	unzipped, err := gzip.NewReader(bytes.NewReader(message))
	if err == nil {
		message, err = io.ReadAll(http.MaxBytesReader(nil, unzipped, maxBody))
	}
	if err != nil {
		return nil, fmt.Errorf("decompressing the message with gzip: %w", err)
	}
	return decode(message)
}

// maxFields bounds the memory of a message, whose fields can have two bytes each.
const maxFields = 10_000

func decode(message []byte) (fields []field, err error) {
	for len(message) > 0 {
		number, wireType, length := protowire.ConsumeField(message)
		if length < 0 {
			return nil, fmt.Errorf("decoding the message: %w", protowire.ParseError(length))
		}
		if len(fields) == maxFields {
			return nil, fmt.Errorf("the message has more than %d fields", maxFields)
		}
		_, _, tag := protowire.ConsumeTag(message)
		f := field{number: number}
		switch wireType {
		case protowire.VarintType:
			f.integer, _ = protowire.ConsumeVarint(message[tag:])
		case protowire.BytesType:
			f.bytes, _ = protowire.ConsumeBytes(message[tag:])
		}
		fields, message = append(fields, f), message[length:]
	}
	return fields, nil
}

// call sends a request that has only the name of a collection, and returns the fields of the answer.
func (c *connection) call(ctx context.Context, method, collection string) ([]field, error) {
	message := protowire.AppendString(protowire.AppendTag(nil, collectionField, protowire.BytesType), collection)
	frame := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message))), message...) //nolint:gosec // below maxBody
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url()+method, bytes.NewReader(frame))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", grpcType)
	request.Header.Set("Te", "trailers")
	response, err := c.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("calling %s: %w", method, err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(response.Body)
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
	return decodeFrame(answer)
}
