#include <cell/internal/table/rules.h>

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/grant.h>
#include <cell/internal/table/interim.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>
#include <ctype.h>
#include <inttypes.h>

struct restoring {
	struct rules_pair pair;
	const struct table_table *wanted, *now;
	const struct rules_scope *scope;
	struct cell_arena *arena;
	struct table_table table; /* the result */
	bool differs;             /* in something that no step of a migration shows */
};

/* ---- names that have changed since ---- */

static const struct table_column *column_of(const struct schema *schema, uint32_t number)
{
	const int i = schema_column_by_number(schema, number);

	return i < 0 ? NULL : schema->columns[i].told;
}

/* NULL if NAME is no enumerator of WAS. */
static const char *enumerator_now(const struct table_column *was,
				  const struct table_column *is, const char *name)
{
	for (size_t i = 0; i < is->n_values; i++)
		if (strcmp(is->values[i].name, name) == 0)
			return name;
	for (size_t i = 0; i < was->n_values; i++)
		for (size_t k = 0; k < is->n_values; k++)
			if (was->values[i].number == is->values[k].number &&
			    strcmp(was->values[i].name, name) == 0)
				return is->values[k].name;
	return NULL;
}

/* The present name of a column or an enumerator. Other words stay. */
static const char *name_now(struct rules_pair pair, const char *name)
{
	const char *enumerator = NULL;

	for (size_t i = 0; i < pair.wanted->n_columns; i++) {
		const struct table_column *was = pair.wanted->columns[i].told;
		const struct table_column *is = column_of(pair.now, was->number);

		if (is && strcmp(was->name, name) == 0)
			return is->name;
		if (is && !enumerator)
			enumerator = enumerator_now(was, is, name);
	}
	return enumerator ?: name;
}

/* The length of the word, the quoted text or the single sign that begins TEXT. */
static size_t piece_len(const char *text)
{
	size_t n = 0;

	if (*text == '"' || *text == '\'') {
		for (n = 1; text[n] && text[n] != *text; n++)
			n += text[n] == '\\' && text[n + 1];
		return n + (text[n] != '\0');
	}
	while (isalnum((unsigned char)text[n]) || text[n] == '_')
		n++;
	return n ?: 1;
}

/* TEXT with the present names. NULL without memory. */
static const char *expression_now(const struct restoring *it, const char *text)
{
	struct strbuf out = strbuf_new(it->arena);

	while (*text) {
		const char *piece = cell_arena_strndup(it->arena, text, piece_len(text));

		if (!piece)
			return NULL;
		text += strlen(piece);
		/* A function may have the name of a column. */
		if (text[strspn(text, " \t\n")] != '(')
			piece = name_now(it->pair, piece);
		strbuf_put(&out, "%s", piece);
	}
	return strbuf_text(&out);
}

static void reference_follow(const struct restoring *it, struct table_reference *reference)
{
	for (size_t i = 0; i < it->scope->n_tables; i++) {
		const struct rules_pair parent = it->scope->tables[i];

		if (strcmp(parent.wanted->told->store, it->wanted->store) == 0 &&
		    strcmp(parent.wanted->told->name, reference->table) == 0) {
			reference->table = parent.now->told->name;
			reference->ref_column = name_now(parent, reference->ref_column);
			return;
		}
	}
}

/* ---- each kind of rule; false means no memory ---- */

static bool columns_restore(struct restoring *it)
{
	struct table_column *all =
		array_copy(it->arena, it->now->columns, it->now->n_columns, 0, sizeof *all);

	if (!all)
		return false;
	it->table.columns = all;
	for (struct table_column *is = all; is < all + it->now->n_columns; is++) {
		const struct table_column *wanted = column_of(it->pair.wanted, is->number);

		if (!wanted)
			continue;
		it->differs |= is->secret != wanted->secret;
		is->secret = wanted->secret;
		is->encrypted = wanted->encrypted;
		is->serial = wanted->serial;
		/* The other version may still write NULL. */
		is->nullable = wanted->nullable || (is->nullable && it->scope->is_mixed);
		if (migration_widens(is, wanted)) {
			is->type = wanted->type;
			is->native = wanted->native;
		}
		is->fallback = expression_now(it, wanted->fallback);
		is->computed = expression_now(it, wanted->computed);
		if (!is->fallback || !is->computed)
			return false;
	}
	return true;
}

