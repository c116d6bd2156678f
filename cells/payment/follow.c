/*
 * Reads the lists of each account at Stripe, from its stored position. One node at a time
 * does so, under a lease. Two at once would do no harm: a page may be compared twice.
 */
#include "position.h"
#include "state.h"
#include "stripe.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/due_health.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS   30000
#define RENEW_US       (5 * CELL_TIME_SECOND)

/* It stays when its task ends. */
struct follower {
	struct list node;
	struct payments *all;
	char account[CELL_NAME_MAX + 1];
	bool is_running, has_run;
	bool goes_on;     /* its task has a further page to read */
	uint64_t version; /* of the position that it has stored */
	uint64_t retry_ms, retry_at_ns;
	struct cell_error trouble; /* while it has a `retry_ms` */
	/* The intents that this node has seen in one reconciliation. Each saves a request. */
	void *listed; /* a tree of tsearch() */
	uint64_t listed_round;
};

/* NULL without memory. */
static struct follower *follower_of(struct payments *all, const char *account)
{
	struct follower *follower;

	list_walk(follower, &all->followers, struct follower, node)
		if (strcmp(follower->account, account) == 0)
			return follower;
	follower = calloc(1, sizeof *follower);
	if (!follower)
		return NULL;
	follower->all = all;
	(void)snprintf(follower->account, sizeof follower->account, "%s", account);
	list_append(&all->followers, &follower->node);
	return follower;
}

/* If the mesh has payments already, their events may be gone. */
static int position_open(struct payments *all, struct cell_call *call, const char *account,
			 struct payment_position *position)
{
	struct payment_listing listing;
	int err = store_get_position(&all->store, call, account, "", position);

	if (err || position->version)
		return err;
	err = store_list(&all->store, call, &(struct payment_query){ .limit = 1 }, &listing);
	if (err)
		return err;
	position->read_us = due_clock_now();
	if (listing.n_payments)
		position_reconcile(position);
	return 0;
}

/* ---- the task of one account ---- */

static int position_save(struct follower *follower, struct cell_call *call,
			 struct payment_position *position)
{
	const int err = store_swap_position(&follower->all->store, call, position);

	if (!err)
		follower->version = position->version;
	return err;
}

/* The release before holds drops the dispute of each payment that it writes. */
static int upgrade_note(struct payments *all, struct cell_call *call,
			struct payment_position *position)
{
	struct due_hold_report report = { 0 };
	const int err = due_queue_check_release(&all->queue, call, "drop disputes", &report);

	if (err && err != CELL_FAILED_PRECONDITION)
		return err;
	if (err || (report.n_unasked && !position->version)) {
		position->has_old_node = true;
	} else if (position->has_old_node && !report.n_unasked) {
		position->has_old_node = false;
		position_reconcile(position);
	}
	return 0;
}

static int lease_take(struct follower *follower, struct cell_call *call,
		      struct payment_position *position)
{
	const cell_time now = due_clock_now();
	int err;

	if (follower->has_run && !position_is_due(position, now))
		return CELL_ABORTED;
	err = upgrade_note(follower->all, call, position);
	if (err)
		return err;
	if (position_has_gap(position, now))
		position_reconcile(position);
	position->next_us = due_lease_end(&payment_rules, now);
	return position_save(follower, call, position);
}

/* A page may take minutes. Without this, two nodes would take it from each other for ever. */
static int lease_renew(struct follower *follower, struct cell_call *call,
		       struct payment_position *position)
{
	const cell_time end = due_lease_end(&payment_rules, due_clock_now());

	if (end - position->next_us < RENEW_US)
		return 0;
	position->next_us = end;
	return position_save(follower, call, position);
}

static int id_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Without memory, Stripe is asked once more. */
static void listed_add(struct follower *follower, const char *id)
{
	char *copy = strdup(id);
	char **found = copy ? tsearch(copy, &follower->listed, id_compare) : NULL;

	if (!found || *found != copy)
		free(copy);
}

