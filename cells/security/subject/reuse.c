#include "reuse.h"

#include "../keys/ids.h"
#include "name.h"

#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/births.h>
#include <cell/internal/table/former.h>
#include <cell/internal/trail.h>
#include <ctype.h>

/* The table whose rows are the subjects themselves. */
struct own_table {
	const char *place; /* NULL unless one table has the best claim */
	bool has_other_writers;
	bool is_kind_known; /* some table of this node has such subjects */
};

static bool is_uuid(const char *id)
{
	for (const char *form = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"; *form; form++, id++)
		if (*form == 'x' ? !isxdigit((unsigned char)*id) : *id != '-')
			return false;
	return !*id;
}

static struct own_table own_table_find(const struct catalog *catalog, const char *subject)
{
	enum subject_claim best = CLAIM_NONE;
	struct own_table own = { 0 };

	for (size_t i = 0; i < catalog->n; i++) {
		const struct held_table *it = &catalog->at[i];
		enum subject_claim claim;

		if (!it->kind || !subject_is_of(subject, it->kind))
			continue;
		claim = subject_table_claim(it->declared);
		if (claim > best) {
			best = claim;
			own = (struct own_table){ .place = it->place };
		}
		own.is_kind_known = true;
		if (claim < best || !own.place)
			continue;
		/* Its copy in another engine is no rival. */
		if (strcmp(own.place, it->place) != 0)
			own.place = NULL;
		else if (it->is_adopted || table_has_outside_writes(it->declared))
			own.has_other_writers = true;
	}
	return own;
}

/* Why a birth may have gone unseen, or NULL. NAMESAKE is the place "table STORE/KIND". */
static const char *doubt_find(const struct findings *findings, const char *namesake,
			      enum birth_evidence evidence)
{
	struct own_table own = own_table_find(&findings->catalog, findings->subject.name);

	/* That table may be on another server. */
	if (!own.place && findings_have_place(findings, namesake))
		own.place = namesake;
	if (!own.is_kind_known && evidence == BIRTH_NOTED)
		return NULL;
	if (!own.place)
		return "it finds no single table of these subjects";
	if (own.has_other_writers)
		return "other clients may write the table of these subjects";
	if (evidence == BIRTH_OLD_WRITER)
		return "a program with an older libcell has written this subject's data";
	if (evidence == BIRTH_UNSEEN)
		return "any row of this subject was made without a note";
	return NULL;
}

static int doubt_add(struct cell_call *call, struct findings *findings, const char *doubt)
{
	const char *text = cell_arena_printf(
		cell_arena(call),
		"Cell cannot tell whether an earlier person has had this id, because %s; check that no record is from before this person got the id, then run `cell security export --same-person %s`",
		doubt, shell_word(cell_arena(call), findings->subject.name) ?: "");

	if (!text)
		return no_memory(cell_error_slot(call), "an export");
	return findings_skip(call, findings, "the history of the id", text);
}

/* Such a program's commit looks like any other, and no row keeps the time of its insert. */
static int assumption_add(struct cell_call *call, struct findings *findings)
{
	const char *text =
		"no earlier person has had this id; Cell would not see it if a program with an older libcell, or another client of the database, has made the row again";

	if (json_object_set_new(findings->document, "assumes", json_string(text)) < 0)
		return no_memory(cell_error_slot(call), "an export");
	return 0;
}

int reuse_check(struct cell_call *call, const struct subjects *subjects,
		struct findings *findings, enum subject_state state, bool is_same_person)
{
	const struct ops_subject *subject = &findings->subject;
	const struct trail_entry entry = { .action = "security.same_person",
					   .subject = subject->name,
					   .outcome = TRAIL_OUTCOME_OK };
	const char *namesake = cell_arena_printf(cell_arena(call), "table %s/%s",
						 subject->store, subject->kind);
	const bool may_be_shared = state != SUBJECT_FORGOTTEN && !is_uuid(subject->id);
	const char *doubt = NULL;
	struct id_usage usage = { 0 };
	const int err = ids_read_usage(call, subjects->keys, subject->name, &usage);

	if (err)
		return err;
	if (!namesake)
		return no_memory(cell_error_slot(call), "a name");
	if (may_be_shared)
		doubt = doubt_find(findings, namesake, usage.evidence);
	if (!usage.is_reused && !doubt)
		return may_be_shared ? assumption_add(call, findings) : 0;
	if (is_same_person && !usage.is_reused && usage.evidence == BIRTH_CONFIRMED)
		return trail_log(call, &entry);
	if (is_same_person)
		return trail_log(call, &entry)
			       ?: ids_confirm(call, subjects->keys, subject->name);
	if (!usage.is_reused)
		return doubt_add(call, findings, doubt);
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"this id may name two people: its row was made again without a forget; if so, give the new person another id and forget this one; if not, run `cell security export --same-person %s`",
		shell_word(cell_arena(call), subject->name) ?: "");
}
