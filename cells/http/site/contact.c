#include "contact.h"

#include "../door.h"
#include "majority.cell.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/ticket.h>
#include <cell/log.h>

#define PAUSE_MS 1000
/* A check waits so long. A new door should not fail it for an election. */
#define FIRST_ANSWER_MS 4000
#define FRESH_ANSWER_MS 400
/* The answer waits for an election. */
#define ASK_MS 70000
/* consensus takes about two more seconds to notice the loss. */
#define PATIENCE_MS 8000
/* Longer than a balancer's interval. Without a balancer, the door rests. */
#define WATCH_MS 330000

static int resolver_ask(const struct door *door, struct cell_call *call,
			struct majority_answer *ret_answer)
{
	struct route_table *table = door->table;
	struct majority_question question = { 0 };
	const char **cells = NULL;
	int err = 0;

	for (size_t i = 0; !err && i < table->n_cells; i++)
		err = cell_append(call, question.n_cells, cells, table->cells[i].ref.cell);
	/* An application may have taken the routes of auth. */
	if (!err && table->needs_auth && !table->auth)
		err = cell_append(call, question.n_cells, cells, (const char *)AUTH_CELL);
	if (err)
		return err;
	question.cells = cells;
	table->n_refs++;
	err = majority_check(cell_within_ms(cell_to(call, door->resolver, 0), ASK_MS),
			     &question, ret_answer);
	route_table_unref(table);
	return err;
}

static void contact_note(struct contact *contact, const struct majority_answer *answer)
{
	contact->is_known = true;
	contact->is_lacking = answer->is_lacking;
	if (contact->is_lost && !answer->is_lacking) {
		cell_log(CELL_LOG_INFO, "ready", "majority_back", NULL);
		contact->is_lost = false;
	} else if (!contact->is_lost && answer->lacking_ms >= PATIENCE_MS) {
		cell_log(CELL_LOG_WARN, "ready", "no_majority", "needed_by=%s",
			 answer->needed_by);
		contact->is_lost = true;
	}
}

static void watch_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct door *door = userdata;
	struct contact *contact = &door->ready.contact;

	cell_idle_begin(call);
	do {
		struct majority_answer answer = { 0 };
		const int err = resolver_ask(door, call, &answer);

		/* Without an answer, the last one holds. An older resolver has none to give,
		 * and neither has one that is not installed. */
		if (!err || err == CELL_UNIMPLEMENTED || err == CELL_NOT_FOUND)
			contact_note(contact, &answer);
		condition_wake(&contact->answered);
		cell_rewind(call, mark);
	} while (!cell_sleep_ms(call, PAUSE_MS) &&
		 (contact->is_lacking ||
		  clock_ms(CLOCK_MONOTONIC) < contact->watched_until_ms));
	cell_idle_end(call);
	contact->watched_until_ms = 0;
}

void contact_watch(struct door *door, struct cell_call *call)
{
	struct contact *contact = &door->ready.contact;
	const bool has_task = contact->watched_until_ms != 0;

	if (!*door->resolver) {
		contact->is_known = true;
		return;
	}
	contact->watched_until_ms = clock_ms(CLOCK_MONOTONIC) + WATCH_MS;
	if (!has_task && cell_spawn_task(call, watch_task, door) < 0)
		contact->watched_until_ms = 0;
	else if (!contact->is_known)
		(void)condition_wait_ms(&contact->answered, call, FIRST_ANSWER_MS);
	else if (!has_task)
		(void)condition_wait_ms(&contact->answered, call, FRESH_ANSWER_MS);
}
