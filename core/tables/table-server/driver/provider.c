/* Tells the macros about the engine's tables, and remembers those that are only planned. */
#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/external.h>
#include <cell/internal/table/rules.h>

#define PLANS_MAX 512

/* A declaration that was compiled. The list has the newest first. */
struct driver_plan {
	struct driver_plan *next;
	struct schema *schema;
	size_t len;
	uint8_t body[];
};

/* It also drops the oldest plans if there are too many. */
void driver_plans_forget(struct driver *driver, const char *store, const char *name)
{
	struct driver_plan **at = &driver->plans;

	for (size_t n = 1; *at; n++) {
		struct driver_plan *plan = *at;
		const struct table_table *table = plan->schema->told;

		if (store && n < PLANS_MAX &&
		    (strcmp(table->store, store) != 0 || strcmp(table->name, name) != 0)) {
			at = &plan->next;
			continue;
		}
		*at = plan->next;
		schema_free(plan->schema);
		free(plan);
	}
}

static void on_declared(struct cell_macro_work *work, const char *store, const char *name,
			const uint8_t *body, size_t len)
{
	struct driver *driver = cell_macro_self(work);
	struct driver_plan *plan = malloc(sizeof *plan + len);
	struct cell_error err;

	if (!plan || schema_new(&plan->schema, body, len, &err)) {
		free(plan);
		return;
	}
	memcpy(plan->body, body, len);
	plan->len = len;
	driver_plans_forget(driver, store, name);
	/* Queries find an external table as it is. */
	if (table_is_external(plan->schema->told)) {
		schema_free(plan->schema);
		free(plan);
		return;
	}
	plan->next = driver->plans;
	driver->plans = plan;
	driver->n_planned++;
}

int driver_planned(struct cell_call *call, const struct driver *driver, const char *store,
		   const struct driver_record **ret, size_t *ret_n)
{
	struct cell_arena *arena = cell_arena(call);
	struct driver_record *all = NULL;
	size_t n = 0;

	*ret_n = 0;
	for (const struct driver_plan *plan = driver->plans; plan; plan = plan->next) {
		const struct table_table *table = plan->schema->told;
		struct driver_record *it;
		const uint8_t *body;

		if (store && !table->shared && strcmp(table->store, store) != 0)
			continue;
		it = array_push(arena, all, n);
		table = message_clone(arena, &table_table_type, table);
		body = arena_copy(arena, plan->body, plan->len);
		if (!it || !table || !body)
			return no_memory(cell_error_slot(call), "the planned tables");
		*it = (struct driver_record){ .store = table->store,
					      .name = table->name,
					      .version = plan->schema->version,
					      .body = { .at = body, .len = plan->len },
					      .table = table };
	}
	*ret = all;
	*ret_n = n;
	return 0;
}

/* ---- provisioned tables ---- */

int driver_lineage(struct driver_session *s, const char *store, const char *name,
		   struct lineage *ret)
{
	const struct driver_filter filter = { .store = store, .name = name };
	struct driver_record *records;
	size_t n;
	int r = driver_list(s, &filter, &records, &n);

	*ret = (struct lineage){ 0 };
	for (size_t i = 0; !r && i < n; i++)
		r = cell_append(s->call, ret->n, ret->versions, *records[i].table);
	return r;
}

int driver_renamed_from(struct driver_session *s, const char *store, const char *name,
			const char **ret)
{
	const struct driver_filter filter = { .store = store,
					      .word = name,
					      .only_current = true };
	struct driver_record *records;
	size_t n;
	int r = driver_list(s, &filter, &records, &n);

	*ret = NULL;
	for (size_t i = 0; i < n; i++)
		if (strcmp(former_name(records[i].table), name) == 0)
			*ret = records[i].name;
	return r;
}

static int on_live(struct cell_call *call, void *self, const char *store, const char *name,
		   const struct table_table **ret)
{
	DRIVER_SESSION s = { .call = call, .driver = self };
	struct driver_record record = { 0 };
	int r = driver_open(&s);

	if (r)
		return r;
	r = driver_current(&s, store, name, &record);
	*ret = record.table;
	return r == CELL_NOT_FOUND ? 0 : r;
}

