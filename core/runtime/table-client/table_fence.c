/*
 * Fencing tokens in the databases. Each database has one ordinary table with the newest token
 * of each lock, so its own transactions do all the checking:
 *
 * - Before its first read or write, a holder raises the token in that row to its own.
 * - Each of its commits says that it has read that row, and fails once the row has changed.
 *
 * Both databases keep the row from changing under a commit that is prepared or under way. So
 * the next holder reads nothing before the last one's commits are decided.
 */
#include "table_fence.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <macro.cell.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* An undecided transaction of the last holder keeps the row until txn gives it up. */
#define CLAIM_TIMEOUT_MS 30000
#define CLAIM_RETRY_MS   20
/* Tokens that count microseconds do not leap by decades of their own accord. */
#define TOKEN_LEAP (UINT64_C(1) << 50)

/* A database cell that has been told a fence's token. */
struct fence_claim {
	struct fence_claim *next;
	uint64_t version; /* of the row that has the token there */
	char cell[];
};

struct cell_table_fence {
	const struct cell_table_fence_kind *kind;
	const void *lock;
	uint64_t token;
	struct fence_claim *claims;
	char row_name[];
};

struct fence_row {
	const char *name;
	uint64_t token;
	uint64_t version; /* no column: that of the row; 0 = there is none */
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

static const struct cell_table_key key = { "name", (const uint16_t[]){ 0 }, 1, true };

/* Databases keep this declaration: a change to it is a migration. */
static const struct table_column declared_columns[] = {
	{ .number = 1, .name = "name", .type = TABLE_COLUMN_TYPE_TEXT },
	{ .number = 2, .name = "token", .type = TABLE_COLUMN_TYPE_INT64 },
};
static const struct table_index declared_key = {
	.n_columns = 1,
	.columns = (const uint32_t[]){ 1 },
	.unique = true,
};
#define TABLE_NAME "cell_fence"

/* Version 0: the table as the database has it. */
static struct cell_table table_at(struct cell_ref *ref, const struct cell_table_fence *fence)
{
	return (struct cell_table){
		.ref = ref,
		.store = fence->kind->store,
		.name = TABLE_NAME,
		.row_size = sizeof(struct fence_row),
		.columns = columns,
		.n_columns = 2,
		.keys = &key,
		.n_keys = 1,
	};
}

static const char *cell_of(const struct cell_call *call, const struct cell_ref *ref)
{
	return call->to_cell ? call->to_cell : ref->cell;
}

static struct fence_row row_of(const struct cell_table_fence *fence)
{
	return (struct fence_row){ .name = fence->row_name, .token = fence->token };
}

static bool is_held(const struct cell_table_fence *fence)
{
	return fence->kind->is_held(fence->lock);
}

static int read_of(struct cell_call *call, const struct cell_table_fence *fence,
		   const struct fence_row *row, struct table_row_read *ret)
{
	const struct cell_table table = table_at(NULL, fence);

	*ret = (struct table_row_read){ .version = row->version };
	return table_key_bytes(call, &table, 0, 1, row, cell_arena(call), &ret->key,
			       &ret->n_key);
}

static struct fence_claim *claim_find(const struct cell_table_fence *fence, const char *cell)
{
	struct fence_claim *claim = fence->claims;

	while (claim && strcmp(claim->cell, cell) != 0)
		claim = claim->next;
	return claim;
}

static int claim_note(struct cell_call *call, struct cell_table_fence *fence,
		      const char *cell, uint64_t version)
{
	struct fence_claim *claim = claim_find(fence, cell);

	if (!claim) {
		claim = malloc(sizeof *claim + strlen(cell) + 1);
		if (!claim)
			return no_memory(cell_error_slot(call), "a fence");
		memcpy(claim->cell, cell, strlen(cell) + 1);
		claim->next = fence->claims;
		fence->claims = claim;
	}
	claim->version = version;
	return 0;
}

/* Running the transaction again under the same lock would not help. */
static int refuse(struct cell_call *call, const struct cell_ref *ref,
		  const struct cell_table_fence *fence, uint64_t newest)
{
	tables_hook.spoil(call->root);
	return call_refuse(call, CELL_ABORTED,
			   "fenced off: the lock '%s' is lost; %s has token %" PRIu64
			   ", this call has %" PRIu64 "%s",
			   fence->row_name, cell_of(call, ref), newest, fence->token,
			   newest > fence->token + TOKEN_LEAP ? fence->kind->leap_advice
							      : "");
}

/* --- the table itself: these run with the call's fences set aside ---------------------- */

static int create(struct cell_call *call, const struct cell_ref *ref, const char *store)
{
	const struct table_table declaration = {
		.store = store,
		.name = TABLE_NAME,
		.schema = "cell",
		.shared = true,
		.n_columns = 2,
		.columns = declared_columns,
		.key = &declared_key,
	};
	struct cell_bytes body =
		message_encode(cell_arena(call), &table_table_type, &declaration);
	uint8_t digest[32];
	struct macro_declared declared = {
		.name = "table " TABLE_NAME,
		.n_digest = sizeof digest,
		.digest = digest,
		.n_body = body.len,
		.body = body.at,
	};
	struct macro_provision_request request = { .n_declared = 1, .declared = &declared };
	struct macro_provisioned answer;
	int r;

	if (!body.at)
		return no_memory(cell_error_slot(call), "the table of fencing tokens");
	declared.ns = table_database_is_default(ref) ? "db" : ref->cell;
	(void)crypto_generichash(digest, sizeof digest, body.at, body.len, NULL, 0);
	r = macro_provider_provision(cell_to(call, cell_of(call, ref), call->to_instance),
				     &request, &answer);
	if (r == 0 && answer.status)
		r = call_refuse(call, cell_status_from_wire(answer.status), "%s",
				answer.n_diagnostics ? answer.diagnostics[0].text
						     : "refused");
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r,
				 "creating the table of fencing tokens in %s",
				 cell_of(call, ref));
	return 0;
}

