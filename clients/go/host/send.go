package host

import (
	"context"
	"crypto/rand"
	"sort"
	"strings"
	"time"

	"cell.internal/cell"
	"google.golang.org/protobuf/proto"
)

// Validate fails with InvalidArgument if m breaks its (cell.validate.rules).
func Validate(ctx context.Context, m proto.Message) error {
	return errorOf(step{op: opValidate, types: []proto.Message{m}, message: m}.runAlone(ctx))
}

// Publish adds m to a topic. In a transaction, it commits with the rows.
func Publish(ctx context.Context, topic, key string, m proto.Message) error {
	user, _ := cell.UserFrom(ctx)
	s := step{op: opPublish, types: []proto.Message{m}, name: topic, text: key, message: m, values: []any{user}}
	return errorOf(s.runDeclared(ctx))
}

// A Job is a task of this cell.
type Job struct {
	Name  string
	RunID string // "" means a new one
	Delay time.Duration
}

// Start adds a run of the job. In a transaction, it commits with the rows.
func (j Job) Start(ctx context.Context, request proto.Message) error {
	s := step{op: opStartJob, name: j.Name, text: j.RunID, message: request, number: j.Delay.Microseconds()}
	return errorOf(s.runDeclared(ctx))
}

// SendMail sends a Message of mail.proto. In a transaction, it commits with the rows.
func SendMail(ctx context.Context, m proto.Message) error {
	return errorOf(step{op: opSendMail, types: []proto.Message{m}, message: m}.runDeclared(ctx))
}

const sampled = 1

// Span records f as a span. It is the parent of the calls that f makes with its context.
func Span(ctx context.Context, name string, f func(context.Context) error) error {
	began := time.Now()
	s := step{op: opSpan, name: name, values: []any{began}, status: cell.Internal}
	outer, hasOuter := cell.TraceFrom(ctx)
	own := outer
	if hasOuter {
		s.body = outer.SpanID[:]
	} else {
		own.Flags = sampled
		_, _ = rand.Read(own.TraceID[:])
	}
	_, _ = rand.Read(own.SpanID[:])
	defer func() {
		if own.Flags&sampled != 0 {
			s.number = int64(time.Since(began))
			s.post(cell.WithTrace(context.Background(), own))
		}
	}()
	err := f(cell.WithTrace(ctx, own))
	s.status = cell.CodeOf(err)
	return err
}

// Labels choose one series of a metric. They may be nil.
type Labels map[string]string

// Count adds to a counter.
func Count(name string, amount float64, labels Labels) { sample(opAdd, name, amount, labels) }

// Observe adds a duration to a histogram.
func Observe(name string, d time.Duration, labels Labels) {
	sample(opObserve, name, d.Seconds(), labels)
}

func sample(op uint64, name string, value float64, labels Labels) {
	lines := []string{name}
	for label, text := range labels {
		lines = append(lines, strings.ReplaceAll(label+":"+text, "\n", " "))
	}
	sort.Strings(lines[1:])
	step{op: op, name: strings.Join(lines, "\n"), values: []any{value}}.post(context.Background())
}
