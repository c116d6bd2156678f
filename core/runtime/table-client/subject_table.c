/* Tells from a table's declaration whether its rows are subjects. */
#include <cell/internal/table/births.h>

#include "own.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/former.h>
#include <cell/internal/table/personal.h>

/* --- declarations --- */

static bool index_is_of(const struct table_index *index, const struct table_column *column)
{
	return index && index->n_columns == 1 && index->columns[0] == column->number;
}

/* False unless DECLARED has a subject, and at most one row for each. */
static bool declaration_read(const struct table_table *declared, struct subject_table *table)
{
	const char *entry = former_entry(declared, PERSONAL_SUBJECT_ENTRY);

	*table = (struct subject_table){ .declared = declared };
	for (size_t i = 0; i < declared->n_columns; i++) {
		const char *rest = text_after(entry, declared->columns[i].name);

		if (rest && *rest == ' ') {
			table->id = &declared->columns[i];
			table->kind = rest + 1;
		}
	}
	if (!table->id || !strchr(table->kind, '/'))
		return false;
	if (index_is_of(declared->key, table->id))
		return true;
	for (uint32_t i = 0; i < declared->n_indexes; i++)
		if (declared->indexes[i].unique &&
		    index_is_of(&declared->indexes[i], table->id))
			table->index = i + 1;
	return table->index != 0;
}

enum subject_claim subject_table_claim(const struct table_table *declared)
{
	struct subject_table table;
	const char *slash;
	bool has_store, has_name;

	if (!declaration_read(declared, &table))
		return CLAIM_NONE;
	slash = strchr(table.kind, '/');
	has_store = text_after(table.kind, declared->store) == slash;
	has_name = strcmp(slash + 1, declared->name) == 0;
	if (has_store && has_name)
		return CLAIM_NAME;
	for (size_t i = 0; i < declared->n_references; i++)
		if (declared->references[i].column == table.id->number)
			return CLAIM_NONE;
	if (has_name || table.id->serial || strcmp(former_name(declared), slash + 1) == 0 ||
	    strcmp(former_path(declared), table.kind) == 0)
		return CLAIM_RENAMED;
	return has_store ? CLAIM_STORE : CLAIM_NONE;
}

/* --- the tables that this thread has written --- */

struct cached {
	struct cached *next;
	uint64_t version;
	enum subject_claim claim;
	struct subject_table table;
};

struct cache {
	struct cell_arena arena;
	struct cached *first;
};

static void cache_end(void *state)
{
	struct cache *cache = state;

	cell_arena_deinit(&cache->arena);
}

static const struct cell_slot cache_slot = { .size = sizeof(struct cache),
					     .is_shared = true,
					     .on_end = cache_end };

static struct cached *cache_find(const struct cell_call *call, uint64_t version)
{
	const struct cache *cache = cell_slot_find(call, &cache_slot);

	for (struct cached *it = cache ? cache->first : NULL; it; it = it->next)
		if (it->version == version)
			return it;
	return NULL;
}

static int cache_add(struct cell_call *call, uint64_t version,
		     const struct table_table *declared)
{
	struct cache *cache = cell_slot_get(call, &cache_slot);
	struct cached *entry;

	if (!cache)
		return cell_error(call)->code;
	entry = cell_arena_calloc(&cache->arena, 1, sizeof *entry);
	if (!entry)
		return no_memory(cell_error_slot(call), "a declaration");
	entry->version = version;
	entry->claim = subject_table_claim(declared);
	if (entry->claim != CLAIM_NONE) {
		declared = message_clone(&cache->arena, &table_table_type, declared);
		if (!declared)
			return no_memory(cell_error_slot(call), "a declaration");
		(void)declaration_read(declared, &entry->table);
	}
	entry->next = cache->first;
	cache->first = entry;
	return 0;
}

static int cache_add_linked(struct cell_call *call, const struct cell_table *table)
{
	const struct cell_provision *record = table_provision_find(table);
	struct table_table declared = { 0 };
	int r = 0;

	/* Most tables have no subject, and need no decoding. */
	if (record && memmem(record->body, record->body_len, PERSONAL_SUBJECT_ENTRY,
			     strlen(PERSONAL_SUBJECT_ENTRY)))
		r = table_table_type.decode(&declared, record->body, record->body_len, 0,
					    cell_arena(call), cell_error_slot(call));
	return r ?: cache_add(call, table->version, &declared);
}

/* The program may declare the table KIND, and not have provisioned it yet. */
static bool kind_is_linked(struct cell_call *call, const struct cell_ref *ref,
			   const char *kind)
{
	for (const struct cell_linked *const *at = ref->linked; at != ref->linked_end; at++) {
		const struct cell_provision *record = (const void *)*at;
		struct table_table declared;
		struct subject_table other;

		if ((*at)->kind != CELL_LINKED_PROVISION ||
		    table_table_type.decode(&declared, record->body, record->body_len, 0,
					    cell_arena(call), NULL) < 0)
			continue;
		if (declaration_read(&declared, &other) && strcmp(other.kind, kind) == 0 &&
		    subject_table_claim(&declared) == CLAIM_NAME)
			return true;
	}
	return false;
}

/* A weaker claim becomes as good as the name, or void. */
static int claim_settle(struct cell_call *call, const struct cell_ref *ref,
			struct cached *entry)
{
	const struct table_table *declared = entry->table.declared;
	const char *path =
		cell_arena_printf(cell_arena(call), "%s/%s", declared->store, declared->name);
	bool has_rival = kind_is_linked(call, ref, entry->table.kind);
	int r = 0;

	if (!path)
		return no_memory(cell_error_slot(call), "a name");
	if (!has_rival)
		r = personal_rival_find(call, entry->table.kind, path, entry->claim,
					&has_rival);
	if (r == 0)
		entry->claim = has_rival ? CLAIM_NONE : CLAIM_NAME;
	return r;
}

int subject_table_find(struct cell_call *call, const struct cell_table *table,
		       const struct subject_table **ret)
{
	struct cached *entry = cache_find(call, table->version);
	int r = 0;

	*ret = NULL;
	if (!entry) {
		r = cache_add_linked(call, table);
		entry = cache_find(call, table->version);
	}
	if (!entry || entry->claim == CLAIM_NONE ||
	    strcmp(entry->table.declared->name, table->name) != 0)
		return r;
	if (entry->claim != CLAIM_NAME)
		r = claim_settle(call, table->ref, entry);
	if (entry->claim == CLAIM_NAME)
		*ret = &entry->table;
	return r;
}

int subject_table_declare(struct cell_call *call, const struct table_table *declared)
{
	return cache_add(call, 0, declared);
}
