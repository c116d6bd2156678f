/*
 * The inbox: a handler's transaction also stores its call's key and its reply. A repeat finds
 * that row. Two calls at once both read that there is none, so only one of them commits.
 */
#include "own.h"

#include "../libcell/call/server.h"

#include <cell/cell.h>
#include <cell/context.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/text.h>
#include <cell/outbox.h>
#include <cell/personal.h>
#include <sodium.h>
#include <stdlib.h>

#define HASH_BYTES 16
#define KEEP_S     (24 * INT64_C(3600))
#define RECHECK_MS 5000
/* Longer than that is for ever. */
#define KEEP_MAX_S (KEEP_S * 365 * 100)

struct inbox_row {
	uint8_t id[HASH_BYTES];      /* of the key and its scope */
	uint8_t request[HASH_BYTES]; /* zeros for a delivery */
	size_t n_reply;
	const uint8_t *reply;
	cell_time expires;
};

static const struct cell_column columns[] = {
	CELL_OWN_COLUMN(inbox_row, id, BLOCK),
	CELL_OWN_COLUMN(inbox_row, request, BLOCK),
	CELL_OWN_BYTES(inbox_row, reply),
	CELL_OWN_TIME(inbox_row, expires),
};
static const struct cell_table_key keys[] = { CELL_OWN_KEY("id", true, 0),
					      CELL_OWN_EXPIRES(3) };
static const struct cell_own_table inbox_table = {
	CELL_OWN_TABLE("cell_inbox", inbox_row, columns, keys),
};

struct cell_inbox {
	struct cell_call *call;
	const struct cell_method *method;
	const void *in;
	void *out;
	const struct cell_table *table; /* NULL: the call has no key */
	struct inbox_row row;
	uint8_t plain_hash[HASH_BYTES]; /* in a row from before the request was personal */
	int64_t keep_s;
	bool is_delivery;
	bool is_found;             /* after a failure */
	struct cell_atomic atomic; /* its `call` is NULL before the first run */
	struct list node;          /* among the running ones */
	struct condition ended;
};

enum { INBOX_FOUND = 1 };

/* --- keys ------------------------------------------------------------------------------ */

static void hash_add(crypto_generichash_state *state, const char *text)
{
	(void)crypto_generichash_update(state, (const uint8_t *)text, strlen(text) + 1);
}

/* The service that is named after its program is left out: a rename changes both. */
static const char *method_name(struct cell_call *call, const struct cell_method *method)
{
	const char *program = cell_own_name(call),
		   *at = text_after(method->full_name, "cell.");

	for (; at && *program && *at == (*program == '-' ? '_' : *program); at++)
		program++;
	return at && !*program && *at == '.' ? method->name : method->full_name;
}

/* Stored rows have this hash, so it never changes. */
static void id_make(const struct cell_inbox *inbox, const char *method,
		    uint8_t out[static HASH_BYTES])
{
	const struct call_root *root = inbox->call->root;
	const char *user = root->user ?: root->peer->principal;
	crypto_generichash_state state;

	(void)crypto_generichash_init(&state, NULL, 0, HASH_BYTES);
	hash_add(&state, method);
	hash_add(&state, *user ? "user" : "cell");
	hash_add(&state, *user ? user : root->peer->cell);
	(void)crypto_generichash_update(&state, root->idempotency_key,
					root->idempotency_key_len);
	(void)crypto_generichash_final(&state, out, HASH_BYTES);
}

/* A plain hash would confirm a guess. This one needs the caller's key, and a key of ours. */
static int personal_hash(struct cell_inbox *inbox)
{
	const struct call_root *root = inbox->call->root;
	const struct cell_personal_plan *plan;
	uint8_t salted[HASH_BYTES];
	const int err = personal_plan_of_request(inbox->call, &plan);

	if (err || !plan || !plan->n_fields)
		return err;
	(void)crypto_generichash(salted, sizeof salted, root->idempotency_key,
				 root->idempotency_key_len, inbox->plain_hash, HASH_BYTES);
	return cell_personal_hash(inbox->call, inbox_table.name, "request",
				  (struct cell_bytes){ .at = salted, .len = sizeof salted },
				  inbox->row.request);
}

