package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivertype"
)

type item struct {
	Product string `json:"product"`
	Cents   int64  `json:"cents"`
	Pieces  int32  `json:"pieces"`
}

type cart struct {
	Customer string `json:"customer"`
	ID       string `json:"id"`
	Address  string `json:"address"`
	Method   string `json:"method"`
	Items    []item `json:"items"`
}

type line struct {
	Name   string `json:"name"`
	Pieces int32  `json:"pieces"`
}

// An order is a cart whose address is sealed.
type order struct {
	Customer string `json:"customer" river:"unique"`
	ID       string `json:"id" river:"unique"`
	Address  []byte `json:"address"`
	Method   string `json:"method"`
	Items    []item `json:"items"`
}

func (order) Kind() string        { return "fulfil" }
func (o order) reference() string { return o.Customer + "-" + o.ID }

var errRefused = errors.New("the stock or the price has changed")

func (c cart) isValid() bool {
	isWrong := func(i item) bool { return i.Pieces < 1 || i.Pieces > 99 }
	return len(c.ID) >= 1 && len(c.ID) <= 40 && len(c.Address) >= 1 && len(c.Address) <= 300 &&
		len(c.Items) >= 1 && len(c.Items) <= 50 && !slices.ContainsFunc(c.Items, isWrong)
}