/* Fill ROW by its name; with zeros if there is none. */
static int row_read(struct cell_call *call, struct cell_ref *ref,
		    const struct cell_table_fence *fence, struct fence_row *row)
{
	const struct cell_table table = table_at(ref, fence);
	struct table_fetched fetched;
	int r = table_fetch(call, &table, 0, row, &fetched);

	if (r == CELL_NOT_FOUND) {
		r = create(call, ref, fence->kind->store);
		r = r ? r : table_fetch(call, &table, 0, row, &fetched);
	}
	if (r < 0)
		return r;
	row->token = fetched.found ? ((struct fence_row *)fetched.row)->token : 0;
	row->version = fetched.version;
	return 0;
}

/* Put ROW if the stored one has its version, and give it the new version. */
static int row_swap(struct cell_call *call, struct cell_ref *ref,
		    const struct cell_table_fence *fence, struct fence_row *row)
{
	const struct cell_table table = table_at(ref, fence);
	const struct table_table_ref table_ref = table_ref_of(&table);
	struct table_write write = { .kind = TABLE_WRITE_KIND_PUT };
	struct table_row_read read;
	struct table_commit_request request = {
		.n_tables = 1,
		.tables = &table_ref,
		.n_reads = 1,
		.reads = &read,
		.n_writes = 1,
		.writes = &write,
	};
	struct table_committed committed;
	int r = read_of(call, fence, row, &read);

	r = r ? r
	      : table_row_bytes(call, &table, row, cell_arena(call), &write.row,
				&write.n_row);
	r = r ? r : table_txn_send(call, ref, &request, &committed);
	if (r == 0)
		row->version = committed.version;
	return r;
}

/* Make the database's token FENCE's, unless it is newer, and note the row's version. */
static int claim_anew(struct cell_call *caller, struct cell_ref *ref,
		      struct cell_table_fence *fence)
{
	struct cell_call *call = cell_within_ms(caller, CLAIM_TIMEOUT_MS);
	struct fence_row ours = row_of(fence), theirs = ours;
	int r;

	do {
		r = row_read(call, ref, fence, &theirs);
		if (r < 0)
			return r;
		/* Without a row, that of a newer holder may have been deleted. */
		if (theirs.token > ours.token || (!theirs.token && !is_held(fence)))
			return refuse(call, ref, fence, theirs.token);
		ours.version = theirs.version;
		r = theirs.token < ours.token ? row_swap(call, ref, fence, &ours) : 0;
		/* Some engines accept the version of a commit only for a day: read the row's.
		 */
		if (r == 0 && theirs.token < ours.token && !table_database_is_default(ref))
			continue;
		if (r != CELL_ABORTED)
			return r ? r
				 : claim_note(call, fence, cell_of(call, ref), ours.version);
		r = cell_sleep_ms(call, CLAIM_RETRY_MS);
	} while (r == 0);
	return call_refuse(call, r,
			   "%s has an undecided transaction of the last holder of '%s'",
			   cell_of(call, ref), ours.name);
}

static int claim_once(struct cell_call *call, struct cell_ref *ref,
		      struct cell_table_fence *fence)
{
	return claim_find(fence, cell_of(call, ref)) ? 0 : claim_anew(call, ref, fence);
}

/* Keeps CALL's error if all succeed. */
static int each_fence(struct cell_call *call, struct cell_ref *ref,
		      int (*fn)(struct cell_call *, struct cell_ref *,
				struct cell_table_fence *))
{
	struct fenced *all = cell_steal(&call->root->tables->fenced);
	struct cell_arena_mark mark = cell_mark(call);
	struct cell_error error = *cell_error(call);
	int r = 0;

