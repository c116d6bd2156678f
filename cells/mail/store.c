#include "store.h"

#include "outcome.h"
#include "privacy.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/encode.h>
#include <cell/internal/held_server.h>
#include <cell/own.h>
#include <cell/personal_message.h>
#include <cell/test_node.h>

#define KEEP_US (7 * 86400 * CELL_TIME_SECOND)

/* A lone node keeps raft tables on its disk, and celldb moves them when a cluster comes. */
CELL_LINK_OWN_HINT(.place = CELL_OWN_RAFT);

struct mail_row {
	const char *id;
	uint32_t state;
	cell_time created, due, expires;
	uint64_t token;
	size_t n_summary;
	const uint8_t *summary;
};

/* A column's number is its place: append only. */
static const struct cell_column mail_columns[] = {
	CELL_OWN_COLUMN(mail_row, id, TEXT), CELL_OWN_COLUMN(mail_row, state, UINT32),
	CELL_OWN_TIME(mail_row, created),    CELL_OWN_TIME(mail_row, due),
	CELL_OWN_TIME(mail_row, expires),    CELL_OWN_COLUMN(mail_row, token, UINT64),
	CELL_OWN_BYTES(mail_row, summary),
};
enum { BY_ID, BY_STATE, BY_CREATED, BY_DUE };
static const struct cell_table_key mail_keys[] = {
	[BY_ID] = CELL_OWN_KEY("id", true, 0),
	[BY_STATE] = CELL_OWN_KEY("state", false, 1, 2),
	[BY_CREATED] = CELL_OWN_KEY("created", false, 2),
	[BY_DUE] = CELL_OWN_KEY("due", false, 3),
	CELL_OWN_EXPIRES(4),
};
static const struct cell_own_table mails = {
	CELL_OWN_TABLE("cell_mails", mail_row, mail_columns, mail_keys),
};

/* A content has its own row, so that an attempt does not rewrite it. */
static const struct cell_own_table contents = { DUE_QUEUE_TABLE("cell_mail_contents") };
const struct cell_own_table store_settings = { DUE_QUEUE_TABLE("cell_mail_settings") };

int store_open(struct store *store, struct cell_call *call)
{
	int err = cell_own_table(call, &mails, &store->mails);

	if (err)
		return err;
	err = cell_own_table(call, &contents, &store->contents);
	if (err)
		return err;
	return cell_own_table(call, &store_settings, &store->settings);
}

int store_probe(struct cell_call *call)
{
	const struct cell_table *table;
	int err = cell_own_table_of(call, &store_settings, "celldb", MAIL_CELL, &table);

	if (err)
		return err;
	return cell_table_count(call, table, &(uint64_t){ 0 });
}

static int value_get(struct cell_call *call, const struct cell_table *table, const char *id,
		     const struct cell_message_type *type, void *ret_message)
{
	struct due_value_row row = { .id = id };
	int err = cell_table_get(call, table, BY_ID, &row, &row);
	struct cell_bytes value = { .at = row.value, .len = row.n_value };

	if (err)
		return err;
	err = cell_personal_open_message(call, &value);
	if (err)
		return err;
	return type->decode(ret_message, value.at, value.len, CELL_DECODE_BYTES_STAY,
			    cell_arena(call), cell_error_slot(call));
}

static int value_put(struct cell_call *call, const struct cell_table *table, const char *id,
		     struct cell_bytes value, cell_time expires)
{
	const struct due_value_row row = {
		.id = id, .expires = expires, .n_value = value.len, .value = value.at
	};

	if (!value.at)
		return no_memory(cell_error_slot(call), "a row of %s", table->name);
	return cell_table_put(call, table, &row);
}

/* ---- settings ---- */

int store_get_server(const struct store *store, struct cell_call *call,
		     struct mail_server *ret_server)
{
	const char *key = NULL;
	int err = CELL_NOT_FOUND;

	if (cell_node_need_test(call) < 0)
		err = held_server_key(call, &key)
			      ?: value_get(call, store->settings, key, &mail_server_type,
					   ret_server);
	if (err != CELL_NOT_FOUND)
		return err;
	*ret_server = (struct mail_server){ .url = "", .password_secret = "" };
	return 0;
}

int store_put_server(const struct store *store, struct cell_call *call,
		     const struct mail_server *server)
{
	const char *key = NULL;
	const int err = held_server_key(call, &key);

	if (err)
		return err;
	return value_put(call, store->settings, key,
			 message_encode(cell_arena(call), &mail_server_type, server),
			 MAIL_NEVER);
}

/* ---- one mail ---- */

