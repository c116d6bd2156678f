// The cell of depot.proto.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"cell.internal/cell"
	"cell.internal/cell/host"

	"celltest/gen/depot"
	"celltest/gen/mail"
)

var (
	crates  = host.NewTable[*depot.Crate]()
	shelves = host.NewTable[*depot.Shelf]()
	door    = host.Mutex{Name: "door"}

	errUndone = cell.Errorf(cell.NotFound, "undone")
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func outcome(err error) string {
	var failure *cell.Error
	if !errors.As(err, &failure) {
		return must("ok", err)
	}
	text := fmt.Sprint(int(failure.Code), " ", failure.Message)
	for _, detail := range cell.Details(err) {
		text += " " + detail.Name
	}
	return text
}

func outcomeOf(_ any, err error) string { return outcome(err) }

func names(rows []*depot.Shelf, _ string, err error) string {
	var all []string
	for _, row := range must(rows, err) {
		all = append(all, row.Name)
	}
	return strings.Join(all, " ")
}

func put(ctx context.Context, name string, load int64) error {
	return shelves.Put(ctx, &depot.Shelf{Name: name, Load: load})
}

func rows(ctx context.Context, say func(...any)) {
	for _, shelf := range []*depot.Shelf{
		{Name: "aa", Hall: -1, Load: 5}, {Name: "ab", Hall: -1},
		{Name: "b", Hall: 2, Load: 7}, {Name: "c", Hall: 2, Load: 1},
	} {
		check(shelves.Put(ctx, shelf))
	}
	check(shelves.Update(ctx, &depot.Shelf{Name: "b", Hall: 2, Load: 8}))
	check(shelves.Increment(ctx, "load", -2, "b"))
	check(shelves.Delete(ctx, "c"))
	say(must(shelves.Get(ctx, "b")).Load)
	say(names(shelves.Page(ctx, host.Range{Backwards: true}, 0, "")))
	say(names(shelves.Page(ctx, host.Range{Index: "hall_load", Start: []any{-1}, End: []any{-1}}, 0, "")))
	say(must(shelves.Count(ctx, host.Range{Start: []any{"a"}, Prefix: true})))
	first, token, err := shelves.Page(ctx, host.Range{}, 2, "")
	say(names(first, token, err) + "|" + names(shelves.Page(ctx, host.Range{}, 0, token)))
	const text = "SELECT hall, CAST(sum(load) AS bigint) AS total FROM shelf WHERE name != $1 GROUP BY 1 ORDER BY 2 DESC;"
	for _, sum := range must(host.Query[*depot.Sum](ctx, text, "ab")) {
		say(fmt.Sprint(sum.Hall, "=", sum.Total))
	}
}

func failures(ctx context.Context, say func(...any)) {
	must(crates.Insert(ctx, &depot.Crate{Label: "one"}))
	say(must(crates.GetBy(ctx, "label", "one")).Items)
	const text = `SELECT label AS text FROM crate
		WHERE packed > $1 AND weight = $2 AND sealed = $3 AND shelf IS $4 AND tag != $5`
	say(len(must(host.Query[*depot.Text](ctx, text, time.Unix(1e9, 0), 1.5, false, nil, []byte("x")))))
	say(outcomeOf(crates.Insert(ctx, &depot.Crate{Label: "one"})))
	say(outcome(shelves.Update(ctx, &depot.Shelf{Name: "x"})))
	say(outcomeOf(crates.Get(ctx, -1)))
	say(outcomeOf(crates.Get(ctx, 1, 2)))
	say(outcomeOf(crates.GetBy(ctx, "nope", 1)))
	say(outcomeOf(host.Query[*depot.Sum](ctx, "SELECT hall FROM shelf")))
}

func torn(apart context.Context, say func(...any)) {
	say(outcome(host.Atomic(apart, func(ctx context.Context) error {
		shelf, err := shelves.Get(ctx, "t")
		if err == nil {
			err = put(apart, "t", shelf.Load+1)
		}
		if err == nil {
			_, err = shelves.Get(ctx, "b")
		}
		if err != nil {
			return err
		}
		return errUndone
	})))
}

func transactions(apart context.Context, say func(...any)) {
	var ended context.Context
	check(put(apart, "t", 0))
	check(host.Atomic(apart, func(ctx context.Context) error {
		load := must(shelves.Get(ctx, "t")).Load
		if ended == nil {
			check(put(apart, "t", 10))
		}
		ended = ctx
		say(load, outcome(host.Atomic(ctx, func(ctx context.Context) error {
			check(put(ctx, "inner", 0))
			return errUndone
		})))
		if _, err := shelves.Get(ctx, "\x00"); !errors.Is(err, cell.InvalidArgument) {
			return err
		}
		return put(ctx, "t", load+1)
	}))
	check(host.Atomic(apart, func(ctx context.Context) error {
		for i := range 40 {
			must(crates.Insert(ctx, &depot.Crate{Label: fmt.Sprint(i), Code: make([]byte, 10000)}))
		}
		say(len(must(host.Query[*depot.Text](ctx, "SELECT label AS text FROM crate"))))
		return nil
	}))
	n := 0
	check(crates.Scan(apart, host.Range{}, func(*depot.Crate) error { n++; return nil }))
	say(names(shelves.Page(apart, host.Range{}, 0, "")), must(shelves.Get(apart, "t")).Load, n)
	say(outcomeOf(shelves.Count(ended, host.Range{})))
	say(outcome(host.Atomic(apart, func(ctx context.Context) error { return put(ctx, "t", -1) })))
}

func crash(ctx context.Context, _ func(...any)) {
	check(host.Atomic(ctx, func(ctx context.Context) error {
		return door.Do(ctx, func(ctx context.Context) error {
			check(put(ctx, "crashed", 0))
			panic("on purpose")
		})
	}))
}

func locks(apart context.Context, say func(...any)) {
	knock := func(ctx context.Context) string {
		return outcome(host.Mutex{Name: "door", NoWait: true}.Do(ctx, host.CheckLocks))
	}
	check(door.Do(apart, func(ctx context.Context) error {
		say(knock(ctx), knock(apart)[:1], outcome(host.CheckLocks(ctx)))
		return put(ctx, "n", 0)
	}))
	tokens, done := map[uint64]bool{}, make(chan uint64)
	for range 8 {
		go func() {
			var token uint64
			check(door.Do(apart, func(ctx context.Context) error {
				token = host.FencingToken(ctx)
				return put(ctx, "n", must(shelves.Get(ctx, "n")).Load+1)
			}))
			done <- token
		}()
	}
	for range 8 {
		tokens[<-done] = true
	}
	say(len(tokens))
	say(must(shelves.Get(apart, "n")).Load)
	say(outcome(host.CheckLocks(apart)))
}

func lead(ctx context.Context, say func(...any)) {
	say(outcome(host.Leader{}.Do(ctx, host.CheckLocks)))
}

func send(ctx context.Context, say func(...any)) {
	both := func(name string, result error) func(context.Context) error {
		return func(ctx context.Context) error {
			check(host.Publish(ctx, "shelves", "k", &depot.Shelf{Name: "heard-" + name}))
			check(host.Job{Name: "build", RunID: name}.Start(ctx, &depot.Shelf{Name: "built-" + name}))
			return result
		}
	}
	say(outcome(host.Atomic(ctx, both("undone", errUndone))))
	check(host.Atomic(ctx, both("atomic", nil)))
	check(both("plain", nil)(ctx))
	check(host.Job{Name: "build", RunID: "late", Delay: time.Hour}.Start(ctx, &depot.Shelf{Name: "late"}))
	say(outcome(host.Publish(ctx, "shelves", "", &depot.Crate{Id: 1}))[:1])
}

func measure(ctx context.Context, say func(...any)) {
	say(outcome(host.Span(ctx, "outer", func(ctx context.Context) error {
		_ = host.Span(ctx, "inner", func(context.Context) error { return errUndone })
		return nil
	})))
	host.Count("crates_total", 3, host.Labels{"hall": "north"})
	host.Observe("packing_seconds", time.Second/4, nil)
}

var scenes = map[string]func(context.Context, func(...any)){
	"rows": rows, "errors": failures, "transactions": transactions, "torn": torn, "crash": crash,
	"locks": locks, "lead": lead, "send": send, "measure": measure,
	"statements": statements, "files": files,
}

type server struct{}

func (server) Play(ctx context.Context, in *depot.Text) (*depot.Text, error) {
	var lines strings.Builder
	scenes[in.Text](ctx, func(words ...any) { fmt.Fprintln(&lines, words...) })
	return &depot.Text{Text: strings.TrimSpace(lines.String())}, nil
}

func (server) Store(ctx context.Context, in *depot.Crate) (*depot.Crate, error) {
	switch in.Label {
	case "refuse":
		return nil, cell.Errorf(cell.ResourceExhausted, "slow down")
	case "huge":
		return &depot.Crate{Label: strings.Repeat("x", 17<<20)}, nil
	case "untyped":
		return nil, os.ErrClosed
	case "relay":
		conn := cell.Open(in.GetShelf())
		defer conn.Close()
		return depot.NewDepotClient(conn).Store(ctx, &depot.Crate{Label: "refuse"})
	}
	crate, err := crates.Insert(ctx, in)
	if err != nil {
		return nil, err
	}
	return crates.Get(ctx, crate.Id)
}

func (server) Check(ctx context.Context, _ *depot.Form) (*depot.Text, error) {
	return &depot.Text{Text: outcome(host.Validate(ctx, &depot.Form{}))}, nil
}

func (server) Hear(ctx context.Context, in *depot.Shelf) (*depot.Text, error) {
	return &depot.Text{}, shelves.Put(ctx, in)
}

func (s server) Build(ctx context.Context, in *depot.Shelf) (*depot.Text, error) {
	if in.Hall != 13 {
		return s.Hear(ctx, in)
	}
	check(host.SendMail(ctx, &mail.Message{To: []*mail.Address{{Address: in.Name}}}))
	return nil, cell.Permanent(errUndone)
}

func closeDown(context.Context) error { return put(context.Background(), "closed", 0) }

func work(ctx context.Context) error {
	shift := host.Mutex{Name: "shift", Lease: must(time.ParseDuration(os.Getenv("LEASE") + "s"))}
	return shift.Do(ctx, func(ctx context.Context) error {
		fmt.Println("working")
		<-ctx.Done()
		return closeDown(ctx)
	})
}

func main() {
	if name := os.Getenv("BUCKET"); name != "" {
		labels = host.NewBucket(name, host.BucketOptions{MaxBytes: 18 << 20, Readers: []string{"printer"}})
	}
	var err error
	switch ctx := context.Background(); strings.Join(os.Args[1:], " ") {
	case "work":
		err = host.Work(ctx, work)
	case "mistakes":
		err = serveMistakes(ctx)
	case "once":
		err = host.Work(ctx, closeDown)
	default:
		err = host.Serve(ctx, depot.NewDepotService(server{}))
	}
	if err != nil {
		log.Fatal(err)
	}
}