static int request_hash(struct cell_inbox *inbox)
{
	const struct cell_arena_mark mark = cell_mark(inbox->call);
	struct cell_bytes bytes =
		message_encode(cell_arena(inbox->call), inbox->method->in, inbox->in);

	if (!bytes.at)
		return no_memory(cell_error_slot(inbox->call), "a request");
	(void)crypto_generichash(inbox->row.request, HASH_BYTES, bytes.at, bytes.len, NULL,
				 0);
	memcpy(inbox->plain_hash, inbox->row.request, HASH_BYTES);
	cell_arena_rewind(cell_arena(inbox->call), mark);
	return personal_hash(inbox);
}

/* --- calls with one key wait for each other, so that the handler seldom runs in vain --- */

static const struct cell_slot running_slot = { .size = sizeof(struct list),
					       .is_shared = true };

static struct cell_inbox *twin_find(const struct list *running,
				    const struct cell_inbox *inbox)
{
	struct cell_inbox *other;

	list_walk(other, running, struct cell_inbox, node)
		if (memcmp(other->row.id, inbox->row.id, HASH_BYTES) == 0)
			return other;
	return NULL;
}

static int running_enter(struct cell_inbox *inbox)
{
	struct list *running = cell_slot_get(inbox->call, &running_slot);
	struct cell_inbox *twin;
	int r = running ? 0 : -ENOMEM;

	if (running && !running->next)
		list_init(running);
	while (r == 0 && (twin = twin_find(running, inbox))) {
		cell_txn_give_way(inbox->call);
		r = condition_wait(&twin->ended, inbox->call);
	}
	if (r < 0)
		return call_refuse(inbox->call, r, "waiting for a call with the same key: %s",
				   cell_status_name(r));
	list_append(running, &inbox->node);
	return 0;
}

/* --- rows ------------------------------------------------------------------------------ */

/* Only a delivery says how long. A new version may decode their request otherwise. */
static int inbox_open(struct cell_inbox *inbox)
{
	struct cell_call *call = inbox->call;
	const struct served *served = cell_container_of(call->root, struct served, root);
	bool is_delivery = served->channel == CELL_CHANNEL_DELIVER;
	const char *keep = is_delivery ? cell_call_value(call, "cell-keep") : NULL;

	inbox->keep_s = keep ? strtoll(keep, NULL, 10) : KEEP_S;
	if (inbox->keep_s <= 0 || inbox->keep_s > KEEP_MAX_S)
		inbox->keep_s = KEEP_MAX_S;
	inbox->is_delivery = is_delivery;
	id_make(inbox, method_name(call, inbox->method), inbox->row.id);
	return (inbox->in && !is_delivery ? request_hash(inbox) : 0)
		       ?: own_table_open(call, &inbox_table, NULL, &inbox->table) ?: running_enter(inbox);
}

/* The call's row, if the method with the name METHOD has stored one. */
static int row_get_of(struct cell_inbox *inbox, struct cell_call *call, const char *method,
		      struct inbox_row *ret_row)
{
	struct inbox_row wanted = { 0 };

	id_make(inbox, method, wanted.id);
	return cell_table_get(call, inbox->table, 0, &wanted, ret_row);
}

/* The program may have had another name, too. So method_name() may have given either form. */
static int former_row_get(struct cell_inbox *inbox, struct cell_call *call,
			  struct inbox_row *ret_row)
{
	const struct cell_entries values = cell_call_values(inbox->call);
	int r = CELL_NOT_FOUND;

	for (size_t i = 0; r == CELL_NOT_FOUND && i < values.n; i++) {
		const char *full_name = values.items[i].value, *slash;

		if (strcmp(values.items[i].name, "cell-former-method") != 0)
			continue;
		slash = strrchr(full_name, '/');
		if (slash)
			r = row_get_of(inbox, call, slash + 1, ret_row);
		if (r == CELL_NOT_FOUND)
			r = row_get_of(inbox, call, full_name, ret_row);
	}
	return r;
}

