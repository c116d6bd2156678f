/*
 * cache_hits process|cell|table|borrow SOCKET CALLS, and cache_hits zipf SOCKET REQUESTS: see
 * cache.sh. SOCKET is that of an empty Redis.
 */
#include "store.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/memo.h>
#include <hiredis/hiredis.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define ROUNDS      199
#define BATCH       100
#define VALUE_BYTES 200
#define ZIPF_SKEW   0.9
#define PAGE_SMALL  64
#define PAGE_LARGE  (64 << 10)

struct [[cell::message]] product_id { uint64_t id; };
struct [[cell::message]] product { uint64_t id; const char *name; int64_t cents; };

struct [[db::table]] plain { [[db::key]] uint64_t id; const char *name; int64_t cents; };
struct [[db::table, cache::table("1h")]] cached {
	[[db::key]] uint64_t id;
	const char *name;
	int64_t cents;
};

struct [[db::table, cache::table("1h"), cache::borrow]] page {
	[[db::key]] uint64_t id; /* the length of its text */
	const char *text;
};

static uint64_t page_id;
static struct cell_call *root;
static redisContext *redis;
static unsigned computations;

[[cache::memoize(ttl = "1h", until = "#product/{id}")]]
static int show(struct cell_call *, const struct product_id *in, struct product *out)
{
	computations++;
	*out = (struct product){ in->id, "green tea", 450 };
	return 0;
}

static void must(bool holds, const char *what)
{
	if (holds)
		return;
	fprintf(stderr, "cache_hits: %s\n", what);
	exit(1);
}

static int reply_type(void *reply)
{
	const int type = reply ? ((redisReply *)reply)->type : REDIS_REPLY_ERROR;

	must(type != REDIS_REPLY_ERROR, "Redis refuses");
	freeReplyObject(reply);
	return type;
}

/* --- the time of a hit --- */

static inline void memory_reuse(unsigned i)
{
	static struct cell_arena_mark mark;
	static bool has_mark;

	if (i % 16 != 0)
		return;
	if (has_mark)
		cell_rewind(root, mark);
	mark = cell_mark(root);
	has_mark = true;
}

static void call_plain_get(unsigned i)
{
	struct plain row;

	memory_reuse(i);
	must(plain_get(root, i % 128, &row) == 0, "a get has failed");
}

static void call_cached_get(unsigned i)
{
	struct cached row;

	memory_reuse(i);
	must(cached_get(root, i % 128, &row) == 0, "a get has failed");
}

/* Each frees its memory, as a handler's call does. */
static void call_page_get(unsigned)
{
	struct page page;

	memory_reuse(0);
	must(page_get(root, page_id, &page) == 0 && page.text[page_id - 1], "a get has failed");
}

static void call_page_borrow(unsigned)
{
	const struct page *page;

	memory_reuse(0);
	must(page_borrow(root, page_id, &page) == 0 && page->text[page_id - 1],
	     "a borrow has failed");
}

static void call_cache(unsigned i)
{
	struct product product;

	memory_reuse(i);
	must(show(root, &(struct product_id){ i % 128 }, &product) == 0, "a call has failed");
}

static void call_redis(unsigned)
{
	must(reply_type(redisCommand(redis, "GET product")) == REDIS_REPLY_STRING, "a miss");
}

