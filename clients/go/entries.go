package cell

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/protobuf/proto"
)

// The parts of an answer that context frames carry.
const (
	partHeaders = iota + 1
	partTrailers
	partDetails
	partText
)

// An Entry is a named value. A name has 1 to 255 of a-z, 0-9, '-', '_' and '.'.
// A value is any bytes. A list keeps its order, and a name may repeat.
type Entry struct {
	Name, Value string
}

// Metadata holds what a server sends beside its messages.
type Metadata struct {
	Headers  []Entry // sent before the reply or the first item
	Trailers []Entry // sent at the end
}

// WithValue returns a context whose calls carry these values under name, in place
// of any that ctx has under that name. Without values it only removes those.
func WithValue(ctx context.Context, name string, values ...string) context.Context {
	var list []Entry
	for _, e := range ValuesFrom(ctx) {
		if e.Name != name {
			list = append(list, e)
		}
	}
	for _, value := range values {
		list = append(list, Entry{name, value})
	}
	return withOption(ctx, outgoingValues, list)
}

// ValuesFrom returns the values that calls with ctx carry. A handler's context
// begins with those of its request.
func ValuesFrom(ctx context.Context) []Entry {
	if list, ok := ctx.Value(outgoingValues).([]Entry); ok {
		return append([]Entry(nil), list...)
	}
	list, _ := decodeEntries(incoming(ctx, tagValues))
	return list
}

// ValueFrom returns the first value with this name.
func ValueFrom(ctx context.Context, name string) (value string, ok bool) {
	for _, e := range ValuesFrom(ctx) {
		if e.Name == name {
			return e.Value, true
		}
	}
	return "", false
}

// UserFrom returns the user whom the guard of a handler's method let in.
func UserFrom(ctx context.Context) (user string, ok bool) {
	return incomingValue(ctx, "cell-user")
}

// UserName returns that user's name to show.
func UserName(ctx context.Context) (name string, ok bool) {
	return incomingValue(ctx, "cell-user-name")
}

// UserEmail returns that user's mail address, if it is verified.
func UserEmail(ctx context.Context) (email string, ok bool) {
	return incomingValue(ctx, "cell-user-email")
}

func incomingValue(ctx context.Context, name string) (value string, ok bool) {
	list, _ := decodeEntries(incoming(ctx, tagValues))
	for _, e := range list {
		if e.Name == name {
			return e.Value, true
		}
	}
	return "", false
}

// UserMay reports whether that user has this role or permission.
func UserMay(ctx context.Context, grant string) bool {
	list, _ := decodeEntries(incoming(ctx, tagValues))
	for _, e := range list {
		if e == (Entry{"cell-grant", grant}) {
			return true
		}
	}
	return false
}

// WithMetadata returns a context whose call fills md as it returns, also with an
// error. A stream fills it at each Recv. Use it for one call at a time.
func WithMetadata(ctx context.Context, md *Metadata) context.Context {
	return withOption(ctx, metadataSink, md)
}

// AddHeader adds a header to the reply of the handler that got ctx. It fails
// after the first item of a stream.
func AddHeader(ctx context.Context, name, value string) error {
	return addToReply(ctx, partHeaders, Entry{name, value})
}

// AddTrailer adds a trailer to the reply of the handler that got ctx.
func AddTrailer(ctx context.Context, name, value string) error {
	return addToReply(ctx, partTrailers, Entry{name, value})
}

func addToReply(ctx context.Context, part int, e Entry) error {
	c, ok := ctx.Value(servedCall).(*call)
	if !ok {
		return errorf(FailedPrecondition, "only a handler adds headers and trailers")
	}
	c.t.mu.Lock()
	defer c.t.mu.Unlock()
	if part == partHeaders && c.headed {
		return errorf(FailedPrecondition, "the headers have left; add them earlier, or add a trailer")
	}
	list, err := appendValues(c.parts[part], e)
	if err == nil {
		c.parts[part] = list
	}
	return err
}

// sendPartsLocked sends a server's parts up to last, each of them once.
func (c *call) sendPartsLocked(last uint32) {
	c.headed = true
	for part := uint32(partHeaders); part <= last; part++ {
		if len(c.parts[part]) > 0 && c.t.theirs.takesContext && c.result == nil {
			c.t.queueLocked(c.frame(kindContext, part, c.parts[part]))
		}
		c.parts[part] = nil
	}
}

// onPartLocked takes a context frame from the server.
func (c *call) onPartLocked(f frame) error {
	if f.code < partHeaders || f.code > partText {
		return nil
	}
	list, ok := decodeEntries(f.body)
	switch {
	case !ok && f.code != partText:
		return breach("a list of call %d is cut off", f.id)
	case f.code == partHeaders:
		c.metadata.Headers = list
	case f.code == partTrailers:
		c.metadata.Trailers = list
	default:
		c.parts[f.code] = append([]byte(nil), f.body...)
	}
	return nil
}

// deliverLocked gives the reply's metadata to the program, if it asked for it.
func (c *call) deliverLocked() {
	if c.sink != nil {
		*c.sink = c.metadata
	}
}

// WithDetails returns err with more details. They reach the caller if a handler
// returns the result. A detail is left out if all would take more than 16 KiB.
func WithDetails(err error, details ...proto.Message) error {
	if err == nil {
		return nil
	}
	failure := toError(err)
	for _, m := range details {
		value, err := encode(nil, m, Internal)
		list := appendEntry([]byte(failure.details), Entry{string(proto.MessageName(m)), string(value)})
		if err == nil && len(list) <= listMax {
			failure.details = string(list)
		}
	}
	return failure
}

// Details returns the details of err. Each name is the full name of a message
// type, and each value an encoded message.
func Details(err error) []Entry {
	var details []Entry
	list, _ := decodeEntries([]byte(detailsOf(err)))
	for _, e := range list {
		if !e.isMark() {
			details = append(details, e)
		}
	}
	return details
}

// Detail decodes the first detail of err that has the type of m, and reports
// whether there is one.
func Detail(err error, m proto.Message) bool {
	for _, e := range Details(err) {
		if e.Name == string(proto.MessageName(m)) {
			return proto.Unmarshal([]byte(e.Value), m) == nil
		}
	}
	return false
}

func detailsOf(err error) string {
	if failure := (*Error)(nil); errors.As(err, &failure) {
		return failure.details
	}
	return ""
}

// appendValues checks entries that the program gave, and appends them to a list.
func appendValues(list []byte, entries ...Entry) ([]byte, error) {
	for _, e := range entries {
		if e.Name == "" || len(e.Name) > 255 || strings.Trim(e.Name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") != "" {
			return nil, errorf(InvalidArgument, "%q is not a name; use 1 to 255 of a-z, 0-9, '-', '_' and '.'", e.Name)
		}
		if list = appendEntry(list, e); len(list) > listMax {
			return nil, errorf(ResourceExhausted, "%s: more than %d bytes in all", e.Name, listMax)
		}
	}
	return list, nil
}

func appendEntry(list []byte, e Entry) []byte {
	return appendSized(append(append(list, byte(len(e.Name))), e.Name...), []byte(e.Value))
}

func decodeEntries(b []byte) (list []Entry, ok bool) {
	for len(b) > 0 {
		end := 1 + int(b[0])
		if end > len(b) {
			return nil, false
		}
		value, rest, ok := cutSized(b[end:])
		if !ok {
			return nil, false
		}
		list, b = append(list, Entry{string(b[1:end]), string(value)}), rest
	}
	return list, true
}
