package host

import (
	"context"
	"strconv"
	"time"
)

const (
	partBytes = 128 << 10
	blobTexts = 5 // of one object in a result
)

// A Bucket keeps files under names. See blob-macros(7).
type Bucket struct {
	name string
}

// BucketOptions are the arguments of blob::bucket.
type BucketOptions struct {
	MaxBytes         int64    // of one object; 0 means no limit
	Readers, Writers []string // other cells
	Of               string   // the program that shares the bucket; "" means this one
}

// A Blob is an object of a bucket.
type Blob struct {
	Name, Type, SHA256 string
	Size               uint64
	Stored             time.Time
	Data               []byte // only from Get and GetRange
}

// NewBucket returns a bucket. It does no I/O. Call it before [Serve] or [Work].
func NewBucket(name string, options BucketOptions) *Bucket {
	s := step{op: opBucket, name: name, number: options.MaxBytes, text: options.Of}
	for _, reader := range options.Readers {
		s.values = append(s.values, reader)
	}
	for _, writer := range options.Writers {
		s.to = append(s.to, writer)
	}
	tablesMu.Lock()
	defer tablesMu.Unlock()
	newBuckets = append(newBuckets, s)
	return &Bucket{name}
}

// The host has printed both numbers.
func blobOf(rows [][]byte) Blob {
	size, _ := strconv.ParseUint(string(rows[3]), 10, 64)
	storedUs, _ := strconv.ParseInt(string(rows[4]), 10, 64)
	return Blob{
		Name: string(rows[0]), Type: string(rows[1]), SHA256: string(rows[2]),
		Size: size, Stored: time.UnixMicro(storedUs),
	}
}

func (b *Bucket) step(op uint64, name string, values ...any) step {
	return step{op: op, name: b.name, text: name, values: values}
}

func (s step) aroundDeclared(ctx context.Context, f func(context.Context) error) error {
	if err := Declare(ctx); err != nil {
		return err
	}
	return s.around(ctx, f)
}

// Put stores an object, or replaces it. In a transaction, it commits with the rows. The
// media type "" means application/octet-stream.
func (b *Bucket) Put(ctx context.Context, name string, data []byte, mediaType string) error {
	return b.step(opBlobCreate, name, mediaType).aroundDeclared(ctx, func(ctx context.Context) error {
		for len(data) > 0 {
			part := data
			if len(part) > partBytes {
				part = part[:partBytes]
			}
			if _, err := (step{op: opBlobWrite, body: part}).run(ctx); err != nil {
				return err
			}
			data = data[len(part):]
		}
		return nil
	})
}

// Get returns an object with its data, or NotFound.
func (b *Bucket) Get(ctx context.Context, name string) (Blob, error) {
	return b.GetRange(ctx, name, 0, 0)
}

// GetRange is like Get, for at most length bytes from offset on. The length 0 means all.
func (b *Bucket) GetRange(ctx context.Context, name string, offset, length uint64) (blob Blob, err error) {
	err = b.step(opBlobOpen, name, offset, length).aroundDeclared(ctx, func(ctx context.Context) error {
		for data := []byte{}; ; {
			read, err := step{op: opBlobRead}.run(ctx)
			if err != nil {
				return err
			}
			if len(read.rows) == blobTexts {
				blob = blobOf(read.rows)
				blob.Data = data
				return nil
			}
			data = append(data, read.rows[blobTexts]...)
		}
	})
	return blob, err
}

// Stat returns an object without its data, or NotFound.
func (b *Bucket) Stat(ctx context.Context, name string) (Blob, error) {
	found, err := b.step(opBlobStat, name).runDeclared(ctx)
	if err != nil {
		return Blob{}, err
	}
	return blobOf(found.rows), nil
}

// List returns up to 1,000 objects whose names begin with prefix. Unless next is "", pass it
// as after to get more.
func (b *Bucket) List(ctx context.Context, prefix, after string) (blobs []Blob, next string, err error) {
	page, err := b.step(opBlobList, prefix, after).runDeclared(ctx)
	for rows := page.rows; len(rows) >= blobTexts; rows = rows[blobTexts:] {
		blobs = append(blobs, blobOf(rows))
	}
	return blobs, page.text, err
}

// Delete deletes an object, if it exists. In a transaction, that commits with the rows.
func (b *Bucket) Delete(ctx context.Context, name string) error {
	return errorOf(b.step(opBlobDelete, name).runDeclared(ctx))
}
