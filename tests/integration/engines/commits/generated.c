/* generated SEED N: run N random transactions. The model judges their errors and rows. */
#include "model.h"

#include <stdio.h>
#include <stdlib.h>

#define WRITES_MAX 10
#define LAST_ID    99

struct [[db::table]] list {
	[[db::key]] int64_t id;
	[[db::unique, db::check(place >= 1 && place <= 6)]] int32_t place;
	bool has_code;
	[[db::unique]] const char *code;
};
struct [[db::table, db::unique(list, rank)]] card {
	[[db::key]] int64_t id;
	[[db::ref("list", on_delete = cascade)]] int64_t list;
	const char *rank;
	bool has_label;
	[[db::ref("list.code", on_delete = set_null)]] const char *label;
	bool has_above;
	[[db::ref("card", on_delete = cascade)]] int64_t above;
};
struct [[db::table]] pin {
	[[db::key]] int64_t id;
	[[db::ref("card")]] int64_t card;
	bool has_list;
	[[db::ref("list", on_delete = cascade)]] int64_t list;
	bool has_next;
	[[db::ref("pin")]] int64_t next;
};

#ifndef NO_SQL
[[db::query("SELECT (SELECT count(*) FROM list) * 100 + (SELECT count(*) FROM pin) * 10 + "
	    "count(*) FROM card",
	    atomic = true, full_scan = true)]]
int sizes(struct cell_call *call, int64_t *ret);
#endif

struct plan {
	struct write writes[WRITES_MAX];
	int n;
	int query_at; /* behind so many writes, or 0 */
	int64_t sizes;
	int result;
	bool breaks_rule; /* at the end, and not in a write */
	struct state after;
	struct history history;
};

/* ---- between the model and the tables ---- */

static const char *const words[] = { "", "a", "b", "c", "d" };

static int number_of(bool has, const char *word)
{
	return has ? *word - 'a' + 1 : 0;
}

#define WRITE(table, ...)                                                                    \
	do {                                                                                 \
		struct table row = { __VA_ARGS__ };                                          \
                                                                                             \
		switch (write->kind) {                                                       \
		case PUT: return table##_put(call, &row);                                    \
		case INSERT: return table##_insert(call, &row);                              \
		case UPDATE: return table##_update(call, &row);                              \
		default: return table##_delete(call, row.id);                                \
		}                                                                            \
	} while (0)

static int write_run(struct cell_call *call, const struct write *write)
{
	const int *v = write->row.at;

	if (write->table == LIST)
		WRITE(list, v[0], v[1], v[2], words[v[2]]);
	if (write->table == CARD)
		WRITE(card, v[0], v[1], words[v[2]], v[3], words[v[3]], v[4], v[4]);
	WRITE(pin, v[0], v[1], v[2], v[2], v[3], v[3]);
}

static struct row list_row(const struct list *it)
{
	return it ? (struct row){ { it->id, it->place, number_of(it->has_code, it->code) } }
		  : (struct row){ 0 };
}

static int state_read(struct cell_call *call, struct state *state)
{
	struct list_cursor lists = list_each(call);
	struct card_cursor cards = card_each(call);
	struct pin_cursor pins = pin_each(call);

	*state = (struct state){ 0 };
	/* An id that no write has had lands at 0. */
	for (struct list *it; (it = list_next(&lists));)
		state->rows[LIST][it->id <= IDS ? it->id : 0] = list_row(it);
	for (struct card *it; (it = card_next(&cards));)
		state->rows[CARD][it->id <= IDS ? it->id : 0] =
			(struct row){ { it->id, it->list, number_of(true, it->rank),
					number_of(it->has_label, it->label), it->above } };
	for (struct pin *it; (it = pin_next(&pins));)
		state->rows[PIN][it->id <= IDS ? it->id : 0] =
			(struct row){ { it->id, it->card, it->list, it->next } };
	return list_end(&lists) ?: card_end(&cards) ?: pin_end(&pins);
}

