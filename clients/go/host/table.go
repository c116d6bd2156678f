package host

import (
	"context"
	"sync"

	"cell.internal/cell"
	"google.golang.org/protobuf/proto"
)

// A Table has the rows of a message with the option (cell.db.table).
//
// A column of a key is a number, bool, string, []byte, time.Time or Timestamp, or nil for NULL.
type Table[Row proto.Message] struct {
	types []proto.Message
}

// A Range is rows in the order of an index. The zero Range is the whole table.
type Range struct {
	Index      string // "" means the primary key
	Start, End []any  // its first columns; both bounds are included
	Prefix     bool   // the last column of Start is the beginning of a text
	Backwards  bool
}

var (
	tablesMu   sync.Mutex
	undeclared []proto.Message
	newBuckets []step
)

// NewTable returns the table of Row. It does no I/O, so it suits a global variable.
func NewTable[Row proto.Message]() *Table[Row] {
	var row Row
	tablesMu.Lock()
	defer tablesMu.Unlock()
	undeclared = append(undeclared, row)
	return &Table[Row]{[]proto.Message{row}}
}

// Declare creates or migrates all new tables together, and declares the new buckets. [Serve]
// and [Work] call it, and so does each use of a table. Call it yourself before
// [cell.Server.Serve].
func Declare(ctx context.Context) (err error) {
	tablesMu.Lock()
	defer tablesMu.Unlock()
	for _, bucket := range newBuckets {
		if _, err := bucket.runAlone(ctx); err != nil {
			return err
		}
	}
	if len(undeclared)+len(newBuckets) > 0 {
		err = errorOf(step{op: opDeclare, types: undeclared}.runAlone(ctx))
	}
	if err == nil {
		undeclared, newBuckets = nil, nil
	}
	return err
}

func (s step) runDeclared(ctx context.Context) (result, error) {
	if err := Declare(ctx); err != nil {
		return result{}, err
	}
	return s.run(ctx)
}

func rowsOf[Row proto.Message](r result, err error) ([]Row, error) {
	var rows []Row
	for _, encoded := range r.rows {
		var none Row
		row := none.ProtoReflect().New().Interface()
		if err := proto.Unmarshal(encoded, row); err != nil {
			return nil, cell.Errorf(cell.Internal, "decoding %s: %w", proto.MessageName(row), err)
		}
		rows = append(rows, row.(Row))
	}
	return rows, err
}

func (t *Table[Row]) run(ctx context.Context, s step) (result, error) {
	s.types = t.types
	return s.runDeclared(ctx)
}

func (t *Table[Row]) one(ctx context.Context, s step) (none Row, _ error) {
	rows, err := rowsOf[Row](t.run(ctx, s))
	if err != nil {
		return none, err
	}
	return rows[0], nil
}

// Get returns the row with this primary key, or NotFound.
func (t *Table[Row]) Get(ctx context.Context, key ...any) (Row, error) {
	return t.GetBy(ctx, "", key...)
}

// GetBy is like Get, for a unique index.
func (t *Table[Row]) GetBy(ctx context.Context, index string, key ...any) (Row, error) {
	return t.one(ctx, step{op: opGet, name: index, values: key})
}

// Put inserts or replaces a row.
func (t *Table[Row]) Put(ctx context.Context, row Row) error {
	return errorOf(t.run(ctx, step{op: opPut, message: row}))
}

// Insert adds a row, and returns it with its defaults and serial numbers.
func (t *Table[Row]) Insert(ctx context.Context, row Row) (Row, error) {
	return t.one(ctx, step{op: opInsert, message: row})
}

// Update replaces a row, or fails with NotFound.
func (t *Table[Row]) Update(ctx context.Context, row Row) error {
	return errorOf(t.run(ctx, step{op: opUpdate, message: row}))
}

// Delete deletes a row, or fails with NotFound.
func (t *Table[Row]) Delete(ctx context.Context, key ...any) error {
	return errorOf(t.run(ctx, step{op: opDelete, values: key}))
}

// Increment adds to an integer at the commit. Increments do not conflict with each other.
func (t *Table[Row]) Increment(ctx context.Context, column string, by int64, key ...any) error {
	return errorOf(t.run(ctx, step{op: opIncrement, name: column, number: by, values: key}))
}

func (r Range) step(op uint64) step {
	return step{op: op, name: r.Index, values: r.Start, to: r.End, prefix: r.Prefix, backwards: r.Backwards}
}

// Count counts the rows of a range.
func (t *Table[Row]) Count(ctx context.Context, r Range) (uint64, error) {
	counted, err := t.run(ctx, r.step(opCount))
	return counted.number, err
}

// Page returns at most limit rows. A token is "" at first, and after the last page.
func (t *Table[Row]) Page(ctx context.Context, r Range, limit int, token string) (rows []Row, next string, err error) {
	s := r.step(opScan)
	s.number, s.text = int64(limit), token
	page, err := t.run(ctx, s)
	rows, err = rowsOf[Row](page, err)
	return rows, page.text, err
}

// Scan calls f for the rows of a range, page after page, until f fails.
func (t *Table[Row]) Scan(ctx context.Context, r Range, f func(Row) error) error {
	for token := ""; ; {
		rows, next, err := t.Page(ctx, r, 0, token)
		for i := 0; err == nil && i < len(rows); i++ {
			err = f(rows[i])
		}
		if token = next; err != nil || token == "" {
			return err
		}
	}
}

// Query runs a SELECT with the parameters $1, $2 and so on. Each field of Row gets the
// column of its name.
func Query[Row proto.Message](ctx context.Context, text string, parameters ...any) ([]Row, error) {
	var row Row
	s := step{op: opQuery, types: []proto.Message{row}, text: text, values: parameters}
	return rowsOf[Row](s.runDeclared(ctx))
}

// Exec runs an UPDATE, DELETE or INSERT, and returns the number of its rows. See db-exec(7).
func Exec(ctx context.Context, text string, parameters ...any) (uint64, error) {
	changed, err := step{op: opExec, text: text, values: parameters}.runDeclared(ctx)
	return changed.number, err
}

// ExecReturning runs such a statement with RETURNING. Each field of Row gets the column of
// its name.
func ExecReturning[Row proto.Message](ctx context.Context, text string, parameters ...any) ([]Row, error) {
	var row Row
	s := step{op: opExec, types: []proto.Message{row}, text: text, values: parameters}
	return rowsOf[Row](s.runDeclared(ctx))
}
