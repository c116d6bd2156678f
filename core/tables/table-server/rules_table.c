/* Reads and changes the engine's tables, for the other files rules_*.c. */
#include "rules_inside.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <sodium.h>
#include <string.h>

const enum table_mode rules_modes[TABLE_MODES] = { TABLE_LOCAL, TABLE_GOSSIP, TABLE_RAFT,
						   TABLE_SHARDED };

size_t rules_n_modes(void)
{
	return rules_engine.tables->replicated ? TABLE_MODES : 1;
}

bool rules_is_of_all_nodes(enum table_mode mode)
{
	return mode == TABLE_RAFT || mode == TABLE_SHARDED || rules_engine_has_server();
}

/* A user's cell has the same store as the shipped cell of its name. */
bool rules_may_declare(const char *program, const struct table_table *table)
{
	return table->shared ||
	       (strcmp(table->store, program) == 0 &&
		!facts_have(facts_shipped(program), "cell", "tables", table->name));
}

int rules_item_split(struct cell_call *call, const char *item, const char **ret_store,
		     const char **ret_name)
{
	const char *path = text_after(item, "table ");

	if (!path || *path == '/' || !strchr(path, '/'))
		return cell_refuse(call, CELL_NOT_FOUND, "'%s' is no table", item);
	*ret_store = rename_split(path, cell_arena(call), ret_name);
	return *ret_store ? 0 : no_memory(cell_error_slot(call), "a name");
}

/* ---- reading ---- */

uint64_t rules_version_of(struct cell_bytes body)
{
	uint8_t digest[crypto_generichash_BYTES];

	(void)crypto_generichash(digest, sizeof digest, body.at, body.len, NULL, 0);
	return cell_load_u64(digest);
}

int rules_past_decode(struct cell_call *call, struct cell_bytes body, struct past *ret)
{
	struct table_table *table = cell_arena_alloc(cell_arena(call), sizeof *table);

	if (!table)
		return no_memory(cell_error_slot(call), "a table");
	*ret = (struct past){ .table = table,
			      .body = body,
			      .version = rules_version_of(body) };
	return message_decode(cell_arena(call), &table_table_type, body, table,
			      cell_error_slot(call));
}

int rules_history_read(struct cell_call *call, enum table_mode mode, const char *store,
		       const char *name, struct history *ret)
{
	const struct table_provider *tables = rules_engine.tables;
	struct lineage lineage;
	int r;

	*ret = (struct history){ 0 };
	if (tables->replicated)
		r = tables->replicated(call, rules_engine.self, mode, store, name, &lineage);
	else
		r = tables->past(call, rules_engine.self, store, name, &lineage);
	for (size_t i = 0; r == 0 && i < lineage.n; i++) {
		struct past past = { .table = &lineage.versions[i] };

		past.body = message_encode(cell_arena(call), &table_table_type, past.table);
		if (!past.body.at)
			return no_memory(cell_error_slot(call), "table %s", name);
		past.version = rules_version_of(past.body);
		r = cell_append(call, ret->n, ret->at, past);
	}
	return r;
}

int rules_table_read(struct cell_call *call, enum table_mode mode, const char *store,
		     const char *name, struct history *ret)
{
	int r = rules_history_read(call, mode, store, name, ret);

	if (r < 0 || (ret->n && strcmp(ret->at->table->name, name) != 0))
		ret->n = 0;
	return r;
}

const struct past *rules_history_find(const struct history *history, uint64_t version)
{
	for (size_t i = 0; i < history->n; i++)
		if (history->at[i].version == version)
			return &history->at[i];
	return NULL;
}

int rules_store_read(struct cell_call *call, enum table_mode mode, const char *store,
		     struct tables_of *ret)
{
	const char *const *names = NULL;
	size_t n = 0;
	int r = rules_engine.list(call, rules_engine.self, mode, store, &names, &n);

	*ret = (struct tables_of){ 0 };
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct history found;

		r = rules_table_read(call, mode, store, names[i], &found);
		if (found.n && !found.at->table->shared &&
		    rules_may_declare(store, found.at->table))
			r = cell_append(call, ret->n, ret->at, found);
	}
	return r;
}

/* ---- changing ---- */

int rules_declared_add(struct cell_call *call, const struct table_table *table,
		       struct macro_provision_request *request)
{
	struct cell_arena *arena = cell_arena(call);
	const struct cell_bytes body = message_encode(arena, &table_table_type, table);
	uint8_t *digest = cell_arena_alloc(arena, crypto_generichash_BYTES);
	const struct macro_declared declared = { .attribute = RULES_NOT_A_START,
						 .ns = rules_engine.tables->ns,
						 .name = cell_arena_strdup(arena,
									   table->name),
						 .digest = digest,
						 .n_digest = crypto_generichash_BYTES,
						 .body = body.at,
						 .n_body = body.len };

	if (!body.at || !digest || !declared.name)
		return no_memory(cell_error_slot(call), "table %s", table->name);
	(void)crypto_generichash(digest, declared.n_digest, body.at, body.len, NULL, 0);
	return cell_append(call, request->n_declared, request->declared, declared);
}

int rules_migrate(struct cell_call *call, const struct macro_provision_request *request)
{
	struct macro_provisioned done;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	int r = cell_macro_provision(call, rules_engine.macros, rules_engine.self, request,
				     &done);

	if (r < 0)
		return r;
	if (done.status)
		return cell_refuse(call, cell_status_from_wire(done.status), "%s",
				   done.n_diagnostics ? done.diagnostics[0].text : "refused");
	for (size_t i = 0; !request->only_check && i < done.n_changes; i++)
		cell_log(CELL_LOG_INFO, "table", "rule_restored", "of=%s change=\"%s\"",
			 request->program,
			 cell_log_quote(quoted, sizeof quoted, done.changes[i]));
	return 0;
}

/* New entries come first, since the former name and the guard must be last. */
bool rules_entry_add(struct table_table *table, const char *entry, struct cell_arena *arena)
{
	const char **all = cell_arena_calloc(arena, table->n_dropped + 1, sizeof *all);
	size_t n = 0;

	if (!all || !entry)
		return false;
	all[n++] = entry;
	for (size_t i = 0; i < table->n_dropped; i++)
		if (!starts_with(table->dropped[i], RULES_ENTRY_AFTER))
			all[n++] = table->dropped[i];
	table->dropped = all;
	table->n_dropped = n;
	return true;
}

int rules_change_add(struct cell_call *call, const struct past *now, struct table_table next,
		     struct macro_provision_request *request)
{
	struct cell_arena *arena = cell_arena(call);
	const char *after =
		cell_arena_printf(arena, RULES_ENTRY_AFTER "%016" PRIx64, now->version);

	if (!rules_entry_add(&next, after, arena))
		return no_memory(cell_error_slot(call), "table %s", next.name);
	return rules_declared_add(call, &next, request);
}

int rules_table_change(struct cell_call *call, const char *program, const struct past *now,
		       struct table_table next)
{
	struct macro_provision_request request = { .program = program };

	return rules_change_add(call, now, next, &request) ?: rules_migrate(call, &request);
}