/* Returns 0, an error, or INBOX_FOUND after it has given the stored reply. */
static int reply_find(struct cell_inbox *inbox, struct cell_call *call)
{
	struct inbox_row found;
	struct cell_bytes reply;
	int r = cell_table_get(call, inbox->table, 0, &inbox->row, &found);

	if (r == CELL_NOT_FOUND && inbox->is_delivery) {
		r = former_row_get(inbox, call, &found);
		/* That method's reply may have another type, and nobody reads it. */
		if (r == 0)
			return INBOX_FOUND;
	}
	if (r < 0)
		return r == CELL_NOT_FOUND ? 0 : r;
	if (memcmp(found.request, inbox->row.request, HASH_BYTES) != 0 &&
	    memcmp(found.request, inbox->plain_hash, HASH_BYTES) != 0)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "this idempotency key was used for another request");
	reply = (struct cell_bytes){ .at = found.reply, .len = found.n_reply };
	r = cell_personal_open_message(call, &reply);
	if (r == 0 && inbox->out)
		r = inbox->method->out->decode(inbox->out, reply.at, reply.len, 0,
					       cell_arena(inbox->call),
					       cell_error_slot(call));
	return r < 0 ? r : INBOX_FOUND;
}

static int reply_store(struct cell_inbox *inbox)
{
	struct cell_call *call = inbox->call;
	struct cell_bytes reply = { .at = (const uint8_t *)"" };
	const struct cell_personal_plan *plan;
	int err;

	if (inbox->out)
		reply = message_encode(cell_arena(call), inbox->method->out, inbox->out);
	if (!reply.at)
		return message_check_ranges(inbox->method->out, inbox->out,
					    cell_error_slot(call))
			       ?: no_memory(cell_error_slot(call), "a reply");
	err = cell_personal_plan_of_reply(call, &plan)
		      ?: cell_personal_seal_message(call, plan, CELL_PERSONAL_SEAL, &reply);
	if (err)
		return err;
	inbox->row.reply = reply.at;
	inbox->row.n_reply = reply.len;
	inbox->row.expires = cell_time_now() + inbox->keep_s * CELL_TIME_SECOND;
	return cell_table_put(call, inbox->table, &inbox->row);
}

/* The handler may have failed only because another instance has done the work meanwhile. */
static int failure_recheck(struct cell_call *apart, void *userdata)
{
	struct cell_inbox *inbox = userdata;

	inbox->is_found = reply_find(inbox, cell_within_ms(apart, RECHECK_MS)) == INBOX_FOUND;
	return 0;
}

/* --- the wrapper ----------------------------------------------------------------------- */

struct cell_inbox *cell_inbox_begin(struct cell_call *call, const void *in, void *out)
{
	struct cell_inbox *inbox = cell_arena_alloc(cell_arena(call), sizeof *inbox);

	if (inbox)
		*inbox = (struct cell_inbox){ call, cell_call_method(call), in, .out = out };
	else
		(void)no_memory(cell_error_slot(call), "the inbox");
	return inbox;
}

/* A transaction has begun. Whether the handler is to run in it; else *ERR is the result. */
static bool run_begin(struct cell_inbox *inbox, int *err)
{
	int r = inbox->atomic.err;

	if (inbox->out)
		memset(inbox->out, 0, inbox->method->out->size);
	if (r == 0 && inbox->table)
		r = reply_find(inbox, inbox->call);
	*err = r < 0 ? r : 0;
	return r == 0;
}

bool cell_inbox_next(struct cell_inbox *inbox, int *err)
{
	bool has_run = inbox && inbox->atomic.call;

	if (!has_run) {
		*err = !inbox                               ? -ENOMEM
		       : inbox->call->root->idempotency_key ? inbox_open(inbox)
							    : 0;
		if (*err)
			return false;
		inbox->atomic = cell_atomic_begin(inbox->call);
		if (run_begin(inbox, err))
			return true;
	} else if (*err == 0 && inbox->table) {
		*err = reply_store(inbox);
	}
	while (cell_atomic_again(&inbox->atomic, err))
		if (run_begin(inbox, err))
			return true;
	if (!inbox->table)
		return false;
	/* In a call of its own, so that the handler's error keeps its details. */
	if (*err < 0 && has_run && !cell_call_is_cancelled(inbox->call))
		(void)cell_call_apart(inbox->call, failure_recheck, inbox);
	*err = inbox->is_found ? 0 : *err;
	list_unlink(&inbox->node);
	condition_wake(&inbox->ended);
	return false;
}

int cell_inbox_start(struct cell_call *call, void *)
{
	const struct cell_table *table;

	return own_table_open(call, &inbox_table, NULL, &table);
}