[[db::atomic]] static int plan_run(struct cell_call *call, const struct plan *plan)
{
	int r = 0;

	for (int i = 0; !r && i < plan->n; i++) {
		r = write_run(call, &plan->writes[i]);
#ifndef NO_SQL
		int64_t seen = plan->sizes;

		if (!r && i + 1 == plan->query_at)
			r = sizes(call, &seen);
		if (seen != plan->sizes)
			return cell_refuse(call, CELL_INTERNAL, "the query gave %d, not %d",
					   (int)seen, (int)plan->sizes);
#endif
	}
	return r;
}

/* ---- the generator ---- */

static int pick(int n)
{
	return 1 + (int)(random() % n);
}

static struct row row_make(enum table table, int id)
{
	struct row row = { { id, pick(table == LIST ? 5 : IDS) } };

	if (table == LIST && pick(40) == 1)
		row.at[1] = 7;
	row.at[2] = table == CARD ? pick(2) : pick(IDS + 1) - 1;
	if (table != LIST && pick(2) == 1)
		row.at[3] = pick(IDS);
	if (table == CARD && pick(3) == 1)
		row.at[4] = pick(IDS);
	return row;
}

/*
 * One write, or two that exchange a value, replace a row, or add a child and delete its
 * grandparent. Returns their number.
 */
static int writes_make(const struct state *state, struct write ret[static 2])
{
	const enum table table = (enum table)(pick(TABLES) - 1);
	const struct row one = state->rows[table][pick(IDS)],
			 other = state->rows[table][pick(IDS)];
	const int shape = pick(6), column = pick(2);

	ret[0] =
		(struct write){ (enum kind)(pick(4) - 1), table, row_make(table, pick(IDS)) };
	if (shape == 1 && one.at[0] && other.at[0]) {
		ret[0] = (struct write){ PUT, table, one };
		ret[1] = (struct write){ UPDATE, table, other };
		ret[0].row.at[column] = other.at[column];
		ret[1].row.at[column] = one.at[column];
		return 2;
	}
	if (shape == 2 && one.at[0]) {
		ret[0] = (struct write){ DELETE, table, one };
		ret[1] = (struct write){ INSERT, table, one };
		if (pick(2) == 1)
			ret[1].row.at[0] = pick(IDS);
		return 2;
	}
	if (shape == 3 && table == CARD && one.at[0]) {
		ret[0].kind = PUT;
		ret[0].row.at[4] = one.at[0];
		ret[1] = (struct write){ DELETE, LIST, { { one.at[1] } } };
		return 2;
	}
	return 1;
}

static bool is_written(const struct plan *plan, const struct write *write)
{
	for (int i = 0; i < plan->n; i++)
		if (plan->writes[i].table == write->table &&
		    plan->writes[i].row.at[0] == write->row.at[0])
			return true;
	return false;
}

static int64_t sizes_of(const struct state *state)
{
	int64_t sum = 0;

	for (int id = 1; id <= IDS; id++)
		sum += 100 * !!state->rows[LIST][id].at[0] +
		       10 * !!state->rows[PIN][id].at[0] + !!state->rows[CARD][id].at[0];
	return sum;
}

/* The library itself refuses a write that contradicts an earlier one. We leave those out. */
static void write_add(struct plan *plan, const struct write *write)
{
	struct state state = plan->after;
	struct history history = plan->history;
	const int r = model_write(&state, &history, write);

	if (is_written(plan, write) && (r || plan->result))
		return;
	plan->writes[plan->n++] = *write;
	plan->after = state;
	plan->history = history;
	if (!plan->result)
		plan->result = r;
	if (!plan->result && !has_duplicate(&state) && pick(12) == 1) {
		plan->query_at = plan->n;
		plan->sizes = sizes_of(&state);
	}
}

static void plan_make(const struct state *before, struct plan *plan)
{
	*plan = (struct plan){ .after = *before };
	for (int left = pick(WRITES_MAX / 2); left; left--) {
		struct write writes[2];
		const int n = writes_make(&plan->after, writes);

		for (int i = 0; i < n; i++)
			write_add(plan, &writes[i]);
	}
	if (plan->result)
		return;
	plan->result = model_end(before, &plan->after, &plan->history);
	plan->breaks_rule = plan->result;
}

