/*
 * A client that appends to lists and reads them, in random transactions. It prints a line of
 * JSON for each transaction; judge.go describes these.
 *
 *	lists run NODE SEED   until the file "stop" exists
 *	lists read NODE       read all lists of each round
 *
 * A list is a row. An empty list has no row. All clients use the same few lists for a round,
 * and then take new ones. They share their counters through the file "progress".
 */
#include <cell/cell.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define LISTS      6   /* of each table in a round */
#define ROUND      100 /* transactions with an answer */
#define STEPS_MAX  4
#define TIMEOUT_MS 3000
#define PAUSE_MS   100 /* after a failure */

/* An append changes `parity`, so that its row enters or leaves the range of a count. */
struct [[db::table]] local {
	[[db::key]] int64_t id;
	[[db::index]] int64_t parity;
	const char *items;
};

struct [[db::table(replicate = "raft")]] raft
{
	[[db::key]] int64_t id;
	[[db::index]] int64_t parity;
	const char *items;
};

struct [[db::table(replicate = "sharded", key = id)]] sharded
{
	[[db::key]] int64_t id;
	[[db::index]] int64_t parity;
	const char *items;
};

#ifdef NO_QUERIES
#define SELECT(T) CELL_UNIMPLEMENTED
#define READS     QUERY
#else
#define SELECT(T) T##_select(call, first, last, &n, &rows)
#define READS     APPEND

[[db::query("SELECT * FROM local WHERE id BETWEEN $1 AND $2 ORDER BY id")]] int local_select(
	struct cell_call *call, int64_t from, int64_t to, size_t *ret_n,
	struct local **ret_rows);

[[db::query("SELECT * FROM raft WHERE id BETWEEN $1 AND $2 ORDER BY id")]] int raft_select(
	struct cell_call *call, int64_t from, int64_t to, size_t *ret_n,
	struct raft **ret_rows);

[[db::query("SELECT * FROM sharded WHERE id BETWEEN $1 AND $2 ORDER BY id")]] int
sharded_select(struct cell_call *call, int64_t from, int64_t to, size_t *ret_n,
	       struct sharded **ret_rows);
#endif

/* The first READS of these only read. */
enum op { GET, CURSOR, COUNT, QUERY, APPEND, INSERT };
static const char *const op_names[] = {
	"get", "cursor", "count", "query", "append", "insert"
};

struct step {
	enum op op;
	unsigned table, list;
	const char *saw;
};

struct transaction {
	int64_t id, round;
	bool refuses;
	unsigned n_steps;
	struct step steps[STEPS_MAX];
};

struct progress {
	_Atomic int64_t answered, begun;
};

#define TEXT(...) cell_arena_printf(cell_arena(call), __VA_ARGS__)

static int64_t parity_of(int64_t round, const char *items)
{
	unsigned length = 0;

	for (; *items; items++)
		length += *items == ' ';
	return 2 * round + length % 2;
}

static void step_see(struct cell_call *call, struct step *step, int64_t id, const char *items)
{
	step->saw = TEXT("%s%d:%s;", step->saw, (int)(id % LISTS), items);
}

