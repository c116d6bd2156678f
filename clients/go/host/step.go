// Package host gives a cell tables, buckets, transactions, locks, validation, topics, jobs
// and telemetry. cell-host(8) does the work, with the code that C cells use. See cell-hosted(7).
package host

import (
	"context"
	"math"
	"os"
	"reflect"
	"sync"
	"time"

	"cell.internal/cell"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// The numbers in this file are those of core/commands/cell-host/assist/assist.proto.
const (
	opDefine = iota + 1
	opDeclare
	opGet
	opPut
	opInsert
	opUpdate
	opDelete
	opIncrement
	opScan
	opCount
	opQuery
	opAtomic
	opMutex
	opLeader
	opLeave
	opHeld
	opValidate
	opPublish
	opStartJob
	opSpan
	opAdd
	opObserve
	opStop
	opSendMail
	opExec
	opBucket
	opBlobStat
	opBlobList
	opBlobDelete
	opBlobCreate
	opBlobOpen
	opBlobWrite
	opBlobRead
)

// An envelope has a step or a result as its unknown fields.
type envelope = *emptypb.Empty

// Each method has a connection, so blocks that wait for a lock cannot hold up other steps.
type method struct {
	*cell.Method[envelope, envelope]
	conn *cell.Conn
}

var (
	rundir                             = os.Getenv("CELL_ASSIST_DIR")
	runMethod, blockMethod, workMethod = newMethod("Run"), newMethod("Block"), newMethod("Work")

	errNoHost = cell.Errorf(cell.FailedPrecondition, `CELL_ASSIST_DIR is not set: start this `+
		`program with "cell run", on a node that is not older than this runtime`)
	errEnded = cell.WithEncodedDetails(
		cell.Errorf(cell.FailedPrecondition, "the transaction or lock has ended"),
		cell.Entry{Name: "cell-server-fault"})
)

func newMethod(name string) method {
	return method{
		cell.NewMethod[envelope, envelope]("cell.assist.v1.Assist/"+name, cell.MethodOptions{Channel: 2}),
		cell.Open("host", cell.WithRundir(rundir), cell.WithDefaultTimeout(0)),
	}
}

// open begins a call that outlasts its handler: a lock must stay while its function runs.
func (m method) open() (*cell.BidiStream[envelope, envelope], error) {
	if rundir == "" {
		return nil, errNoHost
	}
	return m.CallBidiStream(context.Background(), m.conn)
}

type step struct {
	op                        uint64
	types                     []proto.Message
	name, text                string
	message                   proto.Message // it follows body
	body                      []byte
	number                    int64
	values, to                []any
	prefix, backwards, noWait bool
	status                    cell.Code
}

type result struct {
	text   string
	rows   [][]byte
	number uint64
}

// fields is an encoded message.
type fields []byte

func (f fields) number(field protowire.Number, n uint64) fields {
	return protowire.AppendVarint(protowire.AppendTag(f, field, protowire.VarintType), n)
}

func (f fields) flag(field protowire.Number, b bool) fields {
	return f.number(field, protowire.EncodeBool(b))
}

func (f fields) bytes(field protowire.Number, b []byte) fields {
	return protowire.AppendBytes(protowire.AppendTag(f, field, protowire.BytesType), b)
}

func encodeValue(value any) (f fields, err error) {
	switch value := value.(type) {
	case []byte:
		return f.bytes(5, value), nil
	case time.Time:
		return f.number(7, uint64(value.UnixMicro())), nil
	case *timestamppb.Timestamp:
		if value.IsValid() {
			return encodeValue(value.AsTime())
		} else if value != nil {
			return nil, cell.Errorf(cell.InvalidArgument, "%w", value.CheckValid())
		}
	}
	switch v := reflect.Indirect(reflect.ValueOf(value)); {
	case !v.IsValid():
		return nil, nil
	case v.CanInt():
		return f.number(1, uint64(v.Int())), nil
	case v.CanUint():
		return f.number(2, v.Uint()), nil
	case v.CanFloat():
		f = protowire.AppendTag(f, 3, protowire.Fixed64Type)
		return protowire.AppendFixed64(f, math.Float64bits(v.Float())), nil
	case v.Kind() == reflect.String:
		return f.bytes(4, []byte(v.String())), nil
	case v.Kind() == reflect.Bool:
		return f.flag(6, v.Bool()), nil
	}
	return nil, cell.Errorf(cell.InvalidArgument, "a key or a parameter cannot be a %T", value)
}

func (s step) encode(ctx context.Context) (envelope, error) {
	if rundir == "" {
		return nil, errNoHost
	}
	// A nil message has the bytes of an empty one, which would be stored.
	switch s.op {
	case opPut, opInsert, opUpdate, opValidate, opPublish:
		if s.message == nil || s.op != opValidate && !s.message.ProtoReflect().IsValid() {
			return nil, cell.Errorf(cell.InvalidArgument, "the message is nil")
		}
	}
	body, err := proto.MarshalOptions{}.MarshalAppend(s.body, s.message)
	if err != nil {
		return nil, cell.Errorf(cell.InvalidArgument, "encoding %s: %w", proto.MessageName(s.message), err)
	}
	f := fields(nil).number(1, s.op).bytes(3, []byte(s.name)).bytes(4, []byte(s.text)).
		bytes(5, body).number(6, uint64(s.number)).
		flag(9, s.prefix).flag(10, s.backwards).flag(11, s.noWait).number(12, uint64(s.status))
	for _, m := range s.types {
		schema, err := define(ctx, m.ProtoReflect().Descriptor().ParentFile())
		if err != nil {
			return nil, err
		}
		f = f.bytes(2, fields(nil).number(1, schema).bytes(2, []byte(proto.MessageName(m))))
	}
	for i, values := range [][]any{s.values, s.to} {
		for _, value := range values {
			encoded, err := encodeValue(value)
			if err != nil {
				return nil, err
			}
			f = f.bytes(protowire.Number(7+i), encoded)
		}
	}
	if deadline, ok := ctx.Deadline(); ok {
		f = f.number(13, uint64(math.Max(0, float64(time.Until(deadline).Milliseconds())))+1)
	}
	if t, ok := cell.TraceFrom(ctx); ok {
		f = f.bytes(14, append(append(t.TraceID[:], t.SpanID[:]...), t.Flags))
	}
	out := new(emptypb.Empty)
	out.ProtoReflect().SetUnknown([]byte(f))
	return out, nil
}

func decodeResult(in envelope, err error) (r result, _ error) {
	if err != nil {
		return r, err
	}
	var status uint64
	// protobuf has checked the form of these fields.
	for b := in.ProtoReflect().GetUnknown(); len(b) > 0; {
		field, kind, n := protowire.ConsumeTag(b)
		b = b[n:]
		switch field {
		case 1:
			status, _ = protowire.ConsumeVarint(b)
		case 2:
			r.text, _ = protowire.ConsumeString(b)
		case 3:
			row, _ := protowire.ConsumeBytes(b)
			r.rows = append(r.rows, row)
		case 4:
			r.number, _ = protowire.ConsumeVarint(b)
		}
		b = b[protowire.ConsumeFieldValue(field, kind, b):]
	}
	if status == 0 {
		return r, nil
	}
	err = cell.Errorf(cell.Code(status), "%s", r.text)
	for rows := r.rows; len(rows) >= 2; rows = rows[2:] {
		err = cell.WithEncodedDetails(err, cell.Entry{Name: string(rows[0]), Value: string(rows[1])})
	}
	return result{}, err
}

// runAlone runs the step outside all blocks.
func (s step) runAlone(ctx context.Context) (result, error) {
	in, err := s.encode(ctx)
	if err != nil {
		return result{}, err
	}
	return decodeResult(runMethod.Call(ctx, runMethod.conn, in))
}

// post sends a step that may be lost.
func (s step) post(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if in, err := s.encode(ctx); err == nil {
		_ = runMethod.CallOneWay(ctx, runMethod.conn, in)
	}
}

var (
	schemasMu sync.Mutex
	schemas   = map[protoreflect.FileDescriptor]uint64{}
)

// define returns the host's number of a file. The host gets each file once.
func define(ctx context.Context, file protoreflect.FileDescriptor) (uint64, error) {
	schemasMu.Lock()
	defer schemasMu.Unlock()
	if number, ok := schemas[file]; ok {
		return number, nil
	}
	set := new(descriptorpb.FileDescriptorSet)
	addFile(set, file, map[string]bool{})
	r, err := step{op: opDefine, message: set}.runAlone(ctx)
	if err == nil {
		schemas[file] = r.number
	}
	return r.number, err
}

func addFile(set *descriptorpb.FileDescriptorSet, file protoreflect.FileDescriptor, seen map[string]bool) {
	if seen[file.Path()] || file.IsPlaceholder() {
		return
	}
	seen[file.Path()] = true
	for i := 0; i < file.Imports().Len(); i++ {
		addFile(set, file.Imports().Get(i).FileDescriptor, seen)
	}
	set.File = append(set.File, protodesc.ToFileDescriptorProto(file))
}
