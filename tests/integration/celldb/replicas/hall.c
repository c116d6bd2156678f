/*
 * Queries on a table of each mode, in transactions and outside.
 *
 *	hall MODE own         a transaction's queries give what they give after its commit
 *	hall MODE races       print how transactions end whose queries meet another writer
 *	hall MODE book ROOM   take a seat, unless the room has three
 *	hall MODE count ROOM  print the seats of a room
 *	hall coat count OWNER print the coats of an owner
 *	hall forms            print what queries see of serials, defaults and references
 *	hall early            end a query's cursor early, in a transaction
 *	hall fill             put rows into all modes; `hall mixed` joins them
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MUST(what)                                                                           \
	do {                                                                                 \
		int failure = (what);                                                        \
		if (failure)                                                                 \
			return failure;                                                      \
	} while (0)

struct line {
	const char *text;
};

struct mode {
	const char *name;
	int (*put)(struct cell_call *call, int64_t room, int64_t id, int price);
	int (*delete)(struct cell_call *call, int64_t room, int64_t id);
	int (*like)(struct cell_call *call, int64_t room, int64_t id, int64_t by);
	int (*count)(struct cell_call *call, int64_t room, int64_t *ret);
	int (*first)(struct cell_call *call, int64_t room, int64_t *ret);
	int (*lowest)(struct cell_call *call, int64_t *ret);
	int (*has)(struct cell_call *call, int64_t room, int64_t id, int64_t *ret);
	int (*ids)(struct cell_call *call, int64_t room, int64_t *ret);
	int (*probe)(struct cell_call *call, int64_t n, int64_t *ret);
	int (*report)(struct cell_call *call, int64_t n, size_t *ret_n, struct line **ret);
};

/* hall_source puts hall_mode.in here, once for each mode. */

/* ---- a transaction's own writes ---- */

static int write_any(struct cell_call *call, const struct mode *mode)
{
	int64_t room = rand() % 4, id = rand() % 5, n;

	MUST(mode->has(call, room, id, &n));
	if (n && rand() % 2)
		return rand() % 2 ? mode->delete (call, room, id)
				  : mode->like(call, room, id, 2);
	return mode->put(call, room, id, rand() % 6);
}

static int own(struct cell_call *call, const struct mode *mode)
{
	for (int round = 0; round < 12; round++) {
		struct line *inside, *after;
		size_t n_inside, n_after;

		MUST(cell_txn_begin(call));
		for (int i = 0; i < 8; i++)
			MUST(write_any(call, mode));
		MUST(mode->report(call, round % 4, &n_inside, &inside));
		MUST(cell_txn_end(call, 0));
		MUST(mode->report(call, round % 4, &n_after, &after));
		for (size_t i = 0; i < n_after; i++)
			if (n_inside != n_after || strcmp(inside[i].text, after[i].text) != 0)
				return cell_refuse(call, CELL_INTERNAL, "round %d, line %zu",
						   round, i);
	}
	return 0;
}

/* ---- other writers ---- */

/* CALL has read in a transaction. OTHER puts a row. Print how a write of CALL ends. */
static int race(struct cell_call *call, struct cell_call *other, const struct mode *mode,
		const char *name, int64_t room, int64_t id)
{
	int err;

	MUST(mode->put(other, room, id, 1));
	err = cell_txn_end(call, mode->put(call, 9, 9, 1));
	printf("%s %s\n", name, err == CELL_ABORTED ? "conflicts" : "commits");
	return err == CELL_ABORTED ? cell_txn_begin(call) : err ?: cell_txn_begin(call);
}

static int races(struct cell_call *call, const struct mode *mode)
{
	struct cell_call *other = cell_open("hall");
	int64_t n;

	MUST(cell_txn_begin(call));
	MUST(mode->count(call, 50, &n) ?: race(call, other, mode, "phantom", 50, 5));
	MUST(mode->count(call, 50, &n) ?: race(call, other, mode, "update", 50, 5));
	MUST(mode->count(call, 50, &n) ?: race(call, other, mode, "other-room", 51, 5));
	MUST(mode->first(call, 50, &n) ?: race(call, other, mode, "behind-limit", 50, 6));
	MUST(mode->first(call, 50, &n) ?: race(call, other, mode, "before-limit", 50, 4));
	MUST(mode->lowest(call, &n) ?: race(call, other, mode, "behind-rooms", 52, 1));
	MUST(mode->lowest(call, &n) ?: race(call, other, mode, "before-rooms", 50, 3));
	MUST(mode->has(call, 50, 7, &n) ?: race(call, other, mode, "absent-key", 50, 7));
	MUST(mode->has(call, 50, 7, &n) ?: race(call, other, mode, "other-key", 50, 8));
	MUST(mode->ids(call, 50, &n) != CELL_FAILED_PRECONDITION);
	MUST(race(call, other, mode, "several-rows", 50, 1));
	MUST(mode->probe(call, 20, &n) ?: race(call, other, mode, "few-ranges", 60, 1));
	MUST(mode->probe(call, 260, &n) ?: race(call, other, mode, "many-ranges", 1260, 1));
	return cell_exit(other, 0) ?: cell_txn_end(call, 0);
}

[[db::atomic]] static int book(struct cell_call *call, const struct mode *mode, int64_t room)
{
	int64_t n;

	MUST(mode->count(call, room, &n));
	MUST(cell_sleep_ms(call, 20));
	return n < 3 ? mode->put(call, room, getpid(), 1) : 0;
}

