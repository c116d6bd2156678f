package main

import (
	"bytes"
	"context"
	"strings"
	"time"

	"cell.internal/cell/host"

	"celltest/gen/depot"
)

var labels *host.Bucket

func statements(ctx context.Context, say func(...any)) {
	say(must(host.Exec(ctx, "INSERT INTO shelf VALUES ('a', 1, 5), ('b', 1, 0), ($1, $2, 7)", "c", 2)))
	const add = "UPDATE shelf SET load = load + $1 WHERE hall = 1 RETURNING hall, load AS total"
	for _, sum := range must(host.ExecReturning[*depot.Sum](ctx, add, 1)) {
		say(sum.Total)
	}
	say(outcome(host.Atomic(ctx, func(ctx context.Context) error {
		must(host.Exec(ctx, "DELETE FROM shelf"))
		return errUndone
	})))
	check(host.Atomic(ctx, func(ctx context.Context) error {
		check(put(ctx, "d", 0))
		moved, err := host.ExecReturning[*depot.Shelf](ctx, "UPDATE shelf SET hall = 9 WHERE load = 0 RETURNING *")
		say(names(moved, "", err))
		return nil
	}))
	say(outcomeOf(host.Exec(ctx, "UPDATE shelf SET load = load - 1"))[:1])
}

func blobNames(blobs []host.Blob, _ string, err error) string {
	var all []string
	for _, blob := range must(blobs, err) {
		all = append(all, blob.Name)
	}
	return strings.Join(all, " ")
}

func files(ctx context.Context, say func(...any)) {
	data := bytes.Repeat([]byte("0123456"), 2_500_000)
	check(host.Atomic(ctx, func(ctx context.Context) error {
		check(labels.Put(ctx, "big", data, "image/png"))
		return put(ctx, "big", 0)
	}))
	say(outcome(host.Atomic(ctx, func(ctx context.Context) error {
		check(labels.Put(ctx, "undone", []byte("x"), ""))
		check(labels.Delete(ctx, "big"))
		return errUndone
	})))
	big := must(labels.Get(ctx, "big"))
	say(big.Name, big.Type, big.Size, bytes.Equal(big.Data, data) && time.Since(big.Stored).Abs() < time.Hour)
	say(must(labels.Stat(ctx, "big")).SHA256)
	say(string(must(labels.GetRange(ctx, "big", 8, 3)).Data))
	for _, name := range []string{"a/1", "a/2", "a/3"} {
		check(labels.Put(ctx, name, nil, ""))
	}
	check(labels.Delete(ctx, "a/2"))
	say(blobNames(labels.List(ctx, "", "")))
	say(blobNames(labels.List(ctx, "a/", "a/1")))
	say(outcomeOf(labels.Get(ctx, "undone")))
	say(outcome(labels.Put(ctx, "big", append(data, data...), "")))
}