/* ---- the judge ---- */

static bool names_broken_rule(struct cell_call *call, const struct state *state)
{
	EACH(it, uniques)
	if (cell_error_violates(call, table_names[it->table], it->columns))
		return breaks_unique(state, it);
	EACH(it, references)
	if (cell_error_violates(call, table_names[it->child], it->name))
		return breaks_reference(state, it);
	return false;
}

static void row_print(const char *word, enum table table, const struct row *row)
{
	printf("  %s %s", word, table_names[table]);
	for (int i = 0; i < COLUMNS; i++)
		printf(" %d", row->at[i]);
	printf("\n");
}

static void state_print(const char *word, const struct state *state)
{
	for (enum table table = 0; table < TABLES; table++)
		for (int id = 0; id <= IDS; id++)
			if (state->rows[table][id].at[0])
				row_print(word, table, &state->rows[table][id]);
}

static bool plan_passes(struct cell_call *call, const struct plan *plan, struct state *state)
{
	static const char *const kinds[] = { "put", "insert", "update", "delete" };
	const struct state *wanted = plan->result ? state : &plan->after;
	const int r = plan_run(call, plan);
	const struct cell_error error = *cell_error(call);
	const bool is_named = !plan->breaks_rule || names_broken_rule(call, &plan->after);
	struct state found;

	if (state_read(call, &found) == 0 && r == plan->result && is_named &&
	    memcmp(&found, wanted, sizeof found) == 0) {
		*state = found;
		return true;
	}
	printf("got %d, wanted %d, rule named %d, query at %d: %s\n", r, plan->result,
	       is_named, plan->query_at, r ? error.text : "");
	state_print("before", state);
	for (int i = 0; i < plan->n; i++)
		row_print(kinds[plan->writes[i].kind], plan->writes[i].table,
			  &plan->writes[i].row);
	state_print("wanted", wanted);
	state_print("found", &found);
	return false;
}

/* A watch sees each row once for a commit, and no value that was only held for a moment. */
static bool watch_passes(struct cell_call *call, struct list_change_cursor *changes,
			 const struct state *state)
{
	struct row rows[IDS + 1] = { 0 };
	const struct list_change *it;
	bool is_right = list_put(call, &(struct list){ .id = LAST_ID, .place = 6 }) == 0;

	while (is_right && (it = list_change_next(changes))) {
		const struct row before = list_row(it->before), after = list_row(it->row);
		const int id = before.at[0] ?: after.at[0];

		if (id == LAST_ID)
			break;
		is_right = id >= 1 && id <= IDS &&
			   memcmp(&rows[id], &before, sizeof before) == 0 &&
			   after.at[1] <= 5 && after.at[2] >= 0;
		if (is_right)
			rows[id] = after;
	}
	return list_change_end(changes) == 0 && is_right &&
	       memcmp(rows, state->rows[LIST], sizeof rows) == 0;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("generated");
	struct state state = { 0 };
	struct list_change_cursor changes = list_watch(call, UINT64_MAX);
	int n_refused = 0, n;

	if (argc != 3)
		return 2;
	srandom((unsigned)atoi(argv[1]));
	n = atoi(argv[2]);
	for (int i = 0; i < n; i++) {
		const struct cell_arena_mark mark = cell_mark(call);
		const bool may_fail = pick(3) == 1;
		struct plan plan;

		do
			plan_make(&state, &plan);
		while (plan.result && (!may_fail || (!plan.breaks_rule && pick(4) > 1)));
		if (!plan_passes(call, &plan, &state)) {
			printf("that was transaction %d\n", i);
			return 1;
		}
		n_refused += plan.result != 0;
		cell_rewind(call, mark);
	}
	if (!watch_passes(call, &changes, &state)) {
		printf("the watch differs: %s\n", cell_error(call)->text);
		return 1;
	}
	printf("%d transactions, %d refused\n", n, n_refused);
	return 0;
}