void entry_reset(struct entry *entry, enum mail_state state)
{
	for (size_t i = 0; i < entry->summary.n_recipients; i++)
		if (entry->recipients[i].state != MAIL_STATE_SENT)
			entry->recipients[i].state = state;
	entry->summary.state = state;
	entry->summary.attempts = 0;
	entry->summary.error = entry->summary.preview = "";
	entry->due = due_clock_now();
	entry->token = 0;
}

enum due_step entry_step(const struct entry *entry)
{
	const struct due_item item = { .at = entry->due,
				       .attempts = entry->summary.attempts,
				       .is_claimed = entry->token != 0 };

	if (!state_is_queued(entry->summary.state))
		return DUE_WAIT;
	return due_step_of(&mail_rules, item, due_clock_now());
}

bool entry_has_recipient(const struct entry *entry, const char *address)
{
	for (size_t i = 0; i < entry->summary.n_recipients; i++)
		if (strcasecmp(entry->recipients[i].address, address) == 0)
			return true;
	return false;
}

static int entry_decode(const struct mail_row *row, struct cell_arena *arena,
			struct entry *entry, struct cell_error *err)
{
	struct mail_summary *summary = &entry->summary;
	int r = mail_summary_type.decode(summary, row->summary, row->n_summary, 0, arena,
					 err);

	if (r < 0)
		return r;
	if (!summary->n_recipients || summary->n_recipients > MAIL_RECIPIENTS_MAX)
		return cell_fail(err, CELL_DATA_LOSS, "mail %s is damaged", row->id);
	entry->recipients = arena_copy(arena, summary->recipients,
				       summary->n_recipients * sizeof *summary->recipients);
	if (!entry->recipients)
		return no_memory(err, "mail %s", row->id);
	summary->recipients = entry->recipients;
	entry->due = row->due;
	entry->token = row->token;
	entry->sealed = (struct cell_bytes){ .at = row->summary, .len = row->n_summary };
	return 0;
}

int entry_open(struct cell_call *call, struct entry *entry)
{
	struct mail_row row = { .id = entry->summary.id,
				.due = entry->due,
				.token = entry->token };
	struct cell_bytes summary = entry->sealed;
	int err;

	if (!cell_personal_message_is_sealed(summary))
		return 0;
	err = cell_personal_open_message(call, &summary);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "mail %s", row.id);
	row.summary = summary.at;
	row.n_summary = summary.len;
	return entry_decode(&row, cell_arena(call), entry, cell_error_slot(call));
}

int store_get(const struct store *store, struct cell_call *call, const char *id,
	      struct entry *ret_entry)
{
	struct mail_row row = { .id = id };
	int err = cell_table_get(call, store->mails, BY_ID, &row, &row);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err, "there is no mail '%s'; see: cell mail list",
				   id);
	if (err)
		return err;
	return entry_decode(&row, cell_arena(call), ret_entry, cell_error_slot(call))
		       ?: entry_open(call, ret_entry);
}

int store_get_message(const struct store *store, struct cell_call *call,
		      const struct mail_server *server, struct mail_summary *summary,
		      struct mail_message *ret_message)
{
	static const struct mail_address nobody = { .address = "cell@localhost", .name = "" };
	int err = value_get(call, store->contents, summary->id, &mail_message_type,
			    ret_message);

	if (err)
		return err;
	if (*ret_message->about &&
	    cell_mail_check(ret_message, &(struct cell_error){ 0 }) < 0)
		return cell_refuse(call, CELL_NOT_FOUND, "%s is forgotten",
				   ret_message->about);
	if (!ret_message->sender)
		ret_message->sender = server->sender ?: &nobody;
	if (!*summary->message_id)
		summary->message_id =
			cell_arena_printf(cell_arena(call), "<%s%s>", summary->id,
					  strchr(ret_message->sender->address, '@'));
	if (!summary->message_id)
		return no_memory(cell_error_slot(call), "a Message-ID");
	return 0;
}

static cell_time expiry_of(const struct entry *entry)
{
	const enum mail_state state = entry->summary.state;

	if (state_is_queued(state) || state == MAIL_STATE_FAILED)
		return MAIL_NEVER;
	return cell_time_now() + KEEP_US;
}

static int entry_put(const struct store *store, struct cell_call *call,
		     const struct entry *entry, cell_time expires)
{
	struct cell_bytes summary;
	const int err = privacy_seal_summary(call, &entry->summary, &summary);
	const struct mail_row row = {
		.id = entry->summary.id,
		.state = entry->summary.state,
		.created = entry->summary.created_us,
		.due = state_is_queued(entry->summary.state) ? entry->due : MAIL_NEVER,
		.expires = expires,
		.token = entry->token,
		.n_summary = summary.len,
		.summary = summary.at,
	};

	if (err)
		return err;
	return cell_table_put(call, store->mails, &row);
}

