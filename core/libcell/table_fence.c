/*
 * Fencing tokens in the databases. Each database has one ordinary table with a row (lock,
 * token) for the newest holder of each lock, so its own transactions do all the checking:
 *
 * - Before its first read or write, a holder replaces an older row by its own.
 * - Each of its commits also updates that row, and so fails once the row is gone.
 *
 * Reading the row in the commit would not do. PostgreSQL would let a prepared reader commit
 * after the next holder has replaced the row and read the data. An update locks the row.
 */
#include "coord_guard.h"
#include "coord_lock.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <macro.cell.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An undecided transaction of the last holder keeps the row until txn gives it up. */
#define CLAIM_TIMEOUT_MS 30000
#define CLAIM_RETRY_MS   20
#define ROW_NAME_SIZE    (sizeof "leader/" + CELL_COORD_NAME_MAX)

struct fence_row {
	const char *name;
	uint64_t token;
};

static const struct cell_column columns[] = {
	{ .name = "name",
	  .number = 1,
	  .kind = CELL_COLUMN_TEXT,
	  .offset = offsetof(struct fence_row, name),
	  .size = sizeof(char *),
	  .has_offset = UINT32_MAX,
	  .count_offset = UINT32_MAX },
	{ .name = "token",
	  .number = 2,
	  .kind = CELL_COLUMN_INT64,
	  .offset = offsetof(struct fence_row, token),
	  .size = sizeof(uint64_t),
	  .has_offset = UINT32_MAX,
	  .count_offset = UINT32_MAX },
};

enum { BY_NAME = 1 };
static const uint16_t key_columns[] = { 0, 1 };
static const struct cell_table_key keys[] = {
	{ "name, token", key_columns, 2, true },
	[BY_NAME] = { "name", key_columns, 1, true },
};

/* Databases keep this declaration: a change to it is a migration. */
static const struct table_column declared_columns[] = {
	{ .number = 1, .name = "name", .type = TABLE_COLUMN_TYPE_TEXT },
	{ .number = 2, .name = "token", .type = TABLE_COLUMN_TYPE_INT64 },
};
static const uint32_t numbers[] = { 1, 2 };
static const struct table_index declared_keys[] = {
	{ .n_columns = 2, .columns = numbers, .unique = true },
	[BY_NAME] = { .name = "name", .n_columns = 1, .columns = numbers, .unique = true },
};
static const struct table_table declaration = {
	.store = "coord",
	.name = "cell_fence",
	.schema = "cell",
	.shared = true,
	.n_columns = 2,
	.columns = declared_columns,
	.key = &declared_keys[0],
	.n_indexes = 1,
	.indexes = &declared_keys[BY_NAME],
};

/* Version 0: the table as the database has it. */
static struct cell_table table_at(struct cell_ref *ref)
{
	return (struct cell_table){
		.ref = ref,
		.store = declaration.store,
		.name = declaration.name,
		.row_size = sizeof(struct fence_row),
		.columns = columns,
		.n_columns = 2,
		.keys = keys,
		.n_keys = 2,
	};
}

static const char *cell_of(const struct cell_call *call, const struct cell_ref *ref)
{
	return call->to_cell ? call->to_cell : ref->cell;
}

static struct fence_row row_of(const struct cell_lock *lock, char name[static ROW_NAME_SIZE])
{
	static const char *const kinds[] = {
		[COORD_KIND_MUTEX] = "mutex",
		[COORD_KIND_LEADER] = "leader",
		[COORD_KIND_ONCE] = "once",
	};

	(void)snprintf(name, ROW_NAME_SIZE, "%s/%s", kinds[lock->request.kind], lock->name);
	return (struct fence_row){ name, lock->fence.token };
}

static int write_of(struct cell_call *call, enum table_write_kind kind,
		    const struct fence_row *row, struct table_write *ret)
{
	const struct cell_table table = table_at(NULL);

	*ret = (struct table_write){ .kind = kind };
	return table_row_bytes(call, &table, row, cell_arena(call), &ret->row, &ret->n_row);
}

/* Running the transaction again under the same lock would not help. */
static int refuse(struct cell_call *call, const struct cell_ref *ref,
		  const struct fence_row *ours, uint64_t newest)
{
	call_tables_spoil(call->root);
	return cell_refuse(call, CELL_ABORTED,
			   "fenced off: the lock '%s' is lost; %s has token %" PRIu64
			   ", this call has %" PRIu64,
			   ours->name, cell_of(call, ref), newest, ours->token);
}