/* Define T_step(), which runs one step on the table T. */
#define DEFINE_STEP(T)                                                                       \
	static int T##_step(struct cell_call *call, const struct transaction *txn,           \
			    struct step *step)                                               \
	{                                                                                    \
		const int64_t first = txn->round * LISTS, last = first + LISTS - 1;          \
		struct T row = { .id = first + step->list, .items = "" }, *rows;             \
		struct T##_cursor cursor;                                                    \
		uint64_t count = 0;                                                          \
		size_t n = 0;                                                                \
		int err;                                                                     \
                                                                                             \
		switch (step->op) {                                                          \
		case CURSOR:                                                                 \
			cursor = T##_each_between(call, first, last);                        \
			while ((rows = T##_next(&cursor)))                                   \
				step_see(call, step, rows->id, rows->items);                 \
			return T##_end(&cursor);                                             \
		case QUERY:                                                                  \
			err = SELECT(T);                                                     \
			for (size_t i = 0; i < n; i++)                                       \
				step_see(call, step, rows[i].id, rows[i].items);             \
			return err;                                                          \
		case COUNT:                                                                  \
			cursor = T##_by_parity(call, 2 * txn->round + 1);                    \
			err = cell_cursor_count(&cursor.cursor, &count);                     \
			step->saw = TEXT("%" PRIu64, count);                                 \
			return err;                                                          \
		case GET:                                                                    \
		case APPEND:                                                                 \
			err = T##_get(call, row.id, &row);                                   \
			if (err && err != CELL_NOT_FOUND)                                    \
				return err;                                                  \
			step->saw = row.items;                                               \
			break;                                                               \
		case INSERT: break;                                                          \
		}                                                                            \
		if (step->op == GET)                                                         \
			return 0;                                                            \
		row.items = TEXT("%s %" PRId64, row.items, txn->id);                         \
		row.parity = parity_of(txn->round, row.items);                               \
		return step->op == INSERT ? T##_insert(call, &row) : T##_put(call, &row);    \
	}

DEFINE_STEP(local)
DEFINE_STEP(raft)
DEFINE_STEP(sharded)

enum { TABLES = 3 };
static const struct {
	const char *name;
	int (*step)(struct cell_call *call, const struct transaction *txn, struct step *step);
} tables[TABLES] = { { "local", local_step },
		     { "raft", raft_step },
		     { "sharded", sharded_step } };

[[db::atomic]] static int transact(struct cell_call *call, struct transaction *txn)
{
	for (struct step *step = txn->steps; step < txn->steps + txn->n_steps; step++) {
		int err;

		step->saw = "";
		err = tables[step->table].step(call, txn, step);
		if (err)
			return err;
	}
	return txn->refuses ? cell_refuse(call, CELL_OUT_OF_RANGE, "as planned") : 0;
}

static int64_t now_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

/* Run TXN and print it. Returns whether it got an answer about the lists. */
static bool record(struct cell_call *call, int node, struct transaction *txn)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const int64_t began_ns = now_ns();
	const int err = transact(cell_within_ms(call, TIMEOUT_MS), txn);
	const bool has_answer =
		!err || err == CELL_OUT_OF_RANGE || err == CELL_ALREADY_EXISTS;

	printf("{\"id\":%" PRId64 ",\"round\":%" PRId64 ",\"node\":%d,\"call\":%" PRId64
	       ",\"return\":%" PRId64 ",\"status\":\"%s\",\"steps\":[",
	       txn->id, txn->round, node, began_ns, now_ns(), cell_status_name(err));
	for (unsigned i = 0; i < txn->n_steps; i++) {
		const struct step *step = &txn->steps[i];

		printf("%s{\"op\":\"%s\",\"table\":\"%s\",\"list\":%u,\"saw\":\"%s\"}",
		       i ? "," : "", op_names[step->op], tables[step->table].name, step->list,
		       has_answer ? step->saw : "");
	}
	puts("]}");
	fflush(stdout);
	if (!has_answer) {
		fprintf(stderr, "%" PRId64 ": %s\n", txn->id, cell_error(call)->text);
		(void)cell_sleep_ms(call, PAUSE_MS);
	}
	cell_rewind(call, mark);
	return has_answer;
}

static unsigned draw(unsigned n)
{
	return (unsigned)random() % n;
}

/* Only a last step inserts, so that ALREADY_EXISTS is about that one. */
static void steps_draw(struct transaction *txn)
{
	const bool writes = draw(3) == 0;

	txn->refuses = draw(5) == 0;
	txn->n_steps = draw(3) == 0 ? 1 : 1 + draw(STEPS_MAX);
	for (struct step *step = txn->steps; step < txn->steps + txn->n_steps; step++) {
		step->table = draw(TABLES);
		step->list = draw(LISTS);
		step->op = writes && draw(4) ? APPEND : draw(READS);
	}
	if (writes && !txn->refuses && draw(6) == 0)
		txn->steps[txn->n_steps - 1].op = INSERT;
}

static void run(struct cell_call *call, struct progress *progress, int node, unsigned seed)
{
	srandom(seed);
	while (access("stop", F_OK) != 0) {
		struct transaction txn = { .id = ++progress->begun,
					   .round = progress->answered / ROUND };

		steps_draw(&txn);
		if (record(call, node, &txn))
			progress->answered++;
	}
}

static void read_all(struct cell_call *call, struct progress *progress, int node)
{
	struct transaction txn = { .n_steps = TABLES };

	for (unsigned i = 0; i < TABLES; i++)
		txn.steps[i] = (struct step){ .op = CURSOR, .table = i };
	while (txn.round <= progress->answered / ROUND) {
		txn.id = ++progress->begun;
		if (record(call, node, &txn))
			txn.round++;
	}
}

int main(int argc, char **argv)
{
	struct progress *progress = mmap(NULL, sizeof *progress, PROT_READ | PROT_WRITE,
					 MAP_SHARED, open("progress", O_RDWR), 0);
	struct cell_call *call = cell_open("lists");
	int err = 0;

	if (progress == MAP_FAILED)
		err = cell_refuse(call, CELL_NOT_FOUND, "cannot map the file 'progress'");
	else if (argc == 4 && strcmp(argv[1], "run") == 0)
		run(call, progress, atoi(argv[2]), (unsigned)atoi(argv[3]));
	else if (argc == 3 && strcmp(argv[1], "read") == 0)
		read_all(call, progress, atoi(argv[2]));
	else
		err = cell_refuse(call, CELL_INVALID_ARGUMENT, "no such verb");
	return cell_exit(call, err);
}
