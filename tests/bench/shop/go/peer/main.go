// The checkout of cells/examples/shop, with pgx and River. See ../../../method/shop.md.
//
//	peer migrate          make the tables
//	peer serve ADDRESS    one of the three servers
//
// The PG variables name the database, and SHOP_SMTP the mail server.
package main

import (
	"context"
	_ "embed"
	"errors"
	"log"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

//go:embed schema.sql
var schema string

type shop struct {
	db   *pgxpool.Pool
	jobs *river.Client[pgx.Tx]
	// Requests that wait for their checkout: a channel for each reference.
	waiting sync.Map
}

func migrate(ctx context.Context, db *pgxpool.Pool) error {
	migrator, err := rivermigrate.New(riverpgxv5.New(db), nil)
	if err != nil {
		return err
	}
	if _, err = migrator.Migrate(ctx, rivermigrate.DirectionUp, nil); err != nil {
		return err
	}
	_, err = db.Exec(ctx, schema)
	return err
}

func serve(ctx context.Context, db *pgxpool.Pool, address string) (err error) {
	s := &shop{db: db}
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(s.fulfil))
	river.AddWorker(workers, river.WorkFunc(s.mailReceipt))
	river.AddWorker(workers, river.WorkFunc(s.recordSales))
	s.jobs, err = river.NewClient(riverpgxv5.New(db), &river.Config{
		Workers: workers,
		Queues: map[string]river.QueueConfig{
			// A customer waits for these. The default would add up to 100 ms.
			"checkout":         {MaxWorkers: 64, FetchCooldown: time.Millisecond},
			river.QueueDefault: {MaxWorkers: 64, FetchCooldown: 100 * time.Millisecond},
		},
		PeriodicJobs: []*river.PeriodicJob{river.NewPeriodicJob(river.PeriodicInterval(time.Second),
			func() (river.JobArgs, *river.InsertOpts) { return sales{}, nil }, nil)},
		// This one also limits how often an insert notifies the workers.
		FetchCooldown: time.Millisecond,
	})
	if err != nil {
		return err
	}
	if err = s.jobs.Start(ctx); err != nil {
		return err
	}
	go func() { log.Fatal(s.listen(ctx)) }()
	http.HandleFunc("POST /api/checkout", s.checkout)
	return http.ListenAndServe(address, nil)
}

func run(ctx context.Context, args []string) error {
	db, err := pgxpool.New(ctx, "pool_max_conns=12")
	if err != nil {
		return err
	}
	if len(args) == 1 && args[0] == "migrate" {
		return migrate(ctx, db)
	}
	if len(args) == 2 && args[0] == "serve" {
		return serve(ctx, db, args[1])
	}
	return errors.New("usage: peer migrate | serve ADDRESS")
}

func main() {
	if err := run(context.Background(), os.Args[1:]); err != nil {
		log.Fatal(err)
	}
}
