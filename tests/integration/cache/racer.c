/*
 * racer crowd ID MS INSTANCE...: 1,000 callers ask these instances of `stall` for one result.
 * racer race WRITES LIMIT_MS: two processes write and read, and two only read. Fails if one is
 * served a value LIMIT_MS after the commit that replaced it, or does not read its own write.
 */
#include "stall.h"

#include <cell/extend.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define CALLERS 1000
#define TASKS   16
#define ROWS    (2 * TASKS)
#define READERS 2

static unsigned n_running;
static struct cell_event ended;

static void task_end(void)
{
	if (--n_running == 0)
		cell_event_set(&ended);
}

/* --- crowd --- */

static struct ask question;
static char first_run[32];
static unsigned n_answered, n_different;

static void caller(struct cell_call *call, void *instance)
{
	static struct cell_ref ref = CELL_REF("stall");
	const uint8_t *reply;
	uint8_t bytes[128];
	struct told told;
	size_t len = (size_t)(cell_ask_type.encode(&question, bytes) - bytes);

	if (cell_invoke_bytes(cell_to(call, "stall", strtoull(instance, NULL, 10)), &ref,
			      CELL_CHANNEL_APP, "cell.stall.v1.Stall/Plain", bytes, len, &reply,
			      &len) == 0 &&
	    cell_told_type.decode(&told, reply, len, 0, cell_arena(call), NULL) == 0) {
		if (!n_answered++)
			snprintf(first_run, sizeof first_run, "%s", told.run);
		n_different += strcmp(first_run, told.run) != 0;
	}
	task_end();
}

static int crowd(int n, char **words)
{
	struct cell_call *call = cell_open("racer");
	int err = 0;

	question = (struct ask){ .id = strtoull(words[0], NULL, 10),
				 .ms = strtoull(words[1], NULL, 10) };
	for (; !err && n_running < CALLERS; n_running++)
		err = cell_spawn_task(call, caller, words[2 + n_running % (unsigned)(n - 2)]);
	err = err ?: cell_event_wait(call, &ended);
	printf("%u answered, %u different\n", n_answered, n_different);
	return cell_exit(call, err);
}

/* --- race --- */

struct [[db::table]] counter {
	[[db::key]] uint64_t id;
	uint64_t value;
};

/* All processes map it. */
static struct {
	atomic_uint_fast64_t reads, computations, oldest_ns;
	atomic_uint writers;
	atomic_uint_fast64_t replaced_at_ns[]; /* by value and row */
} *board;
static uint64_t rounds;

/* Some computations are slow, so that commits come between their read and their end. */
static int look(struct cell_call *call, uint64_t id, uint64_t *out)
{
	struct counter row = { 0 };
	int err = counter_get(call, id, &row);

	*out = row.value;
	return err ?: board->computations++ % 16 ? 0 : cell_sleep_ms(call, 2);
}

[[cache::memoize(ttl = "1h", until = "counter:{id}")]]
static int by_row(struct cell_call *call, uint64_t id, uint64_t *out)
{
	return look(call, id, out);
}

[[cache::memoize(ttl = "1h", until = "counter/{id}")]]
static int by_tag(struct cell_call *call, uint64_t id, uint64_t *out)
{
	return look(call, id, out);
}

[[cache::invalidate("counter/{id}")]]
static int store(struct cell_call *call, uint64_t id, uint64_t value)
{
	int err = counter_put(call, &(struct counter){ id, value });

	if (value)
		board->replaced_at_ns[(value - 1) * ROWS + id] = cell_now_ns();
	return err;
}

static uint64_t read_checked(struct cell_call *call, uint64_t id)
{
	const uint64_t asked_ns = cell_now_ns();
	uint64_t value = 0, replaced_ns, oldest_ns = board->oldest_ns;

	if ((id % 2 ? by_row : by_tag)(call, id, &value))
		exit(cell_exit(call, cell_error(call)->code));
	replaced_ns = board->replaced_at_ns[value * ROWS + id];
	while (replaced_ns && replaced_ns + oldest_ns < asked_ns &&
	       !atomic_compare_exchange_weak(&board->oldest_ns, &oldest_ns, asked_ns - replaced_ns))
		;
	board->reads++;
	return value;
}

/* Rows rest now and then, so that an entry which was wrongly kept grows old. */
static void writer(struct cell_call *call, void *row)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const uint64_t id = (uintptr_t)row;

	for (uint64_t value = 1; value <= rounds; value++) {
		if (store(call, id, value) || read_checked(call, id) != value) {
			fprintf(stderr, "row %" PRIu64 " lacks its write %" PRIu64 ": %s\n", id,
				value, cell_error(call)->text);
			exit(1);
		}
		if ((value + id * 16) % 512 == 0)
			cell_sleep_ms(call, 150);
		cell_rewind(call, mark);
	}
	task_end();
}

static void reader(struct cell_call *call, void *)
{
	const struct cell_arena_mark mark = cell_mark(call);

	while (board->writers) {
		for (uint64_t id = 0; id < ROWS; id++)
			read_checked(call, id);
		cell_sleep_ms(call, 1);
		cell_rewind(call, mark);
	}
	task_end();
}

static int process(unsigned number)
{
	struct cell_call *call = cell_open("racer");

	for (; n_running < (number < 2 ? TASKS : 4); n_running++)
		cell_spawn_task(call, number < 2 ? writer : reader,
				(void *)(uintptr_t)(number * TASKS + n_running));
	cell_event_wait(call, &ended);
	return cell_exit(call, 0);
}

static int reset(void)
{
	struct cell_call *call = cell_open("racer");
	int err = 0;

	for (uint64_t id = 0; !err && id < ROWS; id++)
		err = store(call, id, 0);
	return cell_exit(call, err);
}

static int race(uint64_t writes, uint64_t limit_ms)
{
	pid_t pids[2 + READERS];
	int status, failed;

	rounds = (writes + ROWS - 1) / ROWS;
	board = mmap(NULL, sizeof *board + (rounds + 1) * ROWS * 8, PROT_READ | PROT_WRITE,
		     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (board == MAP_FAILED || (failed = reset()))
		return 1;
	board->writers = 2;
	for (unsigned i = 0; i < 2 + READERS; i++)
		if ((pids[i] = fork()) == 0)
			exit(process(i));
	for (unsigned i = 0; i < 2 + READERS; i++) {
		failed |= waitpid(pids[i], &status, 0) < 0 || status;
		board->writers -= i < 2;
	}
	printf("%" PRIu64 " writes, %" PRIu64 " reads, %" PRIu64 " computations; the oldest value "
	       "was served %.1f ms after its commit\n",
	       rounds * ROWS, (uint64_t)board->reads, (uint64_t)board->computations,
	       (double)board->oldest_ns / 1e6);
	return failed || board->oldest_ns > limit_ms * 1000000 ||
	       board->computations >= board->reads;
}

int main(int argc, char **argv)
{
	if (argc > 4 && strcmp(argv[1], "crowd") == 0)
		return crowd(argc - 2, argv + 2);
	return argc == 4 ? race(strtoull(argv[2], NULL, 10), strtoull(argv[3], NULL, 10)) : 2;
}
