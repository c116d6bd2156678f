/*
 * Works on the state folder DIR of a consensus cell that does not run.
 *
 *	consensus_files DIR append N    add N puts to the log
 *	consensus_files DIR plant KEY   change KEY's value in the store, with a good checksum
 *	consensus_files DIR apply N     time N puts to the store
 *	consensus_files DIR sync N      time N synced writes of the log
 *
 * A put has a request id and 256 bytes, and goes to one of 1,000 keys.
 */
#include <cell/internal/clock.h>
#include <endian.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "consensus/group/group.h"
#include "consensus/kv/inside.h"
#include "consensus/wal/wal.h"

#define PUTS_PER_MS 45

static struct cell_error err;
static struct cell_arena arena;
static struct kv *kv;

static void must(int r)
{
	if (r == 0)
		return;
	fprintf(stderr, "consensus_files: %d: %s\n", r, err.text);
	exit(1);
}

static struct cell_bytes put_encode(uint64_t i)
{
	static const uint8_t value[256] = "value";
	uint64_t mixed = i * UINT64_C(0x9e3779b97f4a7c15);
	uint64_t id[2] = { htobe64(i / PUTS_PER_MS << 16 | mixed >> 52), mixed };
	uint8_t key[] = {
		'k', 'e', 'y', '/', '0' + i % 10, '0' + i / 10 % 10, '0' + i / 100 % 10
	};
	struct kv_operation put = { .action = KV_ACTION_PUT,
				    .n_key = sizeof key,
				    .key = key,
				    .n_value = sizeof value,
				    .value = value };
	struct kv_transaction in = { .n_request = sizeof id,
				     .request = (const uint8_t *)id,
				     .n_then = 1,
				     .then = &put };
	struct kv_command command = { .kind = KV_COMMIT,
				      .clock_ms = i / PUTS_PER_MS,
				      .commit = &in };
	struct cell_bytes data;

	cell_arena_reset(&arena);
	must(kv_encode(kv, &command, &arena, &data, &err));
	return data;
}

static void wal_settle(struct wal *wal)
{
	uint64_t asked = wal_write(wal), written;
	int failed;
	bool waits;

	do {
		(void)poll(&(struct pollfd){ .fd = wal_fd(wal), .events = POLLIN }, 1, -1);
		written = wal_written(wal, &failed, &waits, &err);
		must(waits ? CELL_RESOURCE_EXHAUSTED : failed);
	} while (written < asked);
}

static void append(uint64_t n, uint64_t batch)
{
	struct wal_group *group;
	struct wal_stat before, after;
	struct raft_log log;
	struct wal *wal;

	must(wal_open(&wal, "log", NULL, &err));
	must(wal_get_group(wal, GROUP_STORE, &group, &err));
	log = wal_group_log(group);
	wal_get_stat(wal, &before);
	for (uint64_t i = 1; i <= n; i++) {
		struct consensus_entry entry = { .index = log.last(log.self) + 1,
						 .term = wal_group_hard(group).term };
		struct cell_bytes data = put_encode(entry.index);

		entry.data = data.at;
		entry.n_data = data.len;
		must(log.append(log.self, &entry, 1));
		if (i % batch == 0 || i == n)
			wal_settle(wal);
	}
	wal_get_stat(wal, &after);
	printf("%.0f us a sync\n", (double)(after.sync_ns - before.sync_ns) / 1e3 /
					   (double)(after.syncs - before.syncs));
	wal_close(wal);
}

static void apply(uint64_t n)
{
	struct rusage usage;

	for (uint64_t i = 0; i < n; i++) {
		struct cell_bytes data = put_encode(kv_applied(kv));

		must(kv_apply(kv, kv_applied(kv) + 1, 1, data.at, data.len, NULL, NULL,
			      &err));
		/* In a cell, the log keeps the entries from outrunning the disk. */
		if (kv_map_active_bytes(kv->map) > KV_TABLE_BYTES)
			must(kv_map_wait(kv->map, &err));
	}
	must(getrusage(RUSAGE_SELF, &usage));
	printf("%.2f us of CPU a put, %.2f with the writer; peak RSS %ld KiB\n",
	       (double)clock_us(CLOCK_THREAD_CPUTIME_ID) / (double)n,
	       (double)clock_us(CLOCK_PROCESS_CPUTIME_ID) / (double)n, usage.ru_maxrss);
}

static void plant(const char *name)
{
	struct cell_store_bytes record;
	struct kv_key key;
	char *copy;

	kv_key_set(&key, KV_TYPE_PAIR, kv->state.present.number, name,
		   strnlen(name, KV_KEY_MAX));
	must(kv_get(kv, &key, &record, &err));
	record.at = copy = cell_arena_strndup(&arena, record.at, record.len);
	cell_assert(copy);
	copy[record.len - 1] ^= 1;
	must(kv_map_set(kv->map, kv_key_bytes(&key), &record, &err));
	must(kv_map_freeze(kv->map, kv->loaded, &err));
}

int main(int argc, char **argv)
{
	if (argc != 4 || chdir(argv[1]) < 0)
		must(cell_fail(&err, CELL_INVALID_ARGUMENT,
			       "usage: DIR append|plant|apply|sync ARG"));
	must(kv_open(&kv, "store", NULL, &err));
	if (strcmp(argv[2], "plant") == 0)
		plant(argv[3]);
	else if (strcmp(argv[2], "apply") == 0)
		apply(strtoull(argv[3], NULL, 10));
	else
		append(strtoull(argv[3], NULL, 10), strcmp(argv[2], "sync") == 0 ? 1 : 2000);
	kv_close(kv);
	cell_arena_deinit(&arena);
	return 0;
}