static int list_compare(struct follower *follower, struct stripe *stripe,
			struct payment_position *position, json_t **ret_items,
			const char **ret_next)
{
	struct cell_call *call = stripe->call;
	int err = stripe_page_at(stripe, position, ret_items, ret_next);

	for (size_t i = 0; !err && i < json_array_size(*ret_items); i++) {
		const json_t *item = json_array_get(*ret_items, i);

		if (position->list == PAYMENT_LIST_INTENTS)
			listed_add(follower, protocol_text(item, "id"));
		err = lease_renew(follower, call, position)
			      ?: compare_item(follower->all, call, item, position);
	}
	return err;
}

static int table_compare(struct follower *follower, struct stripe *stripe,
			 struct payment_position *position, const char **ret_next)
{
	struct payment_listing page;
	int err =
		store_list_after(&follower->all->store, stripe->call, position->after, &page);

	for (size_t i = 0; !err && i < page.n_payments; i++) {
		const struct payment_record *record = &page.payments[i];

		*ret_next = record->id;
		if (record->in_ledger || !*record->provider_id ||
		    strcmp(record->account, position->account) != 0 ||
		    tfind(record->provider_id, &follower->listed, id_compare))
			continue;
		err = lease_renew(follower, stripe->call, position)
			      ?: compare_unlisted(follower->all, stripe, record, position);
	}
	return err;
}

static int page_compare(struct follower *follower, struct cell_call *call,
			struct payment_position *position)
{
	const struct payment_position before = *position;
	const cell_time now = due_clock_now();
	struct payment_account account;
	struct stripe stripe = { .call = call, .account = &account, .only_reads = true };
	json_auto_t *items = NULL;
	const char *next = "";
	int err = account_find(follower->all, call, position->account, "", &account);

	if (err || !*account.url)
		return err;
	if (follower->listed_round != position->round ||
	    position->list == PAYMENT_LIST_EVENTS) {
		tdestroy(follower->listed, free);
		follower->listed = NULL;
		follower->listed_round = position->round;
	}
	if (position->list == PAYMENT_LIST_TABLE)
		err = table_compare(follower, &stripe, position, &next);
	else
		err = list_compare(follower, &stripe, position, &items, &next);
	if (!err) {
		follower->goes_on = position_advance(position, items, next, now);
		return 0;
	}
	/* The page comes again. */
	position->compared = before.compared;
	position->missing = before.missing;
	position->foreign = before.foreign;
	return err;
}

/* CELL_ABORTED if somebody else has the position now. */
static int page_follow(struct cell_call *call, void *userdata)
{
	struct follower *follower = userdata;
	struct payments *all = follower->all;
	struct payment_position position;
	struct cell_error why;
	bool is_held = false;
	int err = due_queue_is_held(&all->queue, call, "", &is_held)
			  ?: position_open(all, call, follower->account, &position);

	follower->goes_on = false;
	if (err || is_held)
		return err;
	if (!follower->version || follower->version != position.version)
		err = lease_take(follower, call, &position);
	follower->has_run = true;
	if (err)
		return err;
	err = page_compare(follower, call, &position);
	if (!err && follower->goes_on)
		position.next_us = due_lease_end(&payment_rules, due_clock_now());
	if (!err)
		return position_save(follower, call, &position);
	/* Another node may reach Stripe. */
	why = *cell_error(call);
	position.next_us = 0;
	if (position_save(follower, call, &position) == CELL_ABORTED)
		return CELL_ABORTED;
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", why.text);
}

static void follow_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct follower *follower = userdata;
	int err;

	cell_idle_begin(call);
	follower->version = 0;
	do {
		cell_rewind(call, mark);
		err = cell_call_apart(call, page_follow, follower);
		if (!err)
			follower->retry_ms = 0;
	} while (!err && follower->goes_on);
	if (err && err != CELL_ABORTED) {
		follower->trouble = *cell_error(call);
		follower->retry_ms =
			backoff_next(follower->retry_ms, RETRY_FIRST_MS, RETRY_MAX_MS);
		follower->retry_at_ns = cell_now_ns() + follower->retry_ms * 1000000;
	}
	cell_idle_end(call);
	follower->is_running = false;
	cell_event_set(&follower->all->wake);
}

