#include "mailer.h"
#include "outcome.h"

#include "core.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/due_health.h>
#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <stdio.h>
#include <stdlib.h>

/* After the end of a watch. So one that always fails causes no busy loop. */
#define WATCH_PAUSE_MS 500

/* Users mistype their addresses. Only so many refused ones point to the server. */
#define REFUSED_ADDRESSES 3
#define REFUSED_MAILS_MAX 100 /* that one look reads */

static const struct due_words words = { .work = "mail",
					.item = "a mail",
					.release = "cell mail release",
					.list = "cell mail list --state waiting" };

/* The check of health reads these facts from the queue. */
struct survey {
	struct mail_summary newest[MAIL_STATE_FAILED + 1]; /* of each state, or zeros */
	cell_time oldest_due;
	bool is_held, has_stalled;
	const char *refused[REFUSED_ADDRESSES];
	size_t n_refused;
	const char *refusal; /* the reply to the first of those */
	bool has_later_sent; /* than the refused mail that the walk has reached */
};

struct password_watch {
	struct list node;
	struct mailer *mailer;
	char secret[CELL_NAME_MAX + 1];
};

/* The watch ends if the secret is removed or revoked. The next look then reports that. */
static void password_task(struct cell_call *call, void *userdata)
{
	struct password_watch *watch = userdata;
	struct secret_watch_cursor cursor;

	cell_idle_begin(call);
	cursor = secret_watch(call, &(struct secret_name){ .name = watch->secret });
	while (secret_watch_next(&cursor))
		continue;
	(void)secret_watch_end(&cursor);
	(void)cell_sleep_ms(call, WATCH_PAUSE_MS);
	cell_idle_end(call);
	cell_event_set(&watch->mailer->wake);
	list_unlink(&watch->node);
	free(watch);
}

static int password_watch(struct mailer *mailer, struct cell_call *call, const char *secret)
{
	struct password_watch *watch;

	if (!*secret)
		return 0;
	list_walk(watch, &mailer->password_watches, struct password_watch, node)
		if (strcmp(watch->secret, secret) == 0)
			return 0;
	watch = calloc(1, sizeof *watch);
	if (!watch)
		return no_memory(cell_error_slot(call), "a watch");
	watch->mailer = mailer;
	(void)snprintf(watch->secret, sizeof watch->secret, "%s", secret);
	if (cell_spawn_task(mailer->root, password_task, watch) < 0) {
		free(watch);
		return no_memory(cell_error_slot(call), "a task");
	}
	list_append(&mailer->password_watches, &watch->node);
	return 0;
}

static int on_newest(struct cell_call *call, const struct entry *entry, void *summary)
{
	return message_copy(cell_arena(call), &mail_summary_type, &entry->summary, summary,
			    cell_error_slot(call));
}

static int on_oldest(struct cell_call *, const struct entry *entry, void *userdata)
{
	struct survey *survey = userdata;

	survey->oldest_due = entry->due;
	return STORE_STOP;
}

static int on_refused(struct cell_call *call, const struct entry *entry, void *userdata)
{
	const struct mail_summary *summary = &entry->summary;
	const char *to = *summary->about ? summary->about : summary->to;
	struct survey *survey = userdata;

	if (summary->created_us <= survey->newest[MAIL_STATE_SENT].created_us)
		survey->has_later_sent = true;
	for (size_t i = 0; i < summary->n_recipients; i++)
		if (summary->recipients[i].state == MAIL_STATE_SENT)
			survey->has_later_sent = true;
	/* A server that does not relay still takes mail for its own domains. */
	if (survey->has_later_sent && reply_blames_address(summary->error))
		return 0;
	for (size_t i = 0; i < survey->n_refused; i++)
		if (strcasecmp(survey->refused[i], to) == 0)
			return 0;
	to = cell_arena_strdup(cell_arena(call), to);
	if (!survey->refusal)
		survey->refusal = cell_arena_strdup(cell_arena(call), summary->error);
	if (!to || !survey->refusal)
		return no_memory(cell_error_slot(call), "an address");
	survey->refused[survey->n_refused++] = to;
	return survey->n_refused == REFUSED_ADDRESSES ? STORE_STOP : 0;
}

