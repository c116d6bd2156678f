/*
 * A new table exists only after the compiler has succeeded, and the declarations of a file
 * are expanded at the same time. But all of them are planned before that. So a query finds a
 * new table among the last plans.
 */
#include "answer.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>
#include <reader.cell.h>

#define PLANS_MAX 1024

/* In one block of memory. */
struct plan {
	const char *key; /* "table PROGRAM/NAME" */
	size_t len;
	uint8_t facts[];
};

static struct plan *plans[PLANS_MAX];
static size_t n_made;

static struct plan **plan_find(const char *key)
{
	for (size_t i = 0; i < PLANS_MAX && plans[i]; i++)
		if (strcmp(plans[i]->key, key) == 0)
			return &plans[i];
	return NULL;
}

static int plan_keep(const char *key, struct cell_bytes facts)
{
	struct plan *plan = malloc(sizeof *plan + facts.len + strlen(key) + 1), **place;

	if (!plan)
		return -ENOMEM;
	plan->len = facts.len;
	memcpy(plan->facts, facts.at, facts.len);
	plan->key = memcpy(plan->facts + facts.len, key, strlen(key) + 1);
	place = plan_find(key) ?: &plans[n_made++ % PLANS_MAX];
	free(*place);
	*place = plan;
	return 0;
}

int answer_remember(const struct read *read)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(read->work));
	struct table_column *columns = read_take(read, read->n_columns, sizeof *columns);
	const char *key =
		table_state_id(arena, cell_macro_request(read->work)->program, read->name);
	uint32_t numbers[READ_KEY_COLUMNS_MAX];
	struct table_table table = {
		.store = read->store,
		.name = read->name,
		.shared = read->is_shared,
		.columns = columns,
		.n_columns = read->n_columns,
		.key = &(struct table_index){ .columns = numbers,
					      .n_columns = read->keys[0].n },
	};
	struct cell_bytes facts;

	if (!columns || !key)
		return -ENOMEM;
	for (size_t i = 0; i < read->n_columns; i++) {
		columns[i] = read->columns[i].column;
		columns[i].number = (uint32_t)i + 1;
	}
	for (size_t i = 0; i < read->keys[0].n; i++)
		numbers[i] = read->keys[0].columns[i] + 1u;
	if (read->mode != TABLE_LOCAL &&
	    !table_mode_set(&table, read->mode, (uint32_t)read->shard_column + 1,
			    read->regions, arena))
		return -ENOMEM;
	for (size_t i = 0; i < read->n_columns; i++)
		if (read->home == &read->columns[i].column &&
		    !table_home_set(&table, columns[i].number, arena))
			return -ENOMEM;
	facts = message_encode(arena, &reader_facts_type,
			       &(struct reader_facts){ .cell = read->provider->cell,
						       .table = &table });
	return facts.at ? plan_keep(key, facts) : -ENOMEM;
}

int answer_give(const struct read *read, const struct declared *declared)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(read->work));
	struct cell_bytes facts = { 0 };
	struct table_table table;

	if (table_table_type.decode(&table, declared->body, declared->len, 0, arena, NULL) ==
	    0)
		facts = message_encode(arena, &reader_facts_type,
				       &(struct reader_facts){ .cell = read->provider->cell,
							       .table = &table,
							       .prefix = read->noun,
							       .version =
								       declared->version });
	return facts.at ? cell_macro_fact(read->work, ANSWER_FACT, facts.at, facts.len)
			: -ENOMEM;
}

/* The table of PATH, "STORE/NAME", in any mode; NULL if there is none. */
static int live_find(struct cell_call *call, void *self, const char *path,
		     const struct table_table **ret)
{
	const struct table_provider *provider = self;
	const char *name, *store = rename_split(path, cell_arena(call), &name);
	int r = store ? provider->live(call, self, store, name, ret) : -ENOMEM;

	for (int mode = 0; r == 0 && !*ret && provider->replicated && mode < TABLE_MODES;
	     mode++) {
		struct lineage lineage = { 0 };

		/* A mode that cannot answer, such as one without a majority, has no say. */
		if (provider->replicated(call, self, mode, store, name, &lineage) >= 0 &&
		    lineage.n && strcmp(lineage.versions->name, name) == 0)
			*ret = lineage.versions;
	}
	return r;
}

int table_answer(struct cell_call *call, void *self, const struct macro_query *query,
		 struct macro_query_result *ret_result)
{
	const struct table_provider *provider = self;
	const char *path = text_after(query->key, "table ");
	struct plan **plan = plan_find(query->key);
	const struct table_table *live = NULL;
	struct cell_bytes facts;
	int r = !plan && path && strchr(path, '/') ? live_find(call, self, path, &live) : 0;

	ret_result->outcome = MACRO_QUERY_RESULT_OUTCOME_UNKNOWN;
	if (r < 0 || (!plan && !live))
		return r;
	if (plan)
		facts = (struct cell_bytes){ .at = arena_copy(cell_arena(call),
							      (*plan)->facts, (*plan)->len),
					     .len = (*plan)->len };
	else
		facts = message_encode(cell_arena(call), &reader_facts_type,
				       &(struct reader_facts){ .cell = provider->cell,
							       .table = live });
	if (!facts.at)
		return no_memory(cell_error_slot(call), "the answer");
	*ret_result = (struct macro_query_result){ .value = facts.at, .n_value = facts.len };
	return 0;
}
