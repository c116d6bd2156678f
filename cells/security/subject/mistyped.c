#include "mistyped.h"

#include "catalog.h"
#include "name.h"

#include <cell/internal/guess.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define NO_TABLE "it has data, but no table here has that name; if it is the same person, "

struct search {
	struct subjects *subjects;
	const struct ops_subject *subject;
	char own[CELL_PERSONAL_SUBJECT_MAX + 1]; /* its STORE/KIND */
	struct catalog catalog;
	struct security_report *report; /* of a forget, or NULL */
	struct findings *findings;      /* of an export, or NULL */
};

static bool is_table(const struct catalog *catalog, const char *kind)
{
	for (size_t i = 0; i < catalog->n; i++)
		if (strcmp(text_after(catalog->at[i].place, "table "), kind) == 0)
			return true;
	return false;
}

/* A kind needs no table, so one that has nothing in common with ours raises no alarm. */
static bool is_suspect(const struct search *search, const char *kind,
		       const struct ops_subject *other)
{
	struct guess guess = { .word = search->own };

	guess_try(&guess, kind);
	if (guess.best)
		return true;
	return is_table(&search->catalog, search->own) &&
	       (strcmp(other->store, search->subject->store) == 0 ||
		strcmp(other->kind, search->subject->kind) == 0);
}

static int kind_check(struct cell_call *call, struct search *search, const char *kind)
{
	const char *name =
		cell_arena_printf(cell_arena(call), "%s:%s", kind, search->subject->id);
	struct subjects *subjects = search->subjects;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	struct ops_subject other;
	enum subject_state state;
	int err;

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	if (!cell_personal_is_subject(name))
		return 0;
	err = subject_parse(cell_arena(call), name, "", &other, cell_error_slot(call));
	if (err || starts_with(other.kind, "cell_"))
		return err;
	err = keys_state(call, subjects->keys, name, &state);
	if (err || state != SUBJECT_LIVE)
		return err;
	if (!search->catalog.n)
		(void)catalog_read_all(call, &search->catalog);
	if (is_table(&search->catalog, kind))
		return 0;
	cell_log(CELL_LOG_WARN, "forget", "subject_without_table", "subject=\"%s\"",
		 cell_log_quote(quoted, sizeof quoted, name));
	if (search->report && is_suspect(search, kind, &other))
		(void)snprintf(subjects->mistyped, sizeof subjects->mistyped, "%s", name);
	/* A program must not learn whom other programs know. */
	if (!cell_call_peer(call)->is_owner &&
	    strcmp(other.store, search->subject->store) != 0)
		return 0;
	if (search->findings)
		return findings_skip(call, search->findings, name, NO_TABLE "export it too");
	return report_skip(call, search->report, name, NO_TABLE "forget it too");
}

static int search_run(struct cell_call *call, struct search *search)
{
	const char *kind;
	int err = 0;

	(void)snprintf(search->own, sizeof search->own, "%s/%s", search->subject->store,
		       search->subject->kind);
	for (size_t i = 0; !err && (kind = keys_kind(search->subjects->keys, i)); i++)
		if (strcmp(kind, search->own) != 0 && strcmp(kind, account_kind()) != 0)
			err = kind_check(call, search, kind);
	return err;
}

static int table_check(struct cell_call *call, const struct search *search,
		       const struct held_table *table)
{
	const struct ops_subject *subject = search->subject;
	struct guess guess = { .word = search->own };
	const char *reason;

	if (!table->kind || strcmp(table->kind, search->own) == 0)
		return 0;
	guess_try(&guess, table->kind);
	if (!guess.best || is_table(&search->catalog, table->kind))
		return 0;
	if (!cell_call_peer(call)->is_owner &&
	    strcmp(table->declared->store, subject->store) != 0)
		return 0;
	reason = cell_arena_printf(
		cell_arena(call),
		"its subjects have no table here; if that is a typing error, it knows this person as %s:%s",
		table->kind, subject->id);
	if (!reason)
		return no_memory(cell_error_slot(call), "a name");
	if (search->findings)
		return findings_skip(call, search->findings, table->place, reason);
	return report_skip(call, search->report, table->place, reason);
}

static int tables_check(struct cell_call *call, const struct search *search)
{
	int err = 0;

	for (size_t i = 0; !err && i < search->catalog.n; i++)
		err = table_check(call, search, &search->catalog.at[i]);
	return err;
}

int mistyped_report(struct cell_call *call, struct subjects *subjects,
		    const struct ops_subject *subject, struct security_report *report)
{
	struct search search = { .subjects = subjects, .subject = subject, .report = report };

	if (strcmp(subjects->mistyped, subject->name) == 0)
		*subjects->mistyped = '\0';
	return search_run(call, &search);
}

int mistyped_report_tables(struct cell_call *call, const struct ops_subject *subject,
			   struct security_report *report)
{
	struct search search = { .subject = subject, .report = report };

	(void)snprintf(search.own, sizeof search.own, "%s/%s", subject->store, subject->kind);
	(void)catalog_read_all(call, &search.catalog);
	return tables_check(call, &search);
}

int mistyped_list(struct cell_call *call, struct subjects *subjects,
		  struct findings *findings)
{
	struct search search = { .subjects = subjects,
				 .subject = &findings->subject,
				 .catalog = findings->catalog,
				 .findings = findings };

	return search_run(call, &search) ?: tables_check(call, &search);
}