func (s *shop) checkout(w http.ResponseWriter, r *http.Request) {
	var c cart
	if json.NewDecoder(r.Body).Decode(&c) != nil || !c.isValid() {
		http.Error(w, "the cart is wrong", http.StatusBadRequest)
		return
	}
	var email string
	var key []byte
	token := sha256.Sum256([]byte(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")))
	err := s.db.QueryRow(r.Context(), `SELECT email, key FROM account WHERE token_hash = $1 AND id = $2`,
		token[:], c.Customer).Scan(&email, &key)
	if errors.Is(err, pgx.ErrNoRows) {
		http.Error(w, "log in first", http.StatusUnauthorized)
		return
	}
	var state string
	if err == nil {
		state, err = s.buy(r.Context(), c, email, key)
	}
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case state != "paid":
		http.Error(w, state, http.StatusBadRequest)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// buy stores the customer and the job, and waits for the job's outcome.
func (s *shop) buy(ctx context.Context, c cart, email string, key []byte) (string, error) {
	o := order{c.Customer, c.ID, seal(key, c.Address), c.Method, c.Items}
	outcome := make(chan string, 1)
	if _, isTaken := s.waiting.LoadOrStore(o.reference(), outcome); isTaken {
		return "under way", nil
	}
	defer s.waiting.Delete(o.reference())

	var inserted *rivertype.JobInsertResult
	err := pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `INSERT INTO customer VALUES ($1, $2, $3)
			ON CONFLICT (id) DO UPDATE SET name = $2, email = $3`,
			c.Customer, seal(key, ""), seal(key, email))
		if err != nil {
			return err
		}
		inserted, err = s.jobs.InsertTx(ctx, tx, o,
			&river.InsertOpts{Queue: "checkout", UniqueOpts: river.UniqueOpts{ByArgs: true}})
		return err
	})
	if err != nil {
		return "", err
	}
	if inserted.Job.State == rivertype.JobStateCompleted {
		state := "refused"
		err = s.db.QueryRow(ctx, `SELECT state FROM purchase WHERE customer = $1 AND id = $2`,
			o.Customer, o.ID).Scan(&state)
		if errors.Is(err, pgx.ErrNoRows) {
			err = nil
		}
		return state, err
	}
	select {
	case state := <-outcome:
		return state, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// listen tells the waiting requests of their outcomes. Any server may have run the job.
func (s *shop) listen(ctx context.Context) error {
	conn, err := pgx.Connect(ctx, "")
	if err != nil {
		return err
	}
	if _, err = conn.Exec(ctx, "LISTEN checkout"); err != nil {
		return err
	}
	for {
		notice, err := conn.WaitForNotification(ctx)
		if err != nil {
			return err
		}
		state, reference, _ := strings.Cut(notice.Payload, " ")
		if outcome, ok := s.waiting.Load(reference); ok {
			select {
			case outcome.(chan string) <- state:
			default:
			}
		}
	}
}

// reserve takes the items from the stock, and stores the payment before it is tried.
func reserve(ctx context.Context, tx pgx.Tx, o order) error {
	var lines []line
	var cents int64
	// One order of locks prevents deadlocks.
	items := slices.SortedFunc(slices.Values(o.Items),
		func(a, b item) int { return strings.Compare(a.Product, b.Product) })
	take := &pgx.Batch{}
	for _, i := range items {
		take.Queue(`UPDATE product SET stock = stock - $2
			WHERE code = $1 AND stock >= $2 AND cents = $3 RETURNING name`,
			i.Product, i.Pieces, i.Cents).QueryRow(func(row pgx.Row) error {
			l := line{Pieces: i.Pieces}
			err := row.Scan(&l.Name)
			lines, cents = append(lines, l), cents+int64(i.Pieces)*i.Cents
			return err
		})
	}
	err := tx.SendBatch(ctx, take).Close()
	if errors.Is(err, pgx.ErrNoRows) {
		return errRefused
	}
	if err != nil {
		return err
	}
	store := &pgx.Batch{}
	store.Queue(`INSERT INTO purchase (customer, id, address, state, cents, lines)
		VALUES ($1, $2, $3, 'reserved', $4, $5)`, o.Customer, o.ID, o.Address, cents, lines)
	store.Queue(`INSERT INTO payment (reference, amount, currency, state)
		VALUES ($1, $2, 'eur', 'unknown')`, o.reference(), cents)
	return tx.SendBatch(ctx, store).Close()
}

// finish ends the job with the statements of the batch, and announces the state.
func finish(ctx context.Context, tx pgx.Tx, job *river.Job[order], batch *pgx.Batch, state string) error {
	batch.Queue(`SELECT pg_notify('checkout', $1)`, state+" "+job.Args.reference())
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	_, err := river.JobCompleteTx[*riverpgxv5.Driver](ctx, tx, job)
	return err
}

func (s *shop) confirm(ctx context.Context, tx pgx.Tx, job *river.Job[order]) error {
	o := job.Args
	if _, err := s.jobs.InsertTx(ctx, tx, receipt{o.Customer, o.ID}, nil); err != nil {
		return err
	}
	batch := &pgx.Batch{}
	batch.Queue(`UPDATE payment SET state = 'succeeded' WHERE reference = $1`, o.reference())
	batch.Queue(`UPDATE purchase SET state = 'paid' WHERE customer = $1 AND id = $2`, o.Customer, o.ID)
	batch.Queue(`INSERT INTO outbox (entry) VALUES ($1)`, map[string]any{"action": "sold", "arguments": o})
	return finish(ctx, tx, job, batch, "paid")
}

func release(ctx context.Context, tx pgx.Tx, job *river.Job[order]) error {
	o := job.Args
	batch := &pgx.Batch{}
	for _, i := range o.Items {
		batch.Queue(`UPDATE product SET stock = stock + $2 WHERE code = $1`, i.Product, i.Pieces)
	}
	batch.Queue(`UPDATE payment SET state = 'declined' WHERE reference = $1`, o.reference())
	batch.Queue(`UPDATE purchase SET state = 'cancelled' WHERE customer = $1 AND id = $2`, o.Customer, o.ID)
	return finish(ctx, tx, job, batch, "cancelled")
}

func (s *shop) fulfil(ctx context.Context, job *river.Job[order]) error {
	o := job.Args
	var isReserved bool
	var err error
	if job.Attempt > 1 {
		err = s.db.QueryRow(ctx, `SELECT EXISTS (SELECT FROM purchase WHERE customer = $1 AND id = $2)`,
			o.Customer, o.ID).Scan(&isReserved)
	}
	if err == nil && !isReserved {
		err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error { return reserve(ctx, tx, o) })
	}
	isRefused := errors.Is(err, errRefused)
	if err != nil && !isRefused {
		return fmt.Errorf("reserving %s: %w", o.reference(), err)
	}
	return pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		if isRefused {
			return finish(ctx, tx, job, &pgx.Batch{}, "refused")
		}
		// As in Cell's test ledger, the card's name decides.
		if o.Method != "pm_card_visa" {
			return release(ctx, tx, job)
		}
		return s.confirm(ctx, tx, job)
	})
}
