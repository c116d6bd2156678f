#include "fence.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <celldb.cell.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* Claims that are kept. A database that lacks more gets the whole table. */
#define RECENT_MAX 4096
#define RETRY_MS   20

struct claim {
	struct split_token token;
	char names[];
};

struct fences {
	struct database *local;
	uint64_t n_claims;                /* since the start */
	struct claim *recent[RECENT_MAX]; /* by their numbers, in a ring */
};

struct fences *fences_new(struct database *local)
{
	struct fences *fences = calloc(1, sizeof *fences);

	if (fences)
		fences->local = local;
	return fences;
}

void fences_free(struct fences *fences)
{
	for (size_t i = 0; fences && i < RECENT_MAX; i++)
		free(fences->recent[i]);
	free(fences);
}

/* A row, or a key, of STORE's table as a token in CALL. */
static int token_of(struct cell_call *call, const char *store, const uint8_t *row, size_t len,
		    struct split_token *ret)
{
	int r = split_token_type.decode(ret, row, len, 0, cell_arena(call),
					cell_error_slot(call));

	ret->store = store;
	return r;
}

/* ---- claims ---- */

static int claim_add(struct fences *fences, struct cell_call *call, struct split_token token)
{
	struct claim *claim =
		malloc(sizeof *claim + strlen(token.store) + strlen(token.lock) + 2);
	struct claim **slot = &fences->recent[fences->n_claims % RECENT_MAX];
	char *lock;

	if (!claim)
		return no_memory(cell_error_slot(call), "a fencing token");
	lock = stpcpy(claim->names, token.store) + 1;
	(void)stpcpy(lock, token.lock);
	claim->token = (struct split_token){ .store = claim->names,
					     .lock = lock,
					     .token = token.token };
	free(*slot);
	*slot = claim;
	fences->n_claims++;
	return 0;
}

/* A claim is a commit of one put. The database says what is wrong with any other. */
int fences_note(struct fences *fences, struct cell_call *call,
		const struct table_commit_request *commit)
{
	struct split_token token;

	if (commit->n_tables != 1 || commit->n_writes != 1 ||
	    !table_is_fence(commit->tables) ||
	    token_of(call, commit->tables->store, commit->writes->row, commit->writes->n_row,
		     &token) < 0 ||
	    !token.token)
		return 0;
	return claim_add(fences, call, token);
}

/* ---- bringing them ---- */

struct bringing {
	struct sink sink;
	struct cell_call *call;
	struct replica *replica;
	const char *store;
};

static int tokens_send(const struct bringing *to, const struct split_token *tokens, size_t n)
{
	const struct split_tokens in = { .n_tokens = n, .tokens = tokens };
	struct split_tokens out = { 0 };
	const struct request request = {
		.op = OP_FENCE, .peer = REQUEST_OWNER, .in = &in, .out = &out
	};

	for (;;) {
		int r = replica_serve(to->replica, to->call, &request);

		if (r != CELL_ABORTED)
			return r;
		r = cell_sleep_ms(to->call, RETRY_MS);
		if (r)
			return r;
	}
}

static int on_rows(struct sink *sink, const void *item)
{
	const struct bringing *to = cell_container_of(sink, struct bringing, sink);
	struct cell_arena_mark mark = cell_mark(to->call);
	const struct table_rows *rows = item;
	struct split_token *tokens =
		cell_arena_calloc(cell_arena(to->call), rows->n_rows, sizeof *tokens);
	int r = 0;

	if (!tokens)
		return no_memory(cell_error_slot(to->call), "fencing tokens");
	for (size_t i = 0; r == 0 && i < rows->n_rows; i++)
		r = token_of(to->call, to->store, rows->rows[i].at, rows->rows[i].len,
			     &tokens[i]);
	if (r == 0 && rows->n_rows)
		r = tokens_send(to, tokens, rows->n_rows);
	cell_rewind(to->call, mark);
	return r;
}

static int tables_bring(struct fences *fences, struct bringing *to)
{
	const struct celldb_tables_query all = { .store = "" };
	struct celldb_table_list list = { 0 };
	const struct request listing = {
		.op = OP_LIST, .peer = REQUEST_OWNER, .in = &all, .out = &list
	};
	int r = database_serve(fences->local, to->call, &listing);

	for (size_t i = 0; r == 0 && i < list.n_tables; i++) {
		const struct table_table_ref table = { .store = list.tables[i].store,
						       .name = FENCE_TABLE };
		const struct table_scan_request scan = { .table = &table, .where = "" };
		const struct request request = {
			.op = OP_SCAN, .peer = REQUEST_OWNER, .in = &scan, .sink = &to->sink
		};

		to->store = table.store;
		if (strcmp(list.tables[i].name, FENCE_TABLE) == 0)
			r = database_serve(fences->local, to->call, &request);
	}
	return r;
}

/* Copy the last N claims into CALL, since the ring may change while they are sent. */
static int claims_copy(const struct fences *fences, struct cell_call *call, size_t n,
		       struct split_token **ret)
{
	struct cell_arena *arena = cell_arena(call);
	struct split_token *tokens = cell_arena_calloc(arena, n, sizeof *tokens);

	*ret = tokens;
	if (!tokens)
		return no_memory(cell_error_slot(call), "fencing tokens");
	for (size_t i = 0; i < n; i++) {
		tokens[i] = fences->recent[(fences->n_claims - 1 - i) % RECENT_MAX]->token;
		tokens[i].store = cell_arena_strdup(arena, tokens[i].store);
		tokens[i].lock = cell_arena_strdup(arena, tokens[i].lock);
		if (!tokens[i].store || !tokens[i].lock)
			return no_memory(cell_error_slot(call), "fencing tokens");
	}
	return 0;
}

