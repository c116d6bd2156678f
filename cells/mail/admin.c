/* The service Admin, and the end of a removed program's mail. */
#include "mailer.h"
#include "mime.h"
#include "smtp.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/erase.h>
#include <cell/internal/owner.h>
#include <cell/test_node.h>

#define LIST_DEFAULT 100

/* ---- finding ---- */

struct search {
	const struct mail_query *query;
	const char *program; /* NULL: any */
	const char *after;   /* NULL: from the newest */
	size_t limit;
	bool opens; /* the personal members */
	const struct places *places;
	struct mail_listing found;
};

static int on_entry(struct cell_call *call, const struct entry *stored, void *userdata)
{
	struct entry entry = *stored;
	struct search *search = userdata;
	const struct mail_query *query = search->query;
	struct mail_summary copy;
	int err;

	if (query->state && query->state != entry.summary.state)
		return 0;
	if (search->program && strcmp(search->program, entry.summary.program) != 0)
		return 0;
	if ((search->opens || *query->to) && entry_open(call, &entry) < 0)
		return cell_error(call)->code;
	if (*query->to && !entry_has_recipient(&entry, query->to))
		return 0;
	if (search->found.n_mails == search->limit) {
		search->found.more = true;
		return STORE_STOP;
	}
	if (!*entry.summary.error && entry_step(&entry) == DUE_CLAIM &&
	    places_are_stalled(search->places, &entry.summary, cell_now_ns()))
		entry.summary.error = "it " PLACES_STALLED_TEXT;
	err = message_copy(cell_arena(call), &mail_summary_type, &entry.summary, &copy,
			   cell_error_slot(call));
	if (err)
		return err;
	return cell_append(call, search->found.n_mails, search->found.mails, copy);
}

static int search_run(struct mailer *mailer, struct cell_call *call, struct search *search)
{
	const struct mail_query *query = search->query;
	struct entry entry;
	int err = queue_open_existing(mailer, call);

	search->places = &mailer->places;
	if (err == CELL_NOT_FOUND && !*query->id && !search->after)
		return 0;
	if (err)
		return err;
	if (!*query->id && search->after)
		return store_walk_after(&mailer->store, call, query->state, search->after,
					on_entry, search);
	if (!*query->id)
		return store_walk(&mailer->store, call, query->state, 0, on_entry, search);
	err = store_get(&mailer->store, call, query->id, &entry);
	if (err)
		return err;
	return on_entry(call, &entry, search);
}

static int list(struct cell_call *call, void *mailer, const struct mail_query *in,
		struct mail_listing *out)
{
	struct search search = { .query = in,
				 .after = *in->after ? in->after : NULL,
				 .limit = in->limit ?: LIST_DEFAULT,
				 .opens = true };
	const int err = owner_check(call) ?: search_run(mailer, call, &search);

	*out = search.found;
	return err;
}

static int content_show(const struct store *store, struct cell_call *call, bool wants_raw,
			struct mail_details *out)
{
	struct mail_message *message = cell_arena_alloc(cell_arena(call), sizeof *message);
	struct mail_summary summary = *out->summary;
	struct mail_server server;
	const char *raw;
	int err;

	if (!message)
		return no_memory(cell_error_slot(call), "a mail");
	err = store_get_server(store, call, &server);
	if (err)
		return err;
	err = store_get_message(store, call, &server, &summary, message);
	if (err == CELL_NOT_FOUND) /* it was sent, or its subject is forgotten */
		return 0;
	if (err)
		return err;
	if (!wants_raw) {
		out->message = message;
		return 0;
	}
	raw = mime_write(message, &summary, cell_arena(call));
	if (!raw)
		return no_memory(cell_error_slot(call), "a mail");
	out->raw = (const uint8_t *)raw;
	out->n_raw = strlen(raw);
	return 0;
}

static int show(struct cell_call *call, void *self, const struct mail_query *in,
		struct mail_details *out)
{
	struct mailer *mailer = self;
	struct search search = { .query = in, .limit = 1, .opens = true };
	const int err = owner_check(call) ?: search_run(mailer, call, &search);

	if (err)
		return err;
	if (!search.found.n_mails)
		return cell_refuse(call, CELL_NOT_FOUND, "there is no such mail");
	out->summary = search.found.mails;
	return content_show(&mailer->store, call, in->wants_raw, out);
}

/* ---- changing ---- */

enum action { ACTION_RETRY, ACTION_DROP };

struct change {
	const struct store *store;
	enum action action;
	const char *id;
};

/* CELL_NOT_FOUND if the mail needs no change. */
static int change_make(struct cell_call *call, void *userdata)
{
	const struct change *change = userdata;
	struct entry entry;
	int err;

	if (change->action == ACTION_DROP)
		return store_delete(change->store, call, change->id);
	err = store_get(change->store, call, change->id, &entry);
	if (err)
		return err;
	if (entry.summary.state == MAIL_STATE_FORGOTTEN)
		return cell_refuse(call, CELL_NOT_FOUND, "%s is forgotten",
				   entry.summary.about);
	if (entry.token || entry.summary.state == MAIL_STATE_SENT)
		return cell_refuse(call, CELL_NOT_FOUND, "mail %s was sent, or is on its way",
				   change->id);
	entry_reset(&entry, MAIL_STATE_WAITING);
	return store_put(change->store, call, &entry);
}

static int change_commit(struct cell_call *call, void *change)
{
	return cell_atomically(call, change_make, change);
}