static int follower_start(struct follower *follower, struct cell_call *call,
			  const struct payment_position *position, cell_time *next)
{
	const uint64_t now_ns = cell_now_ns();
	const cell_time now = due_clock_now();

	if (follower->is_running)
		return 0;
	if (follower->has_run && !position_is_due(position, now)) {
		*next = MIN(*next, position->next_us);
		return 0;
	}
	if (now_ns < follower->retry_at_ns) {
		*next = MIN(*next, now + (cell_time)(follower->retry_at_ns - now_ns) / 1000);
		return 0;
	}
	follower->is_running = true;
	if (cell_spawn_task(follower->all->root, follow_task, follower) == 0)
		return 0;
	follower->is_running = false;
	return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no room for another task");
}

/* ---- reconciliations ---- */

static int reconciliation_begin(struct payments *all, struct cell_call *call,
				const char *account, bool recovers, bool is_restored)
{
	struct follower *follower = follower_of(all, account);
	struct payment_position position;
	int err;

	if (!follower)
		return no_memory(cell_error_slot(call), "an account");
	do {
		err = position_open(all, call, account, &position);
		if (err)
			return err;
		position_reconcile(&position);
		position.recovers |= recovers;
		position.is_restored |= is_restored;
		position.may_have_twin |= is_restored;
		err = store_swap_position(&all->store, call, &position);
	} while (err == CELL_ABORTED);
	follower->retry_ms = follower->retry_at_ns = 0;
	return err;
}

int follow_reconcile(struct payments *all, struct cell_call *call, bool recovers,
		     bool is_restored)
{
	struct payment_accounts known;
	int err = store_get_accounts(&all->store, call, &known);

	for (size_t i = 0; !err && i < known.n_accounts; i++)
		if (*known.accounts[i].url)
			err = reconciliation_begin(all, call, known.accounts[i].name,
						   recovers, is_restored);
	return err;
}

static const char *restored_path(char path[static PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/" RESTORED_NOTICE_FILE,
		       cell_state_folder() ?: ".");
	return path;
}

bool follow_is_restored(void)
{
	char path[PATH_MAX];

	return path_exists(restored_path(path));
}

/* The file goes after the position has the news, so it is read first. */
int follow_is_behind(struct payments *all, struct cell_call *call, const char *account,
		     bool *ret_is_behind)
{
	const bool has_file = follow_is_restored();
	struct payment_position position;
	const int err = store_get_position(&all->store, call, account, "", &position);

	if (!err)
		*ret_is_behind = has_file || position.is_restored;
	return err;
}

/* The positions keep the news, so that all nodes know it. */
static int restore_take(struct payments *all, struct cell_call *call)
{
	char path[PATH_MAX];

	if (!follow_is_restored())
		return 0;
	return follow_reconcile(all, call, true, true)
		       ?: path_remove(restored_path(path), cell_error_slot(call));
}

/* ---- programs that have missed events ---- */

/* CELL_NOT_FOUND if it is so already. */
static int gap_set(struct payments *all, struct cell_call *call, const char *account,
		   const char *program, bool has_gap)
{
	struct payment_position position, before;
	int err;

	do {
		err = position_open(all, call, account, &before);
		if (err)
			return err;
		if (strings_have(before.gaps, before.n_gaps, program) == has_gap)
			return CELL_NOT_FOUND;
		position = before;
		position.gaps = NULL;
		position.n_gaps = 0;
		position.next_us = 0; /* this write ends a lease */
		for (size_t i = 0; !err && i < before.n_gaps; i++)
			if (strcmp(before.gaps[i], program) != 0)
				err = cell_append(call, position.n_gaps, position.gaps,
						  before.gaps[i]);
		if (!err && has_gap)
			err = cell_append(call, position.n_gaps, position.gaps, program);
		if (!err)
			err = store_swap_position(&all->store, call, &position);
	} while (err == CELL_ABORTED);
	return err;
}

int follow_add_gap(struct payments *all, struct cell_call *call, const char *account,
		   const char *program)
{
	const int err = gap_set(all, call, account, program, true);

	return err == CELL_NOT_FOUND ? 0 : err;
}

