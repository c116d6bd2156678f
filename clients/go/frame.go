package cell

import (
	"bufio"
	"encoding/binary"
	"io"
	"time"
)

// Sizes and limits of cell-protocol(7).
const (
	protocolVersion    = 1
	headerSize         = 32
	helloSize          = 30
	fragmentMax        = 30720
	offersContext      = 1 // in the byte after those of helloSize
	offersRings        = 4
	errorTextMax       = 239
	listMax            = 16384
	messageMax         = 16 << 20
	window             = 256 << 10
	itemCost           = 32 // credit that an item uses beyond its length
	unfinishedMax      = 8
	unfinishedBytesMax = 32 << 20
)

var le = binary.LittleEndian

type kind uint8

const (
	kindHello kind = iota + 1
	kindRequest
	kindReply
	kindError
	kindOneWay
	kindItem
	kindEnd
	kindCancel
	kindCredit
	kindGoaway
	kindContext
)

func (k kind) String() string {
	return [...]string{
		"unknown", "hello", "request", "reply", "error", "one-way", "item", "end", "cancel",
		"credit", "goaway", "context",
	}[k]
}

// flags returns the flags that a frame of this kind may have. The flag memfd is
// never one of them, as our hello accepts no payloads.
func (k kind) flags() uint16 {
	switch k {
	case kindRequest, kindReply, kindOneWay, kindItem:
		return flagMore | flagIdempotent | flagMetadata
	}
	return 0
}

const (
	flagMore       = 2
	flagIdempotent = 4
	flagMetadata   = 8
)

type frame struct {
	channel uint8
	kind    kind
	flags   uint16
	id      uint64
	code    uint32
	total   uint32
	timeout time.Duration // none unless positive
	body    []byte
}

func (f frame) hasMore() bool { return f.flags&flagMore != 0 }

// status returns the failure that an error, end or goaway frame reports.
func (f *frame) status() *Error {
	return &Error{Code: Code(f.code).asFailure(), Message: cleanText(string(f.body), errorTextMax)}
}

// cut shortens f to one fragment. It returns a frame with the rest of the body.
func (f *frame) cut() frame {
	rest := frame{channel: f.channel, kind: f.kind, id: f.id, code: f.code}
	if len(f.body) > fragmentMax {
		f.body, rest.body = f.body[:fragmentMax], f.body[fragmentMax:]
		f.flags |= flagMore
	}
	return rest
}

func (f *frame) appendTo(b []byte) []byte {
	b = le.AppendUint32(b, uint32(len(f.body)))
	b = append(b, f.channel, byte(f.kind))
	b = le.AppendUint16(b, f.flags)
	b = le.AppendUint64(b, f.id)
	b = le.AppendUint32(b, f.code)
	b = le.AppendUint32(b, f.total)
	b = le.AppendUint64(b, uint64(f.timeout))
	return append(b, f.body...)
}

// check applies the rules that need only the header.
func (f *frame) check(length uint32) error {
	switch {
	case f.kind < kindHello || f.kind > kindContext:
		return breach("unknown frame kind %d", uint8(f.kind))
	case f.flags&^f.kind.flags() != 0:
		return breach("%v frame with flags %#x", f.kind, f.flags)
	case length > fragmentMax, length > 0 && (f.kind == kindCancel || f.kind == kindCredit):
		return breach("%v frame with a body of %d bytes", f.kind, length)
	case f.kind == kindError && f.code == 0:
		return breach("error frame with status 0")
	case f.kind != kindGoaway && (f.kind == kindHello) != (f.id == 0):
		return breach("%v frame with call id %d", f.kind, f.id)
	case f.hasMore() && length == 0:
		return breach("empty fragment")
	}
	return nil
}

// parseHeader returns a frame without its body, and the length of the body.
func parseHeader(b []byte) (frame, int, error) {
	length := le.Uint32(b)
	f := frame{
		channel: b[4],
		kind:    kind(b[5]),
		flags:   le.Uint16(b[6:]),
		id:      le.Uint64(b[8:]),
		code:    le.Uint32(b[16:]),
		total:   le.Uint32(b[20:]),
		timeout: time.Duration(le.Uint64(b[24:])),
	}
	return f, int(length), f.check(length)
}

// readFrame returns the next frame, or io.EOF if the stream ends between frames.
// The body is valid until the next read.
func readFrame(in *bufio.Reader) (frame, error) {
	b, err := peek(in, headerSize)
	if err != nil {
		return frame{}, err
	}
	f, length, err := parseHeader(b)
	if err != nil {
		return frame{}, err
	}
	if b, err = peek(in, headerSize+length); err != nil {
		return frame{}, err
	}
	f.body = b[headerSize:]
	_, err = in.Discard(len(b))
	return f, err
}

func peek(in *bufio.Reader, n int) ([]byte, error) {
	b, err := in.Peek(n)
	if err == io.EOF && len(b) > 0 {
		err = io.ErrUnexpectedEOF
	}
	return b, err
}

// limits holds what one side accepts. Its hello announces them.
type limits struct {
	messageMax, callsMax, window uint32
	takesContext, takesRings     bool
}

func (l limits) hello() frame {
	body := make([]byte, helloSize)
	le.PutUint16(body, protocolVersion)
	le.PutUint32(body[2:], l.messageMax)
	le.PutUint32(body[6:], l.callsMax)
	le.PutUint32(body[10:], l.window)
	var offers byte
	if l.takesContext {
		offers |= offersContext
	}
	if l.takesRings {
		offers |= offersRings
	}
	if offers != 0 {
		body = append(body, offers)
	}
	return frame{kind: kindHello, total: uint32(len(body)), body: body}
}

func readHello(in *bufio.Reader) (limits, error) {
	f, err := readFrame(in)
	switch {
	case err != nil:
		return limits{}, err
	case f.kind != kindHello:
		return limits{}, breach("%v frame before hello", f.kind)
	case len(f.body) < helloSize:
		return limits{}, breach("hello of %d bytes", len(f.body))
	case le.Uint16(f.body) != protocolVersion:
		return limits{}, breach("version %d, expected %d", le.Uint16(f.body), protocolVersion)
	}
	var offers byte
	if len(f.body) > helloSize {
		offers = f.body[helloSize]
	}
	return limits{
		le.Uint32(f.body[2:]), le.Uint32(f.body[6:]), le.Uint32(f.body[10:]),
		offers&offersContext != 0, offers&offersRings != 0,
	}, nil
}