/* --- the table itself: these run with the call's guards set aside ---------------------- */

static int create(struct cell_call *call, const struct cell_ref *ref)
{
	uint8_t *body =
		cell_arena_alloc(cell_arena(call), table_table_type.bound(&declaration));
	uint8_t digest[32];
	struct macro_declared declared = {
		.name = "table cell_fence",
		.n_digest = sizeof digest,
		.digest = digest,
		.body = body,
	};
	struct macro_provision_request request = { .n_declared = 1, .declared = &declared };
	struct macro_provisioned answer;
	int r;

	if (!body)
		return no_memory(cell_error_slot(call), "the table of fencing tokens");
	declared.ns = strcmp(ref->cell, "celldb") == 0 ? "db" : ref->cell;
	declared.n_body = (size_t)(table_table_type.encode(&declaration, body) - body);
	(void)crypto_generichash(digest, sizeof digest, body, declared.n_body, NULL, 0);
	r = macro_provider_provision(cell_to(call, cell_of(call, ref), call->to_instance),
				     &request, &answer);
	if (r == 0 && answer.status)
		r = cell_refuse(call, cell_status_from_wire(answer.status), "%s",
				answer.n_diagnostics ? answer.diagnostics[0].text
						     : "refused");
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "creating the table of fencing tokens in %s",
				 cell_of(call, ref));
	return 0;
}

/* Set ROW's token to the one that the database has for its name; 0 = none. */
static int read_token(struct cell_call *call, struct cell_ref *ref, struct fence_row *row)
{
	const struct cell_table table = table_at(ref);
	struct table_fetched fetched;
	int r = table_fetch(call, &table, BY_NAME, row, &fetched);

	if (r == CELL_NOT_FOUND) {
		r = create(call, ref);
		r = r ? r : table_fetch(call, &table, BY_NAME, row, &fetched);
	}
	if (r == 0)
		row->token = fetched.found ? ((struct fence_row *)fetched.row)->token : 0;
	return r;
}

/* The unique name makes it fail if another has replaced OLD first. */
static int replace(struct cell_call *call, struct cell_ref *ref, const struct fence_row *old,
		   const struct fence_row *ours)
{
	const struct table_table_ref table = { declaration.store, declaration.name, 0 };
	struct table_write writes[2];
	struct table_commit_request request = {
		.n_tables = 1,
		.tables = &table,
		.n_writes = 2,
		.writes = writes,
	};
	struct table_committed committed;
	int r = write_of(call, TABLE_WRITE_KIND_DELETE, old, &writes[0]);

	r = r ? r : write_of(call, TABLE_WRITE_KIND_INSERT, ours, &writes[1]);
	return r ? r : table_txn_send(call, ref, &request, &committed);
}

static int raise_token(struct cell_call *call, struct cell_ref *ref,
		       const struct cell_lock *lock)
{
	char name[ROW_NAME_SIZE];
	struct fence_row ours = row_of(lock, name), theirs = ours;
	int r;

	do {
		r = read_token(call, ref, &theirs);
		if (r < 0 || theirs.token == ours.token)
			return r;
		/* Without a row, that of a newer holder may have been deleted. */
		if (theirs.token > ours.token || (!theirs.token && !cell_lock_is_held(lock)))
			return refuse(call, ref, &ours, theirs.token);
		r = replace(call, ref, &theirs, &ours);
		if (r != CELL_ABORTED && r != CELL_ALREADY_EXISTS)
			return r;
		r = cell_sleep_ms(call, CLAIM_RETRY_MS);
	} while (r == 0);
	return cell_refuse(call, r,
			   "%s has an undecided transaction of the last holder of '%s'",
			   cell_of(call, ref), name);
}

static int claim_one(struct cell_call *call, struct cell_ref *ref, struct cell_lock *lock)
{
	const char *cell = cell_of(call, ref);
	struct fence_claim *claim;
	int r;

	for (claim = lock->claims; claim; claim = claim->next)
		if (strcmp(claim->cell, cell) == 0)
			return 0;
	r = raise_token(cell_within_ms(call, CLAIM_TIMEOUT_MS), ref, lock);
	if (r < 0)
		return r;
	claim = malloc(sizeof *claim + strlen(cell) + 1);
	if (!claim)
		return no_memory(cell_error_slot(call), "a fence");
	memcpy(claim->cell, cell, strlen(cell) + 1);
	claim->next = lock->claims;
	lock->claims = claim;
	return 0;
}