/* The table may lack a claim that is not written yet, so the ring is always sent too. */
static int bring(struct fences *fences, struct cell_call *call, struct replica *replica,
		 struct replica_fences *brought)
{
	struct bringing to = { .sink.send = on_rows, .call = call, .replica = replica };
	uint64_t n_claims = fences->n_claims;
	uint64_t n = n_claims - brought->n_claims;
	size_t n_recent = n < RECENT_MAX ? n : RECENT_MAX;
	struct cell_arena_mark mark;
	struct split_token *tokens;
	int r;

	if (brought->has_table && !n)
		return 0;
	mark = cell_mark(call);
	r = claims_copy(fences, call, n_recent, &tokens);
	if (r == 0 && n)
		r = tokens_send(&to, tokens, n_recent);
	if (r == 0 && (!brought->has_table || n > RECENT_MAX))
		r = tables_bring(fences, &to);
	cell_rewind(call, mark);
	if (r == 0 && n_claims >= brought->n_claims) {
		brought->has_table = true;
		brought->n_claims = n_claims;
	}
	return r;
}

/* A stale read needs no majority, and a new token may be waiting for a decision. */
static bool uses_rows(const struct request *request)
{
	const struct split_part *part = request->in;

	switch (request->op) {
	case OP_GET:
	case OP_COUNT:
	case OP_SCAN: return !request->max_age_ms;
	case OP_QUERY:
	case OP_COMMIT: return true;
	case OP_PART: return part->step != SPLIT_PART_STEP_ASK;
	default: return false;
	}
}

int fences_bring(void *self, struct cell_call *call, struct replica *replica,
		 struct replica_fences *brought, const struct request *request)
{
	if (!uses_rows(request))
		return 0;
	return bring(self, call, replica, brought);
}

/* ---- commits ---- */

/* The local row with this KEY. Its token is 0 if there is none. */
static int row_get(struct fences *fences, struct cell_call *call,
		   const struct catalog_peer *peer, const char *store, struct cell_bytes key,
		   struct split_token *ret_token, uint64_t *ret_version)
{
	const struct table_table_ref table = { .store = store, .name = FENCE_TABLE };
	const struct table_get_request in = { .table = &table,
					      .n_key = key.len,
					      .key = key.at };
	struct table_get_reply out = { 0 };
	int r = database_serve(fences->local, call,
			       &(struct request){
				       .op = OP_GET, .peer = *peer, .in = &in, .out = &out });

	*ret_version = out.version;
	if (r < 0)
		return r;
	if (out.found)
		return token_of(call, store, out.row, out.n_row, ret_token);
	return token_of(call, store, key.at, key.len, ret_token);
}

int fences_read(struct fences *fences, struct cell_call *call,
		const struct catalog_peer *peer, const struct table_commit_request *whole,
		const struct plan *plan, const struct split_token **ret_tokens)
{
	struct split_token *tokens =
		cell_arena_calloc(cell_arena(call), plan->n_fences, sizeof *tokens);
	int r = 0;

	if (!tokens)
		return no_memory(cell_error_slot(call), "fencing tokens");
	for (size_t i = 0; r == 0 && i < plan->n_fences; i++) {
		const struct table_row_read *read = &plan->fences[i];
		uint64_t version;

		r = row_get(fences, call, peer, whole->tables[read->table].store,
			    (struct cell_bytes){ .len = read->n_key, .at = read->key },
			    &tokens[i], &version);
		if (version != read->version)
			tokens[i].token = 0;
	}
	*ret_tokens = tokens;
	return r;
}

/* Write NEWER to the local table, as a holder would. If that fails, the next refusal tries
 * again. */
static void learn(struct fences *fences, struct cell_call *call,
		  const struct split_token *newer)
{
	struct split_token ours = { .store = "", .lock = newer->lock };
	struct cell_bytes key = message_encode(cell_arena(call), &split_token_type, &ours);
	struct table_row_read read = { .n_key = key.len, .key = key.at };
	struct cell_bytes row;
	uint8_t id[16];

	ours.token = newer->token;
	row = message_encode(cell_arena(call), &split_token_type, &ours);
	if (!key.at || !row.at)
		return;
	if (row_get(fences, call, &REQUEST_OWNER, newer->store, key, &ours, &read.version) <
	    0)
		return;
	if (ours.token >= newer->token)
		return;
	randombytes_buf(id, sizeof id);
	const struct table_commit_request claim = {
		.n_id = sizeof id,
		.id = id,
		.n_tables = 1,
		.tables = &(struct table_table_ref){ .store = newer->store,
						     .name = FENCE_TABLE },
		.n_reads = 1,
		.reads = &read,
		.n_writes = 1,
		.writes = &(struct table_write){ .n_row = row.len, .row = row.at },
	};
	(void)database_serve(fences->local, call,
			     &(struct request){ .op = OP_COMMIT,
						.peer = REQUEST_OWNER,
						.in = &claim,
						.out = &(struct table_committed){ 0 } });
}

int fences_refuse(struct fences *fences, struct cell_call *call,
		  const struct split_token *newer)
{
	learn(fences, call, newer);
	return cell_refuse(call, CELL_ABORTED, "the token of the lock '%s' has changed",
			   newer->lock);
}
