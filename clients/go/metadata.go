package cell

import (
	"bytes"
	"context"
)

const (
	tagTrace = iota + 1
	tagPrincipal
	tagIdempotencyKey
	tagCaller
	tagValues
)

const (
	metadataMax = 512
	traceSize   = 25
	keyMax      = 64
	callerSize  = 14 // without the two names
)

// A Trace identifies a span, as in W3C Trace Context.
type Trace struct {
	TraceID [16]byte
	SpanID  [8]byte
	Flags   byte
}

// A Caller is the process that made a call. The node vouches for it.
type Caller struct {
	Cell     string // the name of the calling cell
	Node     string // the node that it runs on
	Instance uint64 // its instance number
	UID      uint32 // its user id
	Outside  bool   // it is a program that the node did not start
	Owner    bool   // it acts for the node's owner
	Observer bool   // it may observe the node

	// Principal names the party that the call is made for, or is empty.
	Principal string
}

type contextKey int

const (
	outgoingTrace contextKey = iota
	outgoingKey
	outgoingValues
	metadataSink
	incomingMetadata
	servedCall
	drainNotice
	hasMetadata // not nil unless calls surely have none; it saves them a lookup of each key
)

func withOption(ctx context.Context, key contextKey, value any) context.Context {
	return context.WithValue(context.WithValue(ctx, key, value), hasMetadata, true)
}

// WithTrace returns a context whose calls belong to trace.
func WithTrace(ctx context.Context, trace Trace) context.Context {
	return withOption(ctx, outgoingTrace, trace)
}

// TraceFrom returns the trace that calls with ctx carry: the one given to
// [WithTrace], or else the one of the request that a handler serves.
func TraceFrom(ctx context.Context) (trace Trace, ok bool) {
	if trace, ok = ctx.Value(outgoingTrace).(Trace); ok {
		return trace, true
	}
	b := incoming(ctx, tagTrace)
	if b == nil {
		return Trace{}, false
	}
	return Trace{*(*[16]byte)(b), *(*[8]byte)(b[16:]), b[24]}, true
}

// WithIdempotencyKey returns a context whose calls carry key, of 1 to 64 bytes.
// A server may treat two calls with the same key as one.
func WithIdempotencyKey(ctx context.Context, key string) context.Context {
	return withOption(ctx, outgoingKey, key)
}

// IdempotencyKeyFrom returns the key of the request that a handler serves.
// The handler's own calls do not inherit it.
func IdempotencyKeyFrom(ctx context.Context) (key string, ok bool) {
	b := incoming(ctx, tagIdempotencyKey)
	return string(b), b != nil
}

// CallerFrom returns the sender of the request that a handler serves.
func CallerFrom(ctx context.Context) (caller Caller, ok bool) {
	b := incoming(ctx, tagCaller)
	if b == nil {
		return Caller{}, false
	}
	flags, cellLen, names := b[12], b[13], b[callerSize:]
	return Caller{
		Cell:      string(names[:cellLen]),
		Node:      string(names[cellLen:]),
		Instance:  le.Uint64(b),
		UID:       le.Uint32(b[8:]),
		Outside:   flags&1 != 0,
		Owner:     flags&2 != 0,
		Observer:  flags&4 != 0,
		Principal: string(incoming(ctx, tagPrincipal)),
	}, true
}

// incoming returns a metadata value of the request that a handler serves, or nil.
func incoming(ctx context.Context, tag byte) []byte {
	if c, ok := ctx.Value(incomingMetadata).(*handlerContext); ok {
		return findRecord(c.metadata, tag)
	}
	return nil
}

func findRecord(records []byte, tag byte) []byte {
	for len(records) > 0 {
		value, rest, _ := cutSized(records[1:])
		if records[0] == tag {
			return value
		}
		records = rest
	}
	return nil
}

// encodeMetadata returns the metadata block for a call with ctx, or nil. The
// values come last, for dropValues.
func encodeMetadata(ctx context.Context, values []byte) ([]byte, error) {
	var records []byte
	if trace, ok := TraceFrom(ctx); ok {
		value := append(append(trace.TraceID[:], trace.SpanID[:]...), trace.Flags)
		records = appendSized(append(records, tagTrace), value)
	}
	if key, ok := ctx.Value(outgoingKey).(string); ok {
		if !isValidRecord(tagIdempotencyKey, []byte(key)) {
			return nil, errorf(InvalidArgument,
				"an idempotency key of %d bytes, expected 1 to %d", len(key), keyMax)
		}
		records = appendSized(append(records, tagIdempotencyKey), []byte(key))
	}
	if values != nil {
		records = appendSized(append(records, tagValues), values)
	}
	if records == nil {
		return nil, nil
	}
	return appendSized(nil, records), nil
}

// dropValues returns a request without its values of size bytes, for a server that takes none.
func dropValues(body []byte, size int) []byte {
	records, rest, _ := cutSized(body)
	return append(appendSized(nil, records[:len(records)-size-3]), rest...)
}

// dropUser returns a request without the values in which cell-host tells the user.
// The host takes them out of a stream, but it does not see a ring.
func dropUser(req *request) []byte {
	var values []byte
	for _, e := range req.values {
		switch e.Name {
		case "cell-user", "cell-user-name", "cell-user-email", "cell-grant", "cell-ticket":
		default:
			values = appendEntry(values, e)
		}
	}
	if len(values) == req.valuesSize {
		return req.body
	}
	body := dropValues(req.body, req.valuesSize)
	if values == nil {
		return body
	}
	records, rest, _ := cutSized(body)
	records = appendSized(append(records[:len(records):len(records)], tagValues), values)
	return append(appendSized(nil, records), rest...)
}

// cutMetadata checks the metadata block that body begins with, and cuts it off.
func cutMetadata(body []byte) (records, rest []byte, err error) {
	records, rest, ok := cutSized(body)
	size := len(records)
	var seen [tagValues + 1]bool
	for left := records; len(left) > 0; {
		tag := left[0]
		value, next, ok := cutSized(left[1:])
		if !ok || !isValidRecord(tag, value) {
			return nil, nil, breach("a bad value for metadata tag %d", tag)
		}
		if tag >= tagTrace && tag <= tagValues {
			if seen[tag] {
				return nil, nil, breach("metadata tag %d appears twice", tag)
			}
			seen[tag] = true
		}
		if tag == tagValues {
			size -= 3 + len(value)
		}
		left = next
	}
	if !ok || size > metadataMax {
		return nil, nil, breach("metadata that is cut off or too long")
	}
	return records, rest, nil
}

func isValidRecord(tag byte, value []byte) bool {
	switch tag {
	case tagTrace:
		return len(value) == traceSize
	case tagPrincipal:
		return bytes.IndexFunc(value, func(r rune) bool { return r < ' ' || r == 0x7f }) < 0
	case tagIdempotencyKey:
		return len(value) >= 1 && len(value) <= keyMax
	case tagValues:
		return len(value) <= listMax
	case tagCaller:
		return len(value) >= callerSize && len(value) >= callerSize+int(value[callerSize-1])
	}
	return true
}

// appendSized appends a 16-bit length and then value.
func appendSized(b, value []byte) []byte {
	return append(le.AppendUint16(b, uint16(len(value))), value...)
}

// cutSized is the inverse of appendSized.
func cutSized(b []byte) (value, rest []byte, ok bool) {
	if len(b) < 2 {
		return nil, nil, false
	}
	end := 2 + int(le.Uint16(b))
	if end > len(b) {
		return nil, nil, false
	}
	return b[2:end], b[end:], true
}