static int check_one(struct cell_call *call, struct cell_ref *ref, struct cell_lock *lock)
{
	char name[ROW_NAME_SIZE];
	struct fence_row ours = row_of(lock, name), theirs = ours;
	int r = read_token(call, ref, &theirs);

	if (r < 0 || theirs.token == ours.token)
		return r;
	/* The row was deleted, or a backup restored. A leader must not be refused for ever.
	 */
	if (theirs.token < ours.token && cell_lock_is_held(lock))
		(void)raise_token(cell_within_ms(call, CLAIM_TIMEOUT_MS), ref, lock);
	return refuse(call, ref, &ours, theirs.token);
}

/* Keeps CALL's error if all succeed. */
static int each_lock(struct cell_call *call, struct cell_ref *ref,
		     int (*fn)(struct cell_call *, struct cell_ref *, struct cell_lock *))
{
	struct guard *guards = cell_steal(&call->root->tables->guards);
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_error error = *cell_error(call);
	int r = 0;

	for (const struct guard *guard = guards; guard && r == 0; guard = guard->next)
		r = fn(call, ref, guard->lock);
	call->root->tables->guards = guards;
	cell_rewind(call, mark);
	if (r == 0)
		*cell_error_slot(call) = error;
	return r;
}

/* --- the reads and writes of a guarded call -------------------------------------------- */

int fence_claim(struct cell_call *call, struct cell_ref *ref)
{
	return each_lock(call, ref, claim_one);
}

/* A copy of N ITEMS with room for MORE, or NULL. */
static void *grown(struct cell_call *call, const void *items, size_t n, size_t more,
		   size_t size)
{
	void *copy = cell_arena_calloc(cell_arena(call), n + more, size);

	return copy && n ? memcpy(copy, items, n * size) : copy;
}

int fence_add(struct cell_call *call, struct cell_ref *ref,
	      struct table_commit_request *request)
{
	const struct guard *guards = call->root->tables->guards;
	struct table_table_ref *tables;
	struct table_write *writes;
	size_t n = 0;
	int r = fence_claim(call, ref);

	if (r < 0)
		return r;
	for (const struct guard *guard = guards; guard; guard = guard->next)
		n++;
	tables = grown(call, request->tables, request->n_tables, 1, sizeof *tables);
	writes = grown(call, request->writes, request->n_writes, n, sizeof *writes);
	if (!tables || !writes)
		return no_memory(cell_error_slot(call), "a fenced commit");
	for (const struct guard *guard = guards; guard && r == 0; guard = guard->next) {
		char name[ROW_NAME_SIZE];
		struct fence_row row = row_of(guard->lock, name);

		r = write_of(call, TABLE_WRITE_KIND_UPDATE, &row, &writes[request->n_writes]);
		writes[request->n_writes++].table = (uint32_t)request->n_tables;
	}
	tables[request->n_tables++] =
		(struct table_table_ref){ declaration.store, declaration.name, 0 };
	request->tables = tables;
	request->writes = writes;
	return r;
}

/* A newer holder's writes can cause any of these. After other errors the outcome is open. */
int fence_explain(struct cell_call *call, struct cell_ref *ref, int err)
{
	int r = 0;

	if (err == CELL_NOT_FOUND || err == CELL_ABORTED || err == CELL_ALREADY_EXISTS ||
	    err == CELL_FAILED_PRECONDITION)
		r = each_lock(call, ref, check_one);
	return r ? r : err;
}

int fence_commit(struct cell_call *call, struct cell_ref *ref,
		 const struct table_commit_request *request, struct table_committed *ret)
{
	struct table_commit_request fenced = *request;
	int r = request->n_writes ? fence_add(call, ref, &fenced) : 0;

	if (r < 0)
		return r;
	r = tables_invoke(call, ref, &table_tables_methods[TABLES_COMMIT], &fenced, ret);
	if (r < 0)
		return fence_explain(call, ref, r);
	if (ret->n_rows > request->n_writes)
		ret->n_rows = request->n_writes;
	return 0;
}

int fence_before_query(struct cell_call *call, struct cell_ref *ref)
{
	int r = fence_claim(call, ref);

	/* A program with queries and no tables need not be allowed to create one. */
	if (r < 0 && r != CELL_PERMISSION_DENIED)
		return r;
	for (const struct guard *guard = call->root->tables->guards; guard;
	     guard = guard->next)
		if (!cell_lock_is_held(guard->lock))
			return cell_refuse(call, CELL_ABORTED, "the lock '%s' is lost",
					   guard->lock->name);
	return 0;
}
