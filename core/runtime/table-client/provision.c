/* Sends a program's declarations, such as its tables, to the cells that provide them. */
#include "own.h"

#include <cell/bytes.h>
#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/table/former.h>
#include <core.cell.h>
#include <string.h>

#include <macro.cell.h>

static const struct cell_provision *provision_of(const struct cell_linked *record)
{
	if (record->kind != CELL_LINKED_PROVISION)
		return NULL;
	return cell_container_of(record, const struct cell_provision, linked);
}

static const struct cell_provision *version_find(const struct cell_ref *ref, uint64_t version)
{
	for (const struct cell_linked *const *at = ref->linked; at != ref->linked_end; at++) {
		const struct cell_provision *record = provision_of(*at);

		if (record && cell_load_u64(record->digest) == version)
			return record;
	}
	return NULL;
}

const struct cell_provision *table_provision_find(const struct cell_table *table)
{
	return version_find(table->ref, table->version);
}

static bool is_external(const struct cell_provision *record)
{
	return record && memmem(record->body, record->body_len, FORMER_EXTERNAL,
				strlen(FORMER_EXTERNAL));
}

bool provision_has_external(const struct cell_ref *ref)
{
	for (const struct cell_linked *const *at = ref->linked; at != ref->linked_end; at++)
		if (is_external(provision_of(*at)))
			return true;
	return false;
}

/*
 * A record names its provider, but does not say whether that is a shipped cell. A user's cell
 * that provides no macros cannot have made it.
 */
static int provider_check(struct cell_call *call, const char *cell)
{
	struct core_cell_page page;

	/* Without a node, the call that follows fails, or meets a stand-in. */
	if (!facts_give_way(facts_shipped(cell)) ||
	    core_list_cells(call, &(struct core_list_request){ .cell = cell }, &page) < 0)
		return 0;
	if (!page.n_cells || !page.cells->of_user || *page.cells->macros)
		return 0;
	return call_refuse(call, CELL_FAILED_PRECONDITION,
			   "this needs Cell's own %s, but a user's cell has that name; "
			   "rename that cell to use both",
			   cell);
}

/* Warnings about other declarations may come before it. */
static const struct macro_diagnostic *first_error(const struct macro_provisioned *answer)
{
	static const struct macro_diagnostic none = { .text = "refused" };

	for (size_t i = 0; i < answer->n_diagnostics; i++)
		if (answer->diagnostics[i].severity == MACRO_DIAGNOSTIC_SEVERITY_ERROR)
			return &answer->diagnostics[i];
	return &none;
}

/*
 * Everything that goes to the provider of record FIRST, in one request. If the provider
 * refuses one declaration, *RET_REFUSED gets its version.
 */
static int provision_one(struct cell_call *call, const struct cell_linked *const *records,
			 size_t n, size_t first, uint64_t *ret_refused)
{
	const char *cell = provision_of(records[first])->cell;
	struct macro_provision_request request = { .program = call->root->rt->cell };
	struct macro_declared *declared;
	struct macro_provisioned answer;
	int r;

	declared = cell_arena_calloc(cell_arena(call), n, sizeof *declared);
	if (!declared)
		return call_refuse(call, -ENOMEM, "provisioning");
	request.declared = declared;
	for (size_t i = first; i < n; i++) {
		const struct cell_provision *record = provision_of(records[i]);

		if (record && strcmp(record->cell, cell) == 0 &&
		    !record_is_repeated(records, i))
			declared[request.n_declared++] = (struct macro_declared){
				.ns = record->ns,
				.name = record->name,
				.n_digest = 32,
				.digest = record->digest,
				.n_body = record->body_len,
				.body = record->body,
				.attribute = (uint32_t)i + 1,
			};
	}
	r = provider_check(call, cell);
	if (r == 0)
		r = macro_provider_provision(cell_to(call, cell, 0), &request, &answer);
	if (r == CELL_PERMISSION_DENIED)
		return cell_wrap(cell_error_slot(call), r,
				 "'%s' must be provisioned by cell '%s' (the manifest needs "
				 "\"%s = app macro\" under [uses])",
				 declared[0].name, cell, cell);
	if (r == 0 && answer.status) {
		const struct macro_diagnostic *error = first_error(&answer);

		r = call_refuse(call, cell_status_from_wire(answer.status), "%s",
				error->text);
		for (size_t i = 0; i < request.n_declared; i++)
			if (declared[i].attribute == error->attribute)
				*ret_refused = cell_load_u64(declared[i].digest);
	}
	/* Of several, the answer names the one that failed. */
	if (r < 0 && request.n_declared > 1)
		return cell_wrap(cell_error_slot(call), r, "provisioning at cell '%s'", cell);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "provisioning '%s' at cell '%s'",
				 declared[0].name, cell);
	for (size_t i = 0; i < answer.n_changes; i++)
		cell_log(CELL_LOG_INFO, "server", "provisioned", "cell=%s change=\"%s\"",
			 cell, answer.changes[i]);
	return 0;
}

