package cell

import (
	"context"
	"hash/fnv"
	"io"
	"reflect"
	"runtime"

	"google.golang.org/protobuf/proto"
)

// A Method describes one method of a service. Generated code declares methods,
// and builds its clients and services from them.
type Method[In, Out proto.Message] struct {
	methodInfo
}

// MethodOptions holds the properties of a method that its name and types do not show.
type MethodOptions struct {
	Channel    uint8 // 0 for a cell's own methods
	Idempotent bool  // a call may be carried out twice
}

type methodInfo struct {
	methodKey
	name       string
	idempotent bool
}

// A methodKey identifies a method on the wire.
type methodKey struct {
	hash    uint32
	channel uint8
}

// NewMethod returns the method with a full name such as "cell.greeter.v1.Greeter/Greet".
func NewMethod[In, Out proto.Message](name string, options MethodOptions) *Method[In, Out] {
	return &Method[In, Out]{newMethodInfo(name, options)}
}

func newMethodInfo(name string, options MethodOptions) methodInfo {
	fnv1a := fnv.New32a()
	fnv1a.Write([]byte(name))
	hash := fnv1a.Sum32()
	if hash == 0 {
		hash = 1
	}
	return methodInfo{methodKey{hash, options.Channel}, name, options.Idempotent}
}

// Call makes a unary call.
func (m *Method[In, Out]) Call(ctx context.Context, conn *Conn, in In) (out Out, err error) {
	if conn.unary != nil {
		out, err = typed[Out](m.intercept(ctx, conn, kindRequest, in))
		return out, m.describe(err)
	}
	// Go sizes new stacks by the average use of the others. A call uses more than 2 KiB, but
	// less while it waits. Without this ballast, each new goroutine would copy its stack.
	var ballast [512]byte
	runtime.KeepAlive(&ballast)
	u := newUnaryCall(&m.methodInfo)
	if err = u.encode(ctx, in); err != nil {
		return out, m.describe(err)
	}
	reply, err := conn.invoke(ctx, &u.request)
	if err != nil {
		return out, m.describe(err)
	}
	out, err = decode[Out](reply, Internal)
	if u.call.result == io.EOF { // else a later attempt got the reply
		u.free()
	}
	return out, m.describe(err)
}

// CallOneWay sends a request that gets no answer. It returns when the request has
// left this process.
func (m *Method[In, Out]) CallOneWay(ctx context.Context, conn *Conn, in In) error {
	if conn.unary != nil {
		_, err := m.intercept(ctx, conn, kindOneWay, in)
		return m.describe(err)
	}
	_, err := m.invoke(ctx, conn, kindOneWay, in)
	return m.describe(err)
}

// CallServerStream begins a call in which the server streams.
func (m *Method[In, Out]) CallServerStream(ctx context.Context, conn *Conn, in In) (*ServerStream[Out], error) {
	s, err := m.open(ctx, conn, conn.stream, serverStreams, in)
	if err != nil {
		return nil, m.describe(err)
	}
	return &ServerStream[Out]{s}, nil
}

// CallClientStream begins a call in which the client streams.
func (m *Method[In, Out]) CallClientStream(ctx context.Context, conn *Conn) (*ClientStream[In, Out], error) {
	s, err := m.open(ctx, conn, conn.stream, clientStreams, nil)
	if err != nil {
		return nil, m.describe(err)
	}
	return &ClientStream[In, Out]{s, &m.methodInfo}, nil
}

// CallBidiStream begins a call in which both sides stream.
func (m *Method[In, Out]) CallBidiStream(ctx context.Context, conn *Conn) (*BidiStream[In, Out], error) {
	s, err := m.open(ctx, conn, conn.stream, bothStream, nil)
	if err != nil {
		return nil, m.describe(err)
	}
	return &BidiStream[In, Out]{ServerStream[Out]{s}}, nil
}

func (m *methodInfo) invoke(ctx context.Context, conn *Conn, kind kind, in proto.Message) ([]byte, error) {
	req := request{methodInfo: m, kind: kind}
	if err := req.encode(ctx, in); err != nil {
		return nil, err
	}
	return conn.invoke(ctx, &req)
}

// encode sets the body and the flags. The request of a client's stream has a nil message.
func (r *request) encode(ctx context.Context, in proto.Message) (err error) {
	if ctx.Value(hasMetadata) != nil {
		if err := r.encodeMetadata(ctx); err != nil {
			return err
		}
	}
	if r.idempotent {
		r.flags |= flagIdempotent
	}
	r.body, err = encode(r.body, in, InvalidArgument)
	return err
}

func (r *request) encodeMetadata(ctx context.Context) error {
	r.values = ValuesFrom(ctx)
	values, err := appendValues(nil, r.values...)
	if err != nil {
		return err
	}
	r.valuesSize = len(values)
	r.sink, _ = ctx.Value(metadataSink).(*Metadata)
	block, err := encodeMetadata(ctx, values)
	if block != nil {
		r.body = append(r.body, block...)
		r.flags |= flagMetadata
	}
	return err
}

// describe turns a failure into an *Error that names the method.
func (m *methodInfo) describe(err error) error {
	if err == nil || err == io.EOF {
		return err
	}
	failure := toError(err)
	failure.Method = m.name
	return failure
}

// encode appends m to b. Its error has the given code.
func encode(b []byte, m proto.Message, code Code) ([]byte, error) {
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		return nil, errorf(code, "encoding %s: %w", proto.MessageName(m), err)
	}
	return b, nil
}

// decode returns a new message. Its error has the given code.
func decode[T proto.Message](b []byte, code Code) (T, error) {
	var none T
	m := newMessage[T]()
	if err := (proto.UnmarshalOptions{Merge: true}).Unmarshal(b, m); err != nil {
		return none, errorf(code, "decoding %s: %w", proto.MessageName(m), err)
	}
	return m, nil
}

func newMessage[T proto.Message]() T {
	var none T
	// Generated messages are pointers. ProtoReflect would allocate a wrapper for nil.
	if t := reflect.TypeOf(none); t.Kind() == reflect.Pointer {
		return reflect.New(t.Elem()).Interface().(T)
	}
	return none.ProtoReflect().New().Interface().(T)
}
