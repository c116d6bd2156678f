#include "broken.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <stdio.h>
#include <stdlib.h>

/* A statement beyond these is noted when it fails again and there is room. */
#define STATEMENTS_MAX 32
/* Health quotes so many bytes of a statement. */
#define QUOTED_MAX 160

struct broken_statement {
	struct broken_statement *next;
	uint64_t instance;
	char program[64];
	char revision[32]; /* the instance's label; "" until it is known, or if it has none */
	bool is_used;      /* by a running program, at the last look */
	bool is_over;
	char text[];
};

/* A column, a table, a function or a schema is missing. */
static bool lacks_something(const struct pg_session *session)
{
	return pg_fault_is(session, "42703") || pg_fault_is(session, "42P01") ||
	       pg_fault_is(session, "42883") || pg_fault_is(session, "3F000");
}

void broken_note(struct broken *broken, struct cell_call *call,
		 const struct pg_session *session, const char *text)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct broken_statement *it;

	/* A process outside may be a command, with a statement that somebody has typed. */
	if (!lacks_something(session) || peer->is_outside || broken->n == STATEMENTS_MAX)
		return;
	for (it = broken->first; it; it = it->next)
		if (it->instance == peer->instance && strcmp(it->text, text) == 0)
			return;
	it = calloc(1, sizeof *it + strlen(text) + 1);
	if (!it)
		return;
	(void)snprintf(it->program, sizeof it->program, "%s", peer->cell);
	memcpy(it->text, text, strlen(text));
	it->instance = peer->instance;
	it->next = broken->first;
	broken->first = it;
	broken->n++;
}

/* All instances of a revision have the same statements. */
static void use_note(struct broken_statement *it, const struct core_instance_info *info)
{
	const char *label = info->n_labels ? info->labels[0] : "";
	const bool is_same = info->instance == it->instance;

	if (strcmp(info->cell, it->program) != 0)
		return;
	if (is_same && starts_with(label, "revision="))
		(void)snprintf(it->revision, sizeof it->revision, "%s", label);
	it->is_used |= is_same || (*it->revision && strcmp(it->revision, label) == 0);
}

static int uses_find(struct cell_call *call, struct broken_statement *first)
{
	struct core_list_request in = { 0 };
	struct core_instance_page page = { .more = true };

	for (struct broken_statement *it = first; it; it = it->next)
		it->is_used = false;
	while (page.more) {
		const int r = core_list_instances(call, &in, &page);

		if (r)
			return r;
		for (size_t i = 0; i < page.n_instances; i++) {
			in.after = page.instances[i].instance;
			for (struct broken_statement *it = first; it; it = it->next)
				use_note(it, &page.instances[i]);
		}
	}
	return 0;
}

/* TROUBLE gets the first statement that still fails. */
static int statement_try(struct cell_call *call, struct pg_session *session,
			 struct broken_statement *it, struct cell_error *trouble)
{
	struct pg_described described;
	const int r = it->is_used ? pg_describe(call, session, it->text, &described) : 0;

	/* Class 42 has the faults of a statement. Any other failure says nothing of it. */
	if (r && !lacks_something(session) && !pg_fault_is(session, "42"))
		return r;
	it->is_over = !r;
	if (it->is_over || trouble->code)
		return 0;
	(void)cell_fail(trouble, CELL_FAILED_PRECONDITION, "%s: %s, in its statement: %.*s",
			it->program, pg_fault(session)->message, QUOTED_MAX, it->text);
	return 0;
}

static void over_remove(struct broken *broken)
{
	for (struct broken_statement **at = &broken->first; *at;) {
		struct broken_statement *it = *at;

		if (!it->is_over) {
			at = &it->next;
			continue;
		}
		*at = it->next;
		broken->n--;
		free(it);
	}
}

/* Handlers add statements before FIRST meanwhile. Without an answer, the last verdict stays.
 */
static void look(struct broken *broken, struct cell_call *call, struct pg *pg)
{
	struct broken_statement *first = broken->first;
	struct pg_session *session = NULL;
	struct cell_error trouble = { 0 };
	int r = uses_find(call, first) ?: pg_take(call, pg, false, &session);

	for (struct broken_statement *it = first; !r && it; it = it->next)
		r = statement_try(call, session, it, &trouble);
	pg_give(session);
	if (r)
		return;
	broken->trouble = trouble;
	over_remove(broken);
}

const char *broken_trouble(struct broken *broken, struct cell_call *call, struct pg *pg)
{
	if (broken->first && !broken->is_looking) {
		broken->is_looking = true;
		look(broken, call, pg);
		broken->is_looking = false;
	}
	return broken->trouble.code ? broken->trouble.text : NULL;
}

void broken_deinit(struct broken *broken)
{
	for (struct broken_statement *it; (it = broken->first);) {
		broken->first = it->next;
		free(it);
	}
}