int store_add(const struct store *store, struct cell_call *call, const struct entry *entry,
	      struct cell_bytes message)
{
	const cell_time expires = expiry_of(entry);
	int err = entry_put(store, call, entry, expires);

	if (err || !state_has_content(entry->summary.state))
		return err;
	return value_put(call, store->contents, entry->summary.id, message, expires);
}

int store_put(const struct store *store, struct cell_call *call, const struct entry *entry)
{
	const cell_time expires = expiry_of(entry);
	struct due_value_row content = { .id = entry->summary.id };
	struct mail_row old = { .id = entry->summary.id };
	int err = cell_table_get(call, store->mails, BY_ID, &old, &old);

	if (err)
		return err;
	err = entry_put(store, call, entry, expires);
	if (err || old.expires == expires)
		return err;
	if (!state_has_content(entry->summary.state))
		return cell_table_delete(call, store->contents, &content);
	err = cell_table_get(call, store->contents, BY_ID, &content, &content);
	if (err)
		return err;
	content.expires = expires;
	return cell_table_put(call, store->contents, &content);
}

int store_delete(const struct store *store, struct cell_call *call, const char *id)
{
	struct mail_row row = { .id = id };
	int err = cell_table_get(call, store->mails, BY_ID, &row, &row);

	if (err)
		return err;
	err = cell_table_delete(call, store->mails, &row);
	if (err || !state_has_content(row.state))
		return err;
	return cell_table_delete(call, store->contents, &(struct due_value_row){ .id = id });
}

/* ---- many mails ---- */

static int walk(struct cell_call *call, struct cell_cursor cursor, store_visit_fn *visit,
		void *userdata)
{
	const struct mail_row *row;
	int r = 0, ended;

	while (r == 0 && (row = cell_cursor_next(&cursor))) {
		struct cell_arena arena;
		struct entry entry;

		cell_arena_init(&arena, 0);
		r = entry_decode(row, &arena, &entry, cell_error_slot(call));
		if (r == 0)
			r = visit(call, &entry, userdata);
		cell_arena_deinit(&arena);
	}
	ended = cell_cursor_end(&cursor);
	return r < 0 ? r : ended;
}

static struct cell_cursor state_scan(const struct store *store, struct cell_call *call,
				     enum mail_state state, cell_time newest, uint64_t limit)
{
	const struct mail_row bound = { .state = state, .created = newest };
	struct cell_scan scan = {
		.key = BY_CREATED,
		.to = &bound,
		.n_to = 1,
		.is_backwards = true,
		.limit = limit,
	};

	if (state != MAIL_STATE_ANY) {
		scan.key = BY_STATE;
		scan.from = &bound;
		scan.n_from = 1;
		scan.n_to = 2;
	}
	return cell_table_scan(call, store->mails, &scan);
}

int store_walk(const struct store *store, struct cell_call *call, enum mail_state state,
	       uint64_t limit, store_visit_fn *visit, void *userdata)
{
	return walk(call, state_scan(store, call, state, MAIL_NEVER, limit), visit, userdata);
}

struct page {
	struct entry last; /* of the page before */
	store_visit_fn *visit;
	void *userdata;
};

/* The scan begins at a time. Mails of the same time are in the order of their ids. */
static int on_page_entry(struct cell_call *call, const struct entry *entry, void *userdata)
{
	const struct page *page = userdata;
	const struct mail_summary *last = &page->last.summary;

	if (entry->summary.created_us == last->created_us &&
	    strcmp(entry->summary.id, last->id) >= 0)
		return 0;
	return page->visit(call, entry, page->userdata);
}

int store_walk_after(const struct store *store, struct cell_call *call, enum mail_state state,
		     const char *id, store_visit_fn *visit, void *userdata)
{
	struct page page = { .visit = visit, .userdata = userdata };
	const int err = store_get(store, call, id, &page.last);

	if (err)
		return err;
	return walk(call, state_scan(store, call, state, page.last.summary.created_us, 0),
		    on_page_entry, &page);
}

int store_walk_queue(const struct store *store, struct cell_call *call, cell_time from,
		     uint64_t limit, store_visit_fn *visit, void *userdata)
{
	const struct mail_row first = { .due = from }, last = { .due = MAIL_NEVER - 1 };
	const struct cell_scan scan = {
		.key = BY_DUE,
		.from = &first,
		.n_from = 1,
		.to = &last,
		.n_to = 1,
		.limit = limit,
	};

	return walk(call, cell_table_scan(call, store->mails, &scan), visit, userdata);
}

int store_count(const struct store *store, struct cell_call *call, enum mail_state state,
		uint64_t *ret_n)
{
	struct cell_cursor cursor = state_scan(store, call, state, MAIL_NEVER, 0);

	return cell_cursor_count(&cursor, ret_n);
}