/* Each mail has a call of its own, which frees its content. */
static int mails_change(struct mailer *mailer, struct cell_call *call, struct search *search,
			enum action action, struct mail_changed *out)
{
	struct change change = { .store = &mailer->store, .action = action };
	int err = search_run(mailer, call, search);

	if (err)
		return err;
	for (size_t i = search->found.n_mails; i-- > 0;) {
		change.id = search->found.mails[i].id;
		err = cell_call_apart(call, change_commit, &change);
		if (!err)
			out->mails++;
		else if (err != CELL_NOT_FOUND || *search->query->id)
			return err;
	}
	/* The owner may ask for the health next. The queue's task reports a failure. */
	if (mailer->is_started)
		(void)health_update(mailer, call);
	return 0;
}

static int query_change(struct mailer *mailer, struct cell_call *call,
			const struct mail_query *in, enum action action,
			struct mail_changed *out)
{
	struct search search = { .query = in, .limit = SIZE_MAX };

	if (!*in->id && !in->state)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "give a mail's id, or --state");
	return mails_change(mailer, call, &search, action, out);
}

static int drop(struct cell_call *call, void *mailer, const struct mail_query *in,
		struct mail_changed *out)
{
	return owner_check(call) ?: query_change(mailer, call, in, ACTION_DROP, out);
}

static int get_server(struct cell_call *call, void *self, struct mail_server *out)
{
	struct mailer *mailer = self;
	const int err = owner_check(call) ?: queue_open_existing(mailer, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: store_get_server(&mailer->store, call, out);
}

static int retry(struct cell_call *call, void *mailer, const struct mail_query *in,
		 struct mail_changed *out)
{
	struct mail_server server = { .url = "" };
	const int err = get_server(call, mailer, &server);

	if (err)
		return err;
	if (!*server.url)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "no server is set; see: cell mail server --help");
	return query_change(mailer, call, in, ACTION_RETRY, out);
}

static int server_check(struct cell_call *call, const struct mail_server *server)
{
	const char *password;
	int err;

	if (!*server->url && server->sender)
		return cell_mail_address_check("--from", server->sender,
					       cell_error_slot(call));
	if (!*server->url)
		return 0;
	if (cell_node_need_test(call) == 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a test's node sends no mail");
	err = smtp_server_check(server, cell_error_slot(call));
	if (err)
		return err;
	return delivery_password(call, server, &password);
}

static int set_server(struct cell_call *call, void *self, const struct mail_server *in)
{
	const struct mail_query stuck = { .id = "", .to = "", .state = MAIL_STATE_STUCK };
	struct mailer *mailer = self;
	int err = owner_check(call) ?: server_check(call, in) ?: queue_open(mailer, call);

	if (err)
		return err;
	err = store_put_server(&mailer->store, call, in);
	if (err)
		return err;
	return query_change(mailer, call, &stuck, ACTION_RETRY, &(struct mail_changed){ 0 });
}

static int get_hold(struct cell_call *call, void *self, struct mail_hold *out)
{
	struct mailer *mailer = self;
	const int err = due_queue_check_peer(&mailer->queue, call)
				?: queue_open_existing(mailer, call);

	if (err == CELL_NOT_FOUND)
		return 0;
	return err ?: due_queue_is_held(&mailer->queue, call, "", &out->is_held);
}

static int set_hold(struct cell_call *call, void *self, const struct mail_hold *in)
{
	const struct due_hold hold = { .is_held = in->is_held };
	struct mailer *mailer = self;
	int err = owner_check(call) ?: queue_open(mailer, call);

	if (err)
		return err;
	err = due_queue_set_hold(&mailer->queue, call, &hold, &(struct due_hold_report){ 0 });
	if (!err)
		mailer->queue.on_hold(call, mailer);
	return err;
}

static int join(struct cell_call *call, void *self)
{
	struct mailer *mailer = self;

	return due_queue_check_peer(&mailer->queue, call) ?: queue_open(mailer, call);
}

const struct mail_admin_handlers mailer_admin = {
	.list = list,
	.show = show,
	.retry = retry,
	.drop = drop,
	.get_server = get_server,
	.set_server = set_server,
	.get_hold = get_hold,
	.set_hold = set_hold,
	.join = join,
	.send_now = urgent_send,
};

/* ---- cell app remove --data ---- */

static int program_erase(struct mailer *mailer, struct cell_call *call, const char *program,
			 bool only_lists, struct ops_erased *out)
{
	const struct mail_query all = { .id = "", .to = "" };
	struct search search = { .query = &all, .program = program, .limit = SIZE_MAX };
	int err;

	if (only_lists)
		err = search_run(mailer, call, &search);
	else
		err = mails_change(mailer, call, &search, ACTION_DROP,
				   &(struct mail_changed){ 0 });
	if (err || !search.found.n_mails)
		return err;
	return erased_add(call, out,
			  cell_arena_printf(cell_arena(call), "mail of %s", program), NULL);
}

/* The node that has taken a mail works on the queue, so the others need not look. */
static int erase(struct cell_call *call, void *self, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	struct mailer *mailer = self;
	int err = erasure_check(call);

	if (!mailer->is_started)
		return err;
	for (size_t i = 0; !err && i < in->n_programs; i++)
		err = program_erase(mailer, call, in->programs[i], in->only_lists, out);
	return err;
}

const struct ops_eraser_handlers mailer_eraser = { .erase = erase };