int provision_all(struct cell_call *call, const struct cell_linked *const *records, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct cell_provision *record = provision_of(records[i]);
		bool is_first = record != NULL;
		int r;

		for (size_t j = 0; j < i && is_first; j++)
			is_first = !provision_of(records[j]) ||
				   strcmp(provision_of(records[j])->cell, record->cell) != 0;
		r = is_first ? provision_one(call, records, n, i, &(uint64_t){ 0 }) : 0;
		if (r < 0)
			return r;
	}
	return 0;
}

static const char *cell_of(const struct cell_call *call, const struct cell_ref *ref)
{
	return call->to_cell ? call->to_cell : ref->cell;
}

/* The first record that REF's program has for the cell that CALL goes to, or NULL. */
static const struct cell_linked *const *record_first(const struct cell_call *call,
						     const struct cell_ref *ref)
{
	const char *cell = cell_of(call, ref);

	for (const struct cell_linked *const *at = ref->linked; at != ref->linked_end; at++)
		if (provision_of(*at) && strcmp(provision_of(*at)->cell, cell) == 0)
			return at;
	return NULL;
}

bool provision_is_possible(const struct cell_call *call, const struct cell_ref *ref)
{
	return record_first(call, ref) || own_is_declared(call, cell_of(call, ref));
}

static bool has_version(struct used_tables used, uint64_t version)
{
	for (size_t i = 0; i < used.n; i++)
		if (used.all[i].version == version)
			return true;
	return false;
}

static bool are_external(const struct cell_ref *ref, struct used_tables used)
{
	for (size_t i = 0; i < used.n; i++)
		if (!is_external(version_find(ref, used.all[i].version)))
			return false;
	return true;
}

/* Tables of Cell migrate together. But an external one depends on no other. */
static int externals_provision(struct cell_call *call, const struct cell_ref *ref,
			       struct used_tables used)
{
	for (size_t i = 0; i < used.n; i++) {
		const struct cell_linked *record =
			&version_find(ref, used.all[i].version)->linked;
		const int r = provision_all(call, &record, 1);

		if (r < 0)
			return r;
	}
	return 0;
}

int provision_again(struct cell_call *call, const struct cell_ref *ref,
		    struct used_tables used)
{
	const struct cell_linked *const *first = record_first(call, ref);
	uint64_t refused = 0;
	int r = 0;

	if (!provision_is_possible(call, ref))
		return CELL_FAILED_PRECONDITION;
	if (first)
		r = provision_one(call, first, (size_t)(ref->linked_end - first), 0,
				  &refused);
	if (r == 0)
		return own_provision_again(call, cell_of(call, ref));
	if (!refused || !used.n || has_version(used, refused) || !are_external(ref, used))
		return r;
	return externals_provision(call, ref, used);
}