static int survey_make(const struct store *store, struct cell_call *call,
		       struct survey *survey)
{
	int err = store_walk_queue(store, call, 0, 1, on_oldest, survey);

	for (enum mail_state state = MAIL_STATE_STUCK; !err && state <= MAIL_STATE_FAILED;
	     state++)
		err = store_walk(store, call, state, 1, on_newest, &survey->newest[state]);
	if (err)
		return err;
	if (!survey->newest[MAIL_STATE_REFUSED].id)
		return 0;
	return store_walk(store, call, MAIL_STATE_REFUSED, REFUSED_MAILS_MAX, on_refused,
			  survey);
}

/* Returns as cell_fail(), or 0. */
static int trouble_find(const struct survey *survey, const struct mail_server *server,
			bool is_server, struct cell_error *trouble)
{
	const struct mail_summary *newest = survey->newest;
	const struct mail_summary *stuck = &newest[MAIL_STATE_STUCK];
	const struct mail_summary *failed = &newest[MAIL_STATE_FAILED];

	if (due_health_check_hold(due_copy_words(&words), survey->is_held, survey->oldest_due,
				  trouble) < 0)
		return trouble->code;
	if (stuck->id)
		return cell_fail(trouble, CELL_UNAVAILABLE,
				 "mail is stuck: %s; see `cell mail list --state stuck`",
				 stuck->error);
	if (failed->id)
		return cell_fail(
			trouble, CELL_UNAVAILABLE,
			"mail has failed: %.120s; run `cell mail retry --state failed`, "
			"or `cell mail drop --state failed`",
			failed->error);
	if (survey->has_stalled && !survey->is_held)
		return cell_fail(trouble, CELL_UNAVAILABLE,
				 "mail " PLACES_STALLED_TEXT "; see `%s`", words.list);
	if (due_health_check_age(&words, survey->oldest_due, due_clock_now(), trouble) < 0)
		return trouble->code;
	if (survey->n_refused == REFUSED_ADDRESSES)
		return cell_fail(
			trouble, CELL_UNAVAILABLE,
			"at least %d recipients were refused: %.100s; run `cell mail "
			"retry --state refused`, or `cell mail drop --state refused`",
			REFUSED_ADDRESSES, survey->refusal);
	if (newest[MAIL_STATE_MAILBOX].id && is_server && !*server->url &&
	    !server->wants_mailbox)
		return cell_fail(
			trouble, CELL_UNAVAILABLE,
			"mail stays in the local mailbox; to send it, run `cell mail server "
			"smtp://HOST:587 --from ADDRESS`; to keep it there, `cell mail "
			"server --mailbox`");
	return 0;
}

int health_update(struct mailer *mailer, struct cell_call *call)
{
	struct survey survey = { .oldest_due = MAIL_NEVER };
	struct cell_error trouble = { 0 };
	struct core_servers servers;
	struct mail_server server;
	const char *password;
	int err = core_get_servers(call, &servers);

	if (err)
		return err;
	err = store_get_server(&mailer->store, call, &server);
	if (err)
		return err;
	err = delivery_password(call, &server, &password)
		      ?: password_watch(mailer, call, server.password_secret);
	if (err)
		return err;
	err = due_queue_is_held(&mailer->queue, call, "", &survey.is_held)
		      ?: survey_make(&mailer->store, call, &survey);
	if (err)
		return err;
	survey.has_stalled = mailer->has_stalled;
	if (mailer->claim_trouble.code && !list_is_empty(&mailer->deliveries))
		(void)cell_fail(&trouble, CELL_UNAVAILABLE, "an attempt cannot begin: %s",
				mailer->claim_trouble.text);
	else
		(void)trouble_find(&survey, &server, servers.n_nodes > 0, &trouble);
	cell_set_health(call, trouble.text);
	return 0;
}
