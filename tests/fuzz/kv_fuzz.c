/*
 * What the key-value store of consensus reads from others. The input is a sequence of steps:
 * a letter, a 16-bit size, and so many bytes.
 *
 *	e   an entry of the log
 *	b   the records of a piece of a backup
 *	s   the records of a snapshot
 *	p   pieces as they are
 *
 * For b and s the harness adds the checksums and the last record, which a fuzzer cannot
 *guess.
 */
#include <cell/internal/path.h>
#include <stdlib.h>

#include <cell/cell.h>

#include "consensus/kv/kv.h"
#include "consensus/kv/piece.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct cell_arena arena;
static struct cell_error err;

static struct cell_store_bytes seal(struct kv_piece_out *piece, struct cell_store_bytes bytes)
{
	struct cell_reader records = cell_reader(bytes.at, bytes.len);
	struct cell_store_bytes key, value;

	while (kv_piece_next(&records, &key, &value))
		cell_assert(kv_piece_add(piece, key, value) == 0);
	cell_assert(kv_piece_add_last(piece) == 0);
	return kv_piece_end(piece);
}

static int apply(struct kv *kv, const void *data, size_t len)
{
	return kv_apply(kv, kv_applied(kv) + 1, 1, data, len, NULL, NULL, &err);
}

static int restore(struct kv *kv, struct cell_store_bytes bytes)
{
	struct kv_piece piece = { .n_data = bytes.len, .data = bytes.at, .replace = true };
	struct kv_command command = { .kind = KV_REPLACE, .replace = &piece };
	struct cell_bytes data;

	return kv_encode(kv, &command, &arena, &data, &err) < 0
		       ? 0
		       : apply(kv, data.at, data.len);
}

static bool install(struct kv *kv, struct cell_store_bytes bytes)
{
	struct kv_install *into;

	if (kv_install_begin(kv, &into, &err) < 0)
		return false;
	if (kv_install_write(into, bytes.at, bytes.len, &err) == 0)
		return kv_install_finish(into, &err) == 0;
	kv_install_abort(into);
	return false;
}

/* Returns whether the store still works. */
static bool look(struct kv *kv)
{
	struct kv_range_reply reply;
	struct kv_lease_list leases;
	struct kv_changes changes;

	return kv_changes(kv, &(struct kv_watch_request){ .prefix = true }, 1, &arena,
			  &changes, &err) != CELL_DATA_LOSS &&
	       kv_range(kv, &(struct kv_range_request){ .prefix = true }, &arena, &reply,
			&err) == 0 &&
	       kv_lease_list(kv, 0, &arena, &leases, &err) == 0 && apply(kv, NULL, 0) == 0;
}

/* As a leader at NOW_NS: renew the leases with odd ids, and look for those that are over. */
static void leases_tend(struct kv *kv, uint64_t now_ns)
{
	struct kv_lease_list list = { 0 };
	struct kv_lease kept;

	(void)kv_lease_list(kv, now_ns, &arena, &list, &err);
	for (size_t i = 0; i < list.n_leases; i++)
		if (list.leases[i].lease % 2)
			(void)kv_lease_keep(kv, list.leases[i].lease, now_ns, &kept, &err);
	while (kv_lease_expired(kv, now_ns))
		continue;
}

/* No entry and no backup may stop a store. Only a snapshot that lies about itself may. */
static void steps_run(struct kv *kv, struct cell_reader input)
{
	bool is_foreign = false;

	for (;;) {
		cell_cleanup(kv_piece_deinit) struct kv_piece_out piece = { 0 };
		uint8_t kind = cell_read_u8(&input);
		struct cell_store_bytes bytes = { .len = cell_read_u16(&input) };

		bytes.at = cell_read_bytes(&input, bytes.len);
		if (input.failed)
			return;
		if (kind == 'b' || kind == 's')
			bytes = seal(&piece, bytes);
		if (kind == 'e')
			(void)apply(kv, bytes.at, bytes.len);
		if (kind == 'b' || kind == 'p')
			cell_assert(restore(kv, bytes) == 0 || is_foreign);
		if (kind == 's' || kind == 'p')
			is_foreign |= install(kv, bytes);
		cell_assert(look(kv) || is_foreign);
		leases_tend(kv, (uint64_t)bytes.len << 30); /* the clock jumps both ways */
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char dir[] = "/dev/shm/kv_fuzz.XXXXXX";
	struct kv *kv;

	cell_arena_init(&arena, 0);
	cell_assert(mkdtemp(dir) && kv_open(&kv, dir, NULL, &err) == 0);
	cell_assert(kv_leases_begin(kv, &err) == 0);
	steps_run(kv, cell_reader(data, size));
	kv_close(kv);
	cell_arena_deinit(&arena);
	cell_assert(path_remove(dir, NULL) == 0);
	return 0;
}