	for (const struct fenced *at = all; at && r == 0; at = at->next)
		r = fn(call, ref, at->fence);
	call->root->tables->fenced = all;
	cell_rewind(call, mark);
	if (r == 0)
		*cell_error_slot(call) = error;
	return r;
}

/* --- the reads and writes of a fenced call --------------------------------------------- */

int fence_claim(struct cell_call *call, struct cell_ref *ref)
{
	return each_fence(call, ref, claim_once);
}

int fence_add(struct cell_call *call, struct cell_ref *ref,
	      struct table_commit_request *request)
{
	const struct fenced *all = call->root->tables->fenced;
	size_t n = 0, first = request->n_tables;
	struct table_table_ref *tables;
	struct table_row_read *reads;
	int r = fence_claim(call, ref);

	if (r < 0)
		return r;
	for (const struct fenced *at = all; at; at = at->next)
		n++;
	tables = array_copy(cell_arena(call), request->tables, request->n_tables, n,
			    sizeof *tables);
	reads = array_copy(cell_arena(call), request->reads, request->n_reads, n,
			   sizeof *reads);
	if (!tables || !reads)
		return no_memory(cell_error_slot(call), "a fenced commit");
	for (const struct fenced *at = all; at && r == 0; at = at->next) {
		const char *store = at->fence->kind->store;
		struct fence_row row = row_of(at->fence);
		size_t i = first;

		while (i < request->n_tables && strcmp(tables[i].store, store) != 0)
			i++;
		if (i == request->n_tables)
			tables[request->n_tables++] =
				(struct table_table_ref){ store, TABLE_NAME, 0 };
		row.version = claim_find(at->fence, cell_of(call, ref))->version;
		r = read_of(call, at->fence, &row, &reads[request->n_reads]);
		reads[request->n_reads++].table = (uint32_t)i;
	}
	request->tables = tables;
	request->reads = reads;
	return r;
}

/* If only the row's version has changed, as after a restore, the next commit will pass. */
int fence_explain(struct cell_call *call, struct cell_ref *ref, int err)
{
	int r = err == CELL_ABORTED ? each_fence(call, ref, claim_anew) : 0;

	return r ? r : err;
}

int fence_commit(struct cell_call *call, struct cell_ref *ref,
		 const struct table_commit_request *request, struct table_committed *ret)
{
	struct table_commit_request fenced = *request;
	int r = request->n_writes ? fence_add(call, ref, &fenced) : 0;

	if (r < 0)
		return r;
	r = table_txn_invoke(call, ref, &fenced, ret);
	return fence_explain(call, ref, r);
}

int fence_before_query(struct cell_call *call, struct cell_ref *ref)
{
	int r = fence_claim(call, ref);

	/* A program with queries and no tables need not be allowed to create one. */
	if (r < 0 && r != CELL_PERMISSION_DENIED)
		return r;
	for (const struct fenced *at = call->root->tables->fenced; at; at = at->next)
		if (!is_held(at->fence))
			return call_refuse(call, CELL_ABORTED, "the lock '%s' is lost",
					   at->fence->row_name +
						   strlen(at->fence->kind->name) + 1);
	return 0;
}

/* --- what the owner of a lock calls ---------------------------------------------------- */

struct cell_table_fence *cell_table_fence_new(struct cell_call *call,
					      const struct cell_table_fence_kind *kind,
					      const void *lock, const char *name,
					      uint64_t token)
{
	size_t size = strlen(kind->name) + strlen(name) + sizeof "/";
	struct cell_table_fence *fence = malloc(sizeof *fence + size);

	if (!fence) {
		(void)no_memory(cell_error_slot(call), "a fence");
		return NULL;
	}
	*fence = (struct cell_table_fence){ .kind = kind, .lock = lock, .token = token };
	(void)snprintf(fence->row_name, size, "%s/%s", kind->name, name);
	return fence;
}

void cell_table_fence_free(struct cell_table_fence *fence)
{
	for (struct fence_claim *claim; fence && (claim = fence->claims); free(claim))
		fence->claims = claim->next;
	free(fence);
}

int cell_table_fence_enter(struct cell_call *call, struct cell_table_fence *fence)
{
	struct call_tables *tables = call_tables_get(call);
	struct fenced *fenced = tables ? malloc(sizeof *fenced) : NULL;

	if (!fenced)
		return no_memory(cell_error_slot(call), "a fence");
	*fenced = (struct fenced){ .next = tables->fenced, .fence = fence };
	tables->fenced = fenced;
	return 0;
}

void cell_table_fence_leave(struct cell_call *call, const struct cell_table_fence *fence)
{
	struct fenced **at = &call->root->tables->fenced, *fenced;

	while (*at && (*at)->fence != fence)
		at = &(*at)->next;
	fenced = *at;
	cell_assert(fenced);
	*at = fenced->next;
	free(fenced);
}