int follow_dismiss_gap(struct payments *all, struct cell_call *call, const char *program)
{
	struct payment_accounts known;
	bool is_found = false;
	int err = store_get_accounts(&all->store, call, &known);

	if (err)
		return err;
	for (size_t i = 0; i < known.n_accounts; i++) {
		err = gap_set(all, call, known.accounts[i].name, program, false);
		if (err && err != CELL_NOT_FOUND)
			return err;
		is_found |= !err;
	}
	err = is_found ? 0 : twin_dismiss(all, call, program);
	if (err != CELL_NOT_FOUND)
		return err;
	return cell_refuse(call, CELL_NOT_FOUND,
			   "there is no such payment; see: cell payment list");
}

/* ---- all accounts ---- */

int follow_list(struct payments *all, struct cell_call *call,
		struct payment_positions *ret_positions)
{
	struct payment_accounts known;
	int err = store_get_accounts(&all->store, call, &known);

	*ret_positions = (struct payment_positions){ 0 };
	for (size_t i = 0; !err && i < known.n_accounts; i++) {
		const struct follower *follower;
		struct payment_position position;

		if (!*known.accounts[i].url)
			continue;
		follower = follower_of(all, known.accounts[i].name);
		if (!follower)
			return no_memory(cell_error_slot(call), "an account");
		err = store_get_position(&all->store, call, follower->account, "", &position);
		if (err)
			return err;
		/* One lost reply is no news. */
		position.error = "";
		if (follower->retry_ms > RETRY_FIRST_MS)
			position.error = error_text_copy(call, &follower->trouble);
		err = cell_append(call, ret_positions->n_accounts, ret_positions->accounts,
				  position);
	}
	return err;
}

static void report_add(struct follow_report *report, const struct payment_position *position,
		       bool is_held)
{
	const char *reason = *position->error ? position->error : "wait until that has ended";
	static const struct due_words words = { .release = "cell payment release" };
	struct cell_error held;

	(void)cell_fail(&held, CELL_UNAVAILABLE, "the queue is held; run: %s",
			due_copy_words(&words)->release);
	if (is_held)
		reason = held.text;
	if (position->has_twin)
		(void)cell_fail(
			&report->twin, CELL_UNAVAILABLE,
			"another mesh charges with %s, so new charges wait; if that is the original, run `cell payment hold`, "
			"and set the key of another account; if not, run `cell payment dismiss %s`",
			position->account, position->account);
	if (position->is_restored)
		(void)cell_fail(
			&report->restored, CELL_UNAVAILABLE,
			"the restored payments of %s are not compared with Stripe yet: %s",
			position->account, reason);
	if (position->n_gaps)
		(void)cell_fail(
			&report->gap, CELL_UNAVAILABLE,
			"a program has read no events for 30 days, and Stripe has dropped the older ones; "
			"check its orders against `cell payment list`, then run `cell payment dismiss %s`",
			*position->gaps);
	if (!is_held && *position->error &&
	    due_is_overdue(position->read_us + POSITION_PAUSE_US, due_clock_now()))
		(void)cell_fail(&report->stalled, CELL_UNAVAILABLE,
				"Stripe's events of %s cannot be read: %s", position->account,
				reason);
}

int follow_look(struct payments *all, struct cell_call *call, struct follow_report *report,
		cell_time *next)
{
	struct payment_positions positions;
	bool is_held = false;
	int err = restore_take(all, call) ?: follow_list(all, call, &positions);

	if (!err && positions.n_accounts)
		err = due_queue_is_held(&all->queue, call, "", &is_held);
	for (size_t i = 0; !err && i < positions.n_accounts; i++) {
		const struct payment_position *position = &positions.accounts[i];

		report_add(report, position, is_held);
		if (!is_held)
			err = follower_start(follower_of(all, position->account), call,
					     position, next);
	}
	return err;
}

void follow_free(struct payments *all)
{
	while (!list_is_empty(&all->followers)) {
		struct follower *follower =
			list_entry(all->followers.next, struct follower, node);

		list_unlink(&follower->node);
		tdestroy(follower->listed, free);
		free(follower);
	}
}