/* ---- what a commit adds to a row ---- */

struct [[db::table(replicate = "raft")]] show
{
	[[db::key, db::serial]] int64_t id;
	[[db::default(7)]] int32_t price;
	[[db::computed(price * 2), db::index]] int64_t twice;
	[[db::encrypted]] const char *code;
};

struct [[db::table(replicate = "raft")]] ticket
{
	[[db::key, db::serial]] int64_t id;
	[[db::ref("show")]] int64_t show;
};

[[db::query("SELECT id || ' ' || price || code AS text FROM show WHERE twice = 14")]] int
shows(struct cell_call *call, size_t *ret_n, struct line **ret_rows);
[[db::query("SELECT count(*) FROM ticket WHERE show = $1")]] int tickets(
	struct cell_call *call, int64_t show, int64_t *ret_n);

static int forms(struct cell_call *call)
{
	struct cell_call *other = cell_open("hall");
	struct show old = { .code = "old" }, new = { .code = "new" };
	struct line *lines;
	int64_t n;
	size_t n_lines;

	MUST(show_insert(call, &old));
	MUST(cell_txn_begin(call));
	MUST(show_insert(call, &new));
	MUST(shows(call, &n_lines, &lines));
	for (size_t i = 0; i < n_lines; i++)
		puts(lines[i].text);
	MUST(cell_txn_end(call, 0));
	for (int i = 0; i < 2; i++) {
		MUST(cell_txn_begin(call));
		MUST(ticket_insert(call, &(struct ticket){ .show = old.id }));
		MUST(tickets(call, old.id, &n));
		MUST(ticket_insert(other, &(struct ticket){ .show = i ? old.id : new.id }));
		printf("%" PRId64 " %s\n", n, cell_status_name(cell_txn_end(call, 0)));
	}
	return cell_exit(other, 0);
}

/* ---- across modes ---- */

/* The shard key does not lead its key. */
struct [[db::table(replicate = "sharded", key = owner)]] coat
{
	[[db::key]] int64_t id;
	[[db::key]] int64_t owner;
};

[[db::query(
	"SELECT count(*) || ' ' || sum(s.id) || ' ' || "
	"(SELECT count(*) FROM ticket WHERE show = 1) AS text FROM local l "
	"CROSS JOIN raft r ON r.room = l.room CROSS JOIN gossip g ON g.room = r.room "
	"CROSS JOIN sharded s ON s.room = g.room WHERE l.room >= 100 AND l.room < 200")]] int
mixed(struct cell_call *call, struct line *ret_row);
[[db::query("SELECT count(*) FROM coat WHERE owner = $1", full_scan = true)]] int coats(
	struct cell_call *call, int64_t owner, int64_t *ret_n);

/* Room 100 has more rows than a scan sends ahead. */
[[db::atomic]] static int fill(struct cell_call *call)
{
	for (int room = 100; room < 104; room++) {
		MUST(local_set(call, room, 1, 1) ?: raft_set(call, room, 1, 1));
		MUST(coat_put(call, &(struct coat){ 1, room }));
		for (int id = 1; id <= (room == 100 ? 2000 : 1); id++)
			MUST(sharded_set(call, room, id, 1));
	}
	return 0;
}

[[db::query(
	"SELECT format('%300d', id) AS text FROM sharded WHERE room = 100")]] struct line *
seats(struct cell_call *call, struct cell_rows *rows);

/* A cursor of several items ends at its first row. Its reads count all the same. */
static int early(struct cell_call *call)
{
	struct cell_call *other = cell_open("hall");

	for (int room = 99; room <= 100; room++) {
		struct cell_rows rows = { 0 };

		MUST(cell_txn_begin(call));
		MUST(!seats(call, &rows) || cell_rows_end(&rows));
		MUST(sharded_set(other, room, 1, 2));
		MUST(cell_txn_end(call, sharded_set(call, 9, 9, 1)) !=
		     (room == 100 ? CELL_ABORTED : 0));
	}
	return cell_exit(other, 0);
}

static int run(struct cell_call *call, const char *first, const char *verb, int64_t number)
{
	const struct mode *modes[] = { &local_mode, &raft_mode, &gossip_mode, &sharded_mode };
	const struct mode *mode = NULL;
	struct line line;
	int64_t n;

	for (size_t i = 0; i < 4; i++)
		mode = strcmp(modes[i]->name, first) == 0 ? modes[i] : mode;
	if (strcmp(first, "forms") == 0)
		return forms(call);
	if (strcmp(first, "early") == 0)
		return early(call);
	if (strcmp(first, "fill") == 0)
		return fill(call) ?: gossip_set(call, 100, 1, 1) ?: gossip_set(call, 101, 1, 1);
	if (strcmp(first, "mixed") == 0)
		return mixed(call, &line) ?: puts(line.text) < 0;
	if (strcmp(verb, "own") == 0)
		return own(call, mode);
	if (strcmp(verb, "races") == 0)
		return races(call, mode);
	if (strcmp(verb, "book") == 0)
		return book(call, mode, number);
	MUST(mode ? mode->count(call, number, &n) : coats(call, number, &n));
	printf("%" PRId64 "\n", n);
	return 0;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("hall");

	return cell_exit(call, run(call, argv[1], argc > 2 ? argv[2] : "",
				   argc > 3 ? atoll(argv[3]) : 0));
}
