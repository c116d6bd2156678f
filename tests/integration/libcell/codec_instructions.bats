#!/usr/bin/env bats
# How many instructions the codec of a struct takes, beside protobuf-c's for the same bytes:
# bank_expanded.c's receipt, { int64 balance; string owner; enum status; }. callgrind counts each
# call of the function counted() by itself.
#
#                  ours  protobuf-c, malloc    measured (gcc 12, x86-64)
#   encode          102    652
#   decode          218   1153
#
# Ours must stay below a third of the other.

load "$CELL_TOP/tests/lib/counted"

setup() {
	skip_unless_release_build
	command -v protoc-c >/dev/null || skip "NOTHING IS COUNTED: protoc-c is not installed"
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-codec.XXXXXX")
}

teardown() {
	[ -z "${dir:-}" ] || rm -rf "$dir"
}

# round PART: the instructions of one of the 1,000 rounds in that part
round() { echo $(($(sed -n 's/^totals: //p' "$dir/counts.$1") / 1000)); }

@test "the codec of a struct takes less than a third of protobuf-c's instructions" {
	cd "$dir"
	sed 's/^import .*//; s/optional //; /^service/,/^}/d' "$CELL_TOP/tests/lib/bank.proto" >bank.proto
	protoc --c_out=. bank.proto
	cat >loop.c <<'C'
#include "bank.pb-c.h"
#include "bank_expanded.c"
#include <stdlib.h>

static const struct receipt sent = { 250000, "Ada Lovelace", 1 };
static uint8_t bytes[256], copy[256];
static volatile size_t sink;

static size_t ours(void)
{
	size_t bound = cell_receipt_type.bound(&sent);

	return bound > sizeof bytes ? 0 : (size_t)(cell_receipt_type.encode(&sent, bytes) - bytes);
}

static size_t theirs(void)
{
	Cell__Bank__V1__Receipt receipt = CELL__BANK__V1__RECEIPT__INIT;

	receipt.balance = sent.balance;
	receipt.owner = (char *)sent.owner;
	receipt.status = CELL__BANK__V1__STATUS__STATUS_CLOSED;
	if (cell__bank__v1__receipt__get_packed_size(&receipt) > sizeof bytes)
		return 0;
	return cell__bank__v1__receipt__pack(&receipt, bytes);
}

static void decode(size_t len, int is_ours)
{
	struct cell_arena arena = { 0 };
	struct cell_error err;
	struct receipt got;

	if (is_ours) {
		memcpy(copy, bytes, len);
		if (cell_receipt_type.decode(&got, copy, len, CELL_DECODE_IN_PLACE, &arena, &err))
			abort();
		sink += (size_t)got.balance;
	} else {
		Cell__Bank__V1__Receipt *one = cell__bank__v1__receipt__unpack(NULL, len, bytes);

		sink += (size_t)one->balance;
		cell__bank__v1__receipt__free_unpacked(one, NULL);
	}
}

__attribute__((noipa)) static void counted(size_t len, int is_ours, int encodes)
{
	for (int i = 0; i < 1000; i++) {
		if (encodes)
			sink += is_ours ? ours() : theirs();
		else
			decode(len, is_ours);
	}
}

int main(void)
{
	size_t len = ours(), other;

	memcpy(copy, bytes, len);
	other = theirs();
	if (len != other || memcmp(copy, bytes, len)) /* the same bytes */
		return 1;
	/* The first calls also bind symbols and start malloc. */
	decode(len, 1);
	decode(len, 0);
	for (int encodes = 1; encodes >= 0; encodes--) {
		counted(len, 1, encodes);
		counted(len, 0, encodes);
	}
	return 0;
}
C
	gcc -std=gnu2x -O2 -D_GNU_SOURCE -I. -I"$CELL_TOP/core/include" -I"$CELL_TOP/tests/lib" \
		-I"$CELL_BUILD/gen" -o loop loop.c bank.pb-c.c "$CELL_BUILD/lib/libcell.a" \
		-Wl,--strip-debug -lev -lprotobuf-c -lsodium -linih -lpthread
	valgrind --tool=callgrind --callgrind-out-file=counts --zero-before=counted --dump-after=counted \
		./loop 2>log || { cat log; false; }
	part=0
	for what in encode decode; do
		ours=$(round $((part + 1)))
		count=$(round $((part + 2)))
		part=$((part + 2))
		echo "$what: $ours of $count" | tee /dev/fd/3
		[ "$ours" -gt 0 ]
		[ $((3 * ours)) -lt "$count" ]
	done
}