/* Whether the table keeps its key number I, beside the wanted ones. */
static bool index_stays(const struct restoring *it, size_t i)
{
	const struct schema *wanted = it->pair.wanted, *now = it->pair.now;
	const struct table_index *index = &it->now->indexes[i - 1];
	bool has_later_column = false;

	for (size_t k = 1; k < wanted->n_keys; k++)
		if (strcmp(wanted->keys[k].name, now->keys[i].name) == 0)
			return false;
	/* Its name differs after a column was renamed. */
	if (migration_has_index(wanted, now, i))
		return false;
	for (size_t k = 0; k < index->n_columns; k++) {
		const struct table_column *column = column_of(wanted, index->columns[k]);

		if (column && column->encrypted)
			return false;
		has_later_column |= !column;
	}
	if (it->scope->is_mixed)
		return true;
	if (i == now->expires)
		return false;
	return has_later_column || (!index->unique && !it->scope->drops_indexes);
}

static bool indexes_restore(struct restoring *it)
{
	struct table_index *all =
		cell_arena_calloc(it->arena, it->wanted->n_indexes + it->now->n_indexes + 1,
				  sizeof *all);
	size_t n = 0;

	if (!all)
		return false;
	for (size_t i = 0; i < it->wanted->n_indexes; i++)
		if (!it->scope->drops_expiry || i + 1 != it->pair.wanted->expires)
			all[n++] = it->wanted->indexes[i];
	for (size_t i = 0; i < it->now->n_indexes; i++)
		if (index_stays(it, i + 1))
			all[n++] = it->now->indexes[i];
	it->table.indexes = all;
	it->table.n_indexes = n;
	return true;
}

static bool checks_restore(struct restoring *it)
{
	const size_t n = it->wanted->n_checks;
	struct table_check *all =
		array_copy(it->arena, it->wanted->checks, n, 1, sizeof *all);

	if (!all)
		return false;
	for (size_t i = 0; i < n; i++) {
		all[i].column = name_now(it->pair, all[i].column);
		all[i].text = expression_now(it, all[i].text);
		if (!all[i].text)
			return false;
	}
	it->table.checks = all;
	it->table.n_checks = n;
	return true;
}

static bool references_restore(struct restoring *it)
{
	const size_t n = it->wanted->n_references;
	struct table_reference *all =
		array_copy(it->arena, it->wanted->references, n, 1, sizeof *all);

	if (!all)
		return false;
	for (size_t i = 0; i < n; i++)
		reference_follow(it, &all[i]);
	it->table.references = all;
	it->table.n_references = n;
	return true;
}

static bool entry_is_grant(const char *entry)
{
	return grant_parse(entry, &(const char *){ NULL }) != GRANT_NONE;
}

static bool entry_is_rule(const char *entry)
{
	return entry_is_grant(entry) || starts_with(entry, FORMER_HEIR) ||
	       starts_with(entry, FORMER_REPLICA) || strcmp(entry, FORMER_OUTSIDE) == 0 ||
	       strcmp(entry, RULES_ENTRY_UNUSED) == 0;
}

static bool entry_stays(const struct restoring *it, const char *entry)
{
	return !entry_is_rule(entry) || (it->scope->is_mixed && entry_is_grant(entry)) ||
	       strings_have(it->wanted->dropped, it->wanted->n_dropped, entry);
}

