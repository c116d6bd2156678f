#include "help.h"
#include "scratch.h"

#include "dht/conf.h"
#include "dht/kad/storage.h"
#include "dht/provider.h"
#include "dht/store.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>

#define SAMPLE "tests/formats/dht-1"
/* Just after the sample was written. */
#define SAMPLE_MS UINT64_C(1798228163000)

static const char *const files[] = { "store/data.mdb", "store/state", "store/lock.mdb",
				     "store" };
static char dir[PATH_MAX / 2];
static struct cell_call *call;
static struct store *store;
static struct kad_map *map;

static void open_store(void)
{
	call = cell_open("test");
	ck_assert_msg(store_open(&store, call, dir, 1 << 30) == 0, "%s",
		      cell_error(call)->text);
	map = store_map(store);
}

static void close_store(void)
{
	cell_close(call);
	store_close(store);
}

static void before(void)
{
	(void)snprintf(dir, sizeof dir, "%s/cell-dht.XXXXXX",
		       getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(dir));
}

static void after(void)
{
	close_store();
	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		(void)remove(path_in(dir, files[i]));
	ck_assert_int_eq(rmdir(dir), 0);
}

#define STORE_TEST(claim) TEST(claim, .before = before, .after = after, .timeout_s = 60)

static struct kad_slot slot_of(uint8_t number)
{
	/* Every second one is as that of an announcement. */
	return (struct kad_slot){ .key = { { number / 2 } }, .owner = { [31] = number % 2 } };
}

/* VALUES has a byte for each slot; 0: it is empty. */
static void map_check(const uint8_t values[64])
{
	struct kad_slot at = { 0 };
	struct kad_entry entry;

	for (uint8_t i = 0; i < 64; i++) {
		struct kad_slot slot = slot_of(i);

		if (!values[i])
			continue;
		ck_assert(map->seek(map, &at, &entry));
		ck_assert_mem_eq(&entry.slot, &slot, sizeof slot);
		ck_assert_int_eq(entry.bytes[0], values[i]);
		ck_assert_uint_eq(entry.stored_ms, values[i]);
		at = entry.slot;
		(void)kad_slot_next(&at);
	}
	ck_assert(!map->seek(map, &at, &entry));
}

STORE_TEST(memory_and_disk_read_as_one_map)
{
	uint8_t values[64] = { 0 };

	open_store();
	for (unsigned step = 1; step <= 600; step++) {
		struct kad_id random = kad_hash(&step, sizeof step);
		uint8_t i = random.bytes[0] % 64;
		struct kad_entry entry = { slot_of(i), random.bytes[1], &random.bytes[1], 1 };

		values[i] = random.bytes[2] % 3 ? random.bytes[1] : 0;
		if (values[i])
			ck_assert(map->put(map, &entry));
		else
			map->remove(map, &entry.slot);
		/* A commit begins, and perhaps ends. */
		if (step % 7 == 0)
			(void)cell_sleep_ms(call, 1);
		if (step % 50 == 25)
			ck_assert_int_eq(store_sync(store, call, 0), 0);
		map_check(values);
	}
	close_store();
	open_store();
	map_check(values);
}

STORE_TEST(a_disk_that_is_full_fails_the_sync_and_is_used_again_later)
{
	static const uint8_t large[KAD_RECORD_MAX];
	struct kad_entry entry = { .bytes = large, .len = sizeof large };
	struct rlimit usual, tight;
	int err;

	open_store();
	(void)signal(SIGXFSZ, SIG_IGN);
	ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &usual), 0);
	tight = (struct rlimit){ 128 * 1024, usual.rlim_max };
	for (uint8_t i = 0; i < 255; i++) {
		entry.slot = slot_of(i);
		ck_assert(map->put(map, &entry));
	}
	(void)setrlimit(RLIMIT_FSIZE, &tight);
	err = store_sync(store, call, 0);
	(void)setrlimit(RLIMIT_FSIZE, &usual);
	ck_assert_int_lt(err, 0);
	ck_assert_int_lt(store_trouble(store)->code, 0);
	while (!map->put(map, &entry))
		(void)cell_sleep_ms(call, 20);
	ck_assert_int_eq(store_sync(store, call, store_mark(store)), 0);
	ck_assert_int_lt(store_sync(store, call, 0), 0);
	ck_assert_int_eq(store_trouble(store)->code, 0);
}

static struct kad_record sample_get(struct kad_id key)
{
	struct kad_slot from = { .key = key };
	struct kad_record record;

	ck_assert(kad_storage_next(map, &from, SAMPLE_MS, &record));
	ck_assert(kad_record_is_authentic(&record));
	return record;
}

static struct kad_record sample_named(const char *name)
{
	uint8_t owner[KAD_KEY_SIZE], secret[KAD_SECRET_SIZE];

	kad_shared_keys(name, owner, secret);
	return sample_get(kad_key_of_mutable(owner, kad_hash(name, strlen(name)).bytes));
}

STORE_TEST(the_files_of_format_1_open_whole)
{
	static char text[65536];
	struct provider provider;
	struct kad_record record;
	struct conf conf;
	ssize_t len;

	ck_assert_int_eq(mkdir(path_in(dir, "store"), 0700), 0);
	for (size_t i = 0; i < 2; i++) {
		cell_cleanup(fd_close) int fd = creat(path_in(dir, files[i]), 0600);

		len = file_read(path_in(SAMPLE, files[i]), text, sizeof text);
		ck_assert_int_gt(len, 0);
		ck_assert_int_eq(fd_write_all(fd, text, (size_t)len), 0);
	}
	open_store();
	ck_assert_mem_eq(sample_named("shared").value, "ü", 2);
	ck_assert_uint_eq(sample_get(kad_hash("fixed", 5)).value_len, 5);
	record = sample_named("gone");
	ck_assert(record.sequence == 2 && !kad_record_is_visible(&record, SAMPLE_MS));
	record = sample_get(kad_key_of_announcement(kad_hash("svc", 3).bytes));
	ck_assert(provider_decode(&provider, &record));
	ck_assert_str_eq(provider.node, "sample");
	ck_assert_uint_eq(provider.n_addresses, 1);
	ck_assert_mem_eq(provider.data, "data", 4);

	len = file_read(SAMPLE "/joined", text, sizeof text);
	ck_assert_int_eq(conf_parse(&conf, "joined", text, (size_t)len, NULL), 0);
	ck_assert_uint_eq(conf.listen.items[0].port, 7599);
}