static int compare(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static double median_ns(void (*call)(unsigned), unsigned n)
{
	double times[ROUNDS];

	for (unsigned round = 0; round < ROUNDS; round++) {
		const uint64_t start_ns = cell_now_ns();

		for (unsigned i = 0; i < n; i++)
			call(i);
		times[round] = (double)(cell_now_ns() - start_ns) / n;
	}
	qsort(times, ROUNDS, sizeof *times, compare);
	return times[ROUNDS / 2];
}

static void hits(bool is_in_process, unsigned n)
{
	const double ns = median_ns(call_cache, n);
	double redis_ns;

	must(computations == 128, "results were not kept");
	if (is_in_process) {
		printf("a hit in the process            %8.0f ns (target: under 100)\n", ns);
		return;
	}
	reply_type(redisCommand(redis, "SET product %s", "1 green tea 450"));
	redis_ns = median_ns(call_redis, n / 10);
	printf("a hit in the cell               %8.0f ns\n", ns);
	printf("a Redis GET on a Unix socket    %8.0f ns, %.1f times as long (target: 10)\n",
	       redis_ns, redis_ns / ns);
}

static void table_gets(unsigned n)
{
	struct plain plain[128];
	struct cached cached[128];
	double plain_ns, cached_ns;

	for (unsigned i = 0; i < 128; i++) {
		plain[i] = (struct plain){ .id = i, .name = "green tea", .cents = 450 };
		cached[i] = (struct cached){ .id = i, .name = "green tea", .cents = 450 };
	}
	must(plain_put_all(root, plain, 128) == 0 && cached_put_all(root, cached, 128) == 0,
	     "a put has failed");
	plain_ns = median_ns(call_plain_get, n);
	cached_ns = median_ns(call_cached_get, n);
	printf("a get with cache::table         %8.0f ns\n", cached_ns);
	printf("a get without it                %8.0f ns, %.1f times as long (target: 10)\n",
	       plain_ns, plain_ns / cached_ns);
}

static double page_ns(void (*call)(unsigned), size_t len, unsigned n)
{
	page_id = len;
	return median_ns(call, n);
}

static void page_store(size_t len)
{
	static char text[PAGE_LARGE + 1];

	memset(text, 'a', len);
	text[len] = '\0';
	must(page_put(root, &(struct page){ .id = len, .text = text }) == 0, "a put has failed");
}

static void pages_print(const char *what, void (*call)(unsigned), unsigned n, const char *target)
{
	const double small_ns = page_ns(call, PAGE_SMALL, n);
	const double large_ns = page_ns(call, PAGE_LARGE, n);

	printf("%-31s %8.0f ns; of 64 KiB %.0f ns, %.1f times as long%s\n", what, small_ns, large_ns,
	       large_ns / small_ns, target);
}

static void borrows(unsigned n)
{
	page_store(PAGE_SMALL);
	page_store(PAGE_LARGE);
	pages_print("a borrow of 64 bytes", call_page_borrow, n, " (target: 1)");
	pages_print("a copying get of 64 bytes", call_page_get, n, "");
}

/* --- hit rates --- */

/* A tenth as many keys as requests. One request in five is part of a scan over new keys. */
static struct memo_key *trace_make(unsigned n)
{
	const unsigned n_keys = n / 10;
	struct memo_key *trace = calloc(n, sizeof *trace);
	double *sums = calloc(n_keys, sizeof *sums), sum = 0;

	must(trace && sums, "no memory");
	for (unsigned i = 0; i < n_keys; i++)
		sums[i] = sum += pow(i + 1, -ZIPF_SKEW);
	for (unsigned i = 0; i < n; i++) {
		const double drawn = drand48() * sum;
		uint64_t low = 0, high = n_keys - 1;

		while (low < high)
			if (sums[(low + high) / 2] < drawn)
				low = (low + high) / 2 + 1;
			else
				high = (low + high) / 2;
		if (i / (n / 50) % 5 == 4)
			low = n_keys + i;
		cell_digest((uint8_t[CELL_DIGEST_BYTES]){ 0 }, &low, sizeof low, (uint8_t *)&trace[i]);
	}
	free(sums);
	return trace;
}

static const char value[VALUE_BYTES];

/* The cell's store. As for Redis, the misses of a batch are stored after its lookups. */
static double cell_rate(const struct memo_key *trace, unsigned n, size_t bytes)
{
	struct memo_store store = { .limit_bytes = bytes };
	unsigned n_hits = 0;

	for (const struct memo_key *at = trace; at < trace + n; at += BATCH) {
		bool is_hit[BATCH];

		for (unsigned i = 0; i < BATCH; i++) {
			struct memo_entry *entry = memo_find(&store, &at[i]);

			n_hits += is_hit[i] = entry != NULL;
			if (entry)
				memo_touch(entry);
		}
		for (unsigned i = 0; i < BATCH; i++)
			if (!is_hit[i])
				memo_add(&store, &at[i], &(struct memo_names){ 0 }, value, sizeof value);
	}
	memo_clear(&store);
	return 100.0 * n_hits / n;
}

static int reply_next(void)
{
	void *reply = NULL;

	redisGetReply(redis, &reply);
	return reply_type(reply);
}

/* BYTES come on top of what the empty server uses. */
static double redis_rate(const struct memo_key *trace, unsigned n, size_t bytes)
{
	unsigned n_hits = 0;
	redisReply *info;

	reply_type(redisCommand(redis, "FLUSHALL"));
	info = redisCommand(redis, "INFO memory");
	must(info && info->str && strstr(info->str, "used_memory:"), "Redis hides its memory");
	bytes += strtoull(strstr(info->str, "used_memory:") + strlen("used_memory:"), NULL, 10);
	freeReplyObject(info);
	reply_type(redisCommand(redis, "CONFIG SET maxmemory %llu", (unsigned long long)bytes));
	for (const struct memo_key *at = trace; at < trace + n; at += BATCH) {
		unsigned n_misses = 0;

		for (unsigned i = 0; i < BATCH; i++)
			redisAppendCommand(redis, "GET %b", &at[i], sizeof *at);
		for (unsigned i = 0; i < BATCH; i++)
			if (reply_next() == REDIS_REPLY_NIL) {
				redisAppendCommand(redis, "SET %b %b EX 3600", &at[i], sizeof *at, value,
						   sizeof value);
				n_misses++;
			}
		n_hits += BATCH - n_misses;
		while (n_misses--)
			reply_next();
	}
	return 100.0 * n_hits / n;
}

static void zipf(unsigned n)
{
	struct memo_key *trace = trace_make(n);

	printf("Zipf %.1f over %u keys, with scans; values of %d bytes (target: Redis's rate)\n",
	       ZIPF_SKEW, n / 10, VALUE_BYTES);
	for (size_t bytes = n; bytes <= (size_t)n * 16; bytes *= 4)
		printf("  in %6zu KiB: %5.1f %% hits; Redis with allkeys-lfu %5.1f %%\n", bytes >> 10,
		       cell_rate(trace, n, bytes), redis_rate(trace, n, bytes));
	free(trace);
}

int main(int argc, char **argv)
{
	must(argc == 4, "run tests/bench/cache.sh");
	root = cell_open("hits");
	redis = redisConnectUnix(argv[2]);
	must(redis && !redis->err, "no Redis");
	if (strcmp(argv[1], "zipf") == 0)
		zipf((unsigned)atoi(argv[3]));
	else if (strcmp(argv[1], "table") == 0)
		table_gets((unsigned)atoi(argv[3]));
	else if (strcmp(argv[1], "borrow") == 0)
		borrows((unsigned)atoi(argv[3]));
	else
		hits(strcmp(argv[1], "process") == 0, (unsigned)atoi(argv[3]));
	redisFree(redis);
	return cell_exit(root, 0);
}