static int on_past(struct cell_call *call, void *self, const char *store, const char *name,
		   struct lineage *ret)
{
	DRIVER_SESSION s = { .call = call, .driver = self };
	const char *later;
	int r = driver_open(&s) ?: driver_lineage(&s, store, name, ret);

	if (r || ret->n)
		return r;
	r = driver_renamed_from(&s, store, name, &later);
	if (r || !later)
		return r;
	return driver_lineage(&s, store, later, ret);
}

/* RECORD is NULL for the state of the whole schema. */
static int state_fill(struct driver_session *s, const struct driver_record *record,
		      struct macro_state *ret)
{
	struct cell_arena *arena = cell_arena(s->call);
	uint8_t *digest = cell_arena_alloc(arena, TABLE_DIGEST_SIZE);
	const char *id = record ? table_state_id(arena, record->store, record->name)
				: DRIVER_SCHEMA_STATE;

	if (!digest || !id)
		return no_memory(cell_error_slot(s->call), "the tables");
	*ret = (struct macro_state){ .id = id,
				     .n_digest = TABLE_DIGEST_SIZE,
				     .digest = digest };
	if (!record)
		return s->driver->ops->schema_digest(s, digest);
	return table_state_digest(arena, record->table, digest);
}

static int state_compare(const void *left, const void *right)
{
	const struct macro_state *a = left, *b = right;

	return strcmp(a->id, b->id);
}

static int on_states(struct cell_call *call, void *self, const struct macro_state **ret,
		     size_t *ret_n)
{
	const struct driver_filter filter = { .only_current = true };
	DRIVER_SESSION s = { .call = call, .driver = self };
	struct driver_record *records;
	struct macro_state *states;
	size_t n;
	int r = driver_open(&s) ?: driver_list(&s, &filter, &records, &n);

	if (r)
		return r;
	states = cell_arena_calloc(cell_arena(call), n + 1, sizeof *states);
	if (!states)
		return no_memory(cell_error_slot(call), "the tables");
	for (size_t i = 0; !r && i < n; i++)
		r = state_fill(&s, &records[i], &states[i]);
	if (!r && s.driver->ops->schema_digest)
		r = state_fill(&s, NULL, &states[n++]);
	if (r)
		return r;
	qsort(states, n, sizeof *states, state_compare);
	*ret = states;
	*ret_n = n;
	return 0;
}

static int on_provision(struct cell_macro_work *work, const struct macro_declared *declared,
			bool only_check)
{
	const struct driver_provision p = { .call = cell_macro_call(work) };
	const bool is_first = declared == cell_provision_together(work, &(size_t){ 0 })[0];
	int r = is_first && !only_check ? rules_check_start(work) : 0;

	if (r == 0)
		r = driver_on_provision(work, declared, only_check);
	if (r || only_check)
		return r;
	if (is_first) {
		driver_deployed_mark(work);
		rules_note_start(work);
	}
	if (driver_provision_is_compiling(&p))
		return 0;
	return driver_expiry_start(p.call, cell_macro_self(work), declared);
}

int driver_provide(struct driver *driver)
{
	static const char *namespaces[2];
	static struct cell_macro_provider provider = {
		.namespaces = namespaces,
		.states = on_states,
		.query = table_answer,
		.provision = on_provision,
		.comes_before = table_comes_before,
	};
	const struct rules_engine engine = { .tables = &driver->provider,
					     .macros = &provider,
					     .self = driver,
					     .count = driver_table_count,
					     .drop = driver_table_drop,
					     .list = driver_table_list,
					     .check_mesh = driver_deployed_check_mesh,
					     .mark_get = driver_mark_get,
					     .mark_put = driver_mark_put,
					     .warn = driver_warn };

	namespaces[0] = driver->provider.ns;
	driver->provider.has_external = driver->ops->external != NULL;
	driver->provider.live = on_live;
	driver->provider.past = on_past;
	driver->provider.declared = on_declared;
	provider.macros = table_macros(driver->ops->macros);
	if (!provider.macros)
		return no_memory(cell_error_slot(driver->call), "the macros");
	return rules_serve(driver->call, &engine)
		       ?: cell_provide_macros(driver->call, &provider, driver);
}