/* New entries come first, since the former name and the guard must be last. */
static bool entries_restore(struct restoring *it)
{
	const struct table_table *wanted = it->wanted, *now = it->now;
	const char **all =
		cell_arena_calloc(it->arena, 1 + wanted->n_dropped + now->n_dropped,
				  sizeof *all);
	size_t n = 0;

	if (!all)
		return false;
	all[n++] = cell_arena_printf(it->arena, RULES_ENTRY_AFTER "%016" PRIx64,
				     it->pair.now->version);
	for (size_t i = 0; i < wanted->n_dropped; i++)
		if (entry_is_rule(wanted->dropped[i]) &&
		    !strings_have(now->dropped, now->n_dropped, wanted->dropped[i])) {
			all[n++] = wanted->dropped[i];
			it->differs = true;
		}
	for (size_t i = 0; i < now->n_dropped; i++)
		if (!entry_stays(it, now->dropped[i]))
			it->differs = true;
		else if (!starts_with(now->dropped[i], RULES_ENTRY_AFTER))
			all[n++] = now->dropped[i];
	it->table.dropped = all;
	it->table.n_dropped = n;
	return all[0] != NULL;
}

static void regions_restore(struct restoring *it)
{
	if (!table_shard_column(it->now) ||
	    table_shard_column(it->now) != table_shard_column(it->wanted) ||
	    table_home_column(it->now) != table_home_column(it->wanted))
		return;
	it->differs |= strcmp(it->now->schema, it->wanted->schema) != 0;
	it->table.schema = it->wanted->schema;
}

/* ---- all of them ---- */

static bool has_columns(struct rules_pair pair)
{
	for (size_t i = 0; i < pair.wanted->n_columns; i++) {
		const struct table_column *was = pair.wanted->columns[i].told;
		const struct table_column *is = column_of(pair.now, was->number);

		if (!is)
			return false;
		if (is->type != was->type && !migration_widens(was, is) &&
		    !migration_widens(is, was))
			return false;
	}
	return true;
}

int rules_restore(struct derived *ret, struct rules_pair pair,
		  const struct rules_scope *scope, struct cell_arena *arena,
		  struct cell_error *err)
{
	struct restoring it = { .pair = pair,
				.wanted = pair.wanted->told,
				.now = pair.now->told,
				.scope = scope,
				.arena = arena,
				.table = *pair.now->told };
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	struct cell_bytes body = { 0 };
	struct migration migration;
	int r = 0;

	*ret = (struct derived){ 0 };
	if ((pair.wanted->version == pair.now->version && !scope->drops_expiry) ||
	    !has_columns(pair))
		return 0;
	/* Its rollout was taken back, so a column that it drops may be required again. */
	if (interim_is_for(pair.now, pair.wanted) &&
	    migration_harms(pair.wanted, pair.now, NULL))
		r = interim_derive(ret, pair.now, pair.wanted, arena);
	if (r < 0 || ret->schema)
		return r;
	it.table.key = it.wanted->key;
	regions_restore(&it);
	if (columns_restore(&it) && indexes_restore(&it) && checks_restore(&it) &&
	    references_restore(&it) && entries_restore(&it))
		body = message_encode(arena, &table_table_type, &it.table);
	if (!body.at)
		return no_memory(err, "table %s", it.now->name);
	r = schema_new(&schema, body.at, body.len, err);
	if (r < 0)
		return r;
	if (migration_plan(&migration, pair.now, schema, NULL, arena) < 0)
		return no_memory(err, "table %s", it.now->name);
	if ((migration.n_steps || it.differs) &&
	    (scope->drops_expiry || migration_harms(pair.wanted, schema, NULL) == 0))
		*ret = (struct derived){ .schema = cell_steal(&schema),
					 .body = body.at,
					 .len = body.len };
	return 0;
}

struct derived rules_restore_alone(struct rules_pair pair, struct cell_arena *arena)
{
	const struct rules_scope scope = { .tables = &pair, .n_tables = 1 };
	struct cell_error err = { .code = 0 };
	struct derived derived;

	if (rules_restore(&derived, pair, &scope, arena, &err) < 0)
		return (struct derived){ 0 };
	return derived;
}

bool rules_can_restore(struct rules_pair pair, struct cell_arena *arena)
{
	cell_cleanup(schema_freep) struct schema *restored =
		rules_restore_alone(pair, arena).schema;

	return restored != NULL;
}
