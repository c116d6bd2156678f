#include "mistyped.h"

#include "catalog.h"

#include <cell/internal/guess.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>

static bool is_table(struct cell_call *call, const char *kind)
{
	struct catalog catalog = { 0 };

	(void)catalog_read_all(call, &catalog);
	for (size_t i = 0; i < catalog.n; i++)
		if (strcmp(text_after(catalog.at[i].place, "table "), kind) == 0)
			return true;
	return false;
}

static int kind_check(struct cell_call *call, struct subjects *subjects, const char *kind,
		      const char *id, struct security_report *report)
{
	const char *name = cell_arena_printf(cell_arena(call), "%s:%s", kind, id);
	enum subject_state state;
	int err;

	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	if (!cell_personal_is_subject(name))
		return 0;
	err = keys_state(call, subjects->keys, name, &state);
	if (err || state != SUBJECT_LIVE || is_table(call, kind))
		return err;
	(void)snprintf(subjects->mistyped, sizeof subjects->mistyped, "%s", name);
	return report_skip(
		call, report, name,
		"it has data, but no table here has that name; if it is the same person, forget it too");
}

int mistyped_report(struct cell_call *call, struct subjects *subjects,
		    const struct ops_subject *subject, struct security_report *report)
{
	char own[CELL_PERSONAL_SUBJECT_MAX + 1];
	const char *kind;
	int err = 0;

	if (strcmp(subjects->mistyped, subject->name) == 0)
		*subjects->mistyped = '\0';
	(void)snprintf(own, sizeof own, "%s/%s", subject->store, subject->kind);
	for (size_t i = 0; !err && (kind = keys_kind(subjects->keys, i)); i++) {
		struct guess guess = { .word = own };

		guess_try(&guess, kind);
		if (guess.best && strcmp(kind, own) != 0)
			err = kind_check(call, subjects, kind, subject->id, report);
	}
	return err;
}
