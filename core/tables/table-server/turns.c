#include <cell/internal/table/turns.h>

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/turn.h>
#include <stdlib.h>

/* Each read is looked for in the queue. A larger commit does not wait for turns. */
#define READS_MAX 64

struct turn {
	struct list node;
	uint64_t row, ticket;
	uint64_t until_ms; /* 0: it has not come yet */
};

static uint64_t row_hash(const struct table_table_ref *table, const uint8_t *key, size_t len)
{
	uint64_t hash = fnv64(FNV64_BASIS, table->store, strlen(table->store) + 1);

	return fnv64(fnv64(hash, table->name, strlen(table->name) + 1), key, len);
}

static uint64_t table_hash(const struct table_table_ref *table)
{
	return row_hash(table, (const uint8_t *)"", 1);
}

static uint64_t length_ms(const struct table_turn *in)
{
	if (!turn_is_of_table(in))
		return TURN_MS;
	return turn_wanted_ms(in) < TURN_TABLE_MS ? turn_wanted_ms(in) : TURN_TABLE_MS;
}

static void turn_end(struct turns *turns, struct turn *turn)
{
	list_unlink(&turn->node);
	free(turn);
	turns->n--;
	condition_wake(&turns->changed);
}

/*
 * The first turn for ROW, or with TICKET that one; NULL if there is none. Old turns end here.
 */
static struct turn *turn_find(struct turns *turns, uint64_t row, const uint64_t *ticket)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct turn *turn;

	if (turns->n)
		list_walk(turn, &turns->queue, struct turn, node) {
			if (turn->until_ms && turn->until_ms <= now_ms)
				turn_end(turns, turn);
			else if (turn->row == row && (!ticket || turn->ticket == *ticket))
				return turn;
		}
	return NULL;
}

/* Until HOLDER may be gone. */
static int wait_for(struct turns *turns, struct cell_call *call, const struct turn *holder)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	return condition_wait_ms(&turns->changed, call,
				 !holder->until_ms           ? TURN_MS
				 : holder->until_ms > now_ms ? holder->until_ms - now_ms
							     : 1);
}

static int turn_add(struct turns *turns, struct cell_call *call, uint64_t row,
		    uint64_t ticket)
{
	struct turn *turn;

	if (turns->n == TURNS_MAX)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "%d transactions wait for their turn at a row", TURNS_MAX);
	turn = malloc(sizeof *turn);
	if (!turn)
		return no_memory(cell_error_slot(call), "a turn");
	*turn = (struct turn){ .row = row, .ticket = ticket };
	if (turns->n++ == 0)
		list_init(&turns->queue);
	list_append(&turns->queue, &turn->node);
	return 0;
}

int turns_take(struct turns *turns, struct cell_call *call, const struct table_turn *in)
{
	uint64_t row = turn_is_of_table(in) ? table_hash(in->table)
					    : row_hash(in->table, in->key, in->n_key);
	int r = turn_find(turns, row, &in->ticket) ? 0
						   : turn_add(turns, call, row, in->ticket);
	struct turn *first;

	/* Its caller may give it up meanwhile. */
	while (r == 0 && turn_find(turns, row, &in->ticket) &&
	       (first = turn_find(turns, row, NULL))) {
		if (first->ticket == in->ticket) {
			first->until_ms = clock_ms(CLOCK_MONOTONIC) + length_ms(in);
			return 0;
		}
		r = wait_for(turns, call, first);
	}
	if (r < 0)
		turns_leave(turns, in->ticket);
	return r;
}

void turns_leave(struct turns *turns, uint64_t ticket)
{
	struct turn *turn;

	if (turns->n)
		list_walk(turn, &turns->queue, struct turn, node)
			if (turn->ticket == ticket)
				turn_end(turns, turn);
}

void turns_deinit(struct turns *turns)
{
	while (turns->n)
		turn_end(turns, list_first(&turns->queue, struct turn, node));
}

/* ---- commits ---- */

static uint64_t ticket_of(const struct table_commit_request *commit)
{
	return commit->n_id < 8 ? 0 : cell_load_u64(commit->id + commit->n_id - 8);
}

/*
 * The turn of another at a row that COMMIT has read. Who has a turn itself waits for nobody.
 */
static const struct turn *obstacle(struct turns *turns,
				   const struct table_commit_request *commit)
{
	const struct turn *found = NULL;
	uint64_t found_row = 0;

	for (size_t i = 0; i < commit->n_reads; i++) {
		const struct table_row_read *read = &commit->reads[i];
		uint64_t row;

		if (read->table >= commit->n_tables)
			return NULL;
		row = row_hash(&commit->tables[read->table], read->key, read->n_key);
		found = turn_find(turns, row, NULL);
		if (found && found->ticket == ticket_of(commit))
			return NULL;
		if (found)
			found_row = row;
	}
	return found_row ? turn_find(turns, found_row, NULL) : NULL;
}

/* The present turn at a table that COMMIT writes. It may be COMMIT's own. */
static const struct turn *table_turn_find(struct turns *turns,
					  const struct table_commit_request *commit)
{
	const struct turn *found = NULL;

	for (size_t i = 0; !found && i < commit->n_writes; i++) {
		const uint32_t table = commit->writes[i].table;

		if (table < commit->n_tables &&
		    (i == 0 || table != commit->writes[i - 1].table))
			found = turn_find(turns, table_hash(&commit->tables[table]), NULL);
	}
	return found;
}

int turns_before_commit(struct turns *turns, struct cell_call *call,
			const struct table_commit_request *commit)
{
	const struct turn *holder;
	uint64_t row, ticket;
	int r = 0;

	if (!turns->n || !commit->n_writes)
		return 0;
	holder = table_turn_find(turns, commit);
	if (!holder && commit->n_reads <= READS_MAX)
		holder = obstacle(turns, commit);
	if (!holder || holder->ticket == ticket_of(commit))
		return 0;
	/* Not for those behind it: if it changes the row, COMMIT has lost, and had better
	 * know. */
	row = holder->row;
	ticket = holder->ticket;
	while (r == 0 && (holder = turn_find(turns, row, &ticket)))
		r = wait_for(turns, call, holder);
	return r;
}

void turns_after_commit(struct turns *turns, const struct table_commit_request *commit,
			int status)
{
	struct turn *turn;

	if (!turns->n)
		return;
	if (status != CELL_ABORTED) {
		turns_leave(turns, ticket_of(commit));
		return;
	}
	list_walk(turn, &turns->queue, struct turn, node)
		if (turn->ticket == ticket_of(commit) && turn->until_ms)
			turn->until_ms = clock_ms(CLOCK_MONOTONIC) + TURN_MS;
}
