/* Allows or refuses each change of a migration, and says why. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <cell/internal/table/former.h>
#include <cell/internal/table/migrate.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/nested.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/rename.h>
#include <cell/internal/table/row.h>
#include <cell/internal/text.h>

#include "migrate_shared.h"
#include "types.h"

#define TEXT_MAX 512

struct judging {
	const struct migration *migration;
	const char *ns;
	char text[TEXT_MAX];
	char note[TEXT_MAX];
};

#define SAY(where, ...) ((void)snprintf((where), TEXT_MAX, __VA_ARGS__))

#define FILTER_NOTE "change or delete them first; the filter !(%s) finds them"

/* "17 rows", "1 row" */
#define ROWS_FORMAT "%" PRIu64 " row%s"
#define ROWS(n)	    (n), (n) == 1 ? "" : "s"
/* The verb of so many. */
#define VERB(n, one, many) ((n) == 1 ? (one) : (many))

static const struct table_column *before_column(const struct judging *j,
						const struct migration_step *step)
{
	return &j->migration->before->told->columns[step->before];
}

static const struct table_column *after_column(const struct judging *j,
					       const struct migration_step *step)
{
	return &j->migration->after->told->columns[step->after];
}

/* --- columns -------------------------------------------------------------------------------------- */

static void example(const struct table_column *column, char *text, size_t size)
{
	const char *literal = "0";

	if (column->type == TABLE_COLUMN_TYPE_ENUM && column->n_values)
		literal = column->values[0].name;
	else if (column->type == TABLE_COLUMN_TYPE_BOOL)
		literal = "false";
	else if (column->type == TABLE_COLUMN_TYPE_TIME)
		literal = "now()";
	else if (column->type == TABLE_COLUMN_TYPE_DATE)
		literal = "\"1970-01-01\"";
	else if (column->type == TABLE_COLUMN_TYPE_TEXT)
		literal = strncmp(column->native, "json", 4) == 0      ? "\"{}\""
			  : strncmp(column->native, "numeric", 7) == 0 ? "\"0\""
								       : "\"\"";
	else if (column->type == TABLE_COLUMN_TYPE_BYTES)
		literal = column->fixed && column->length == 16 ? "uuid()" : "\"\"";
	(void)snprintf(text, size, "%s", literal);
}

/* What helps a column for which rows have no value. */
static void needs_default(struct judging *j, const struct table_column *column, const char *may_be)
{
	char literal[SCHEMA_NAME_MAX + 1];

	if (column->serial || column->type == TABLE_COLUMN_TYPE_MESSAGE) {
		SAY(j->note, "%s", may_be);
		return;
	}
	example(column, literal, sizeof literal);
	SAY(j->note, "write [[%s::default(%s)]] before it, or %s", j->ns, literal, may_be);
}

static void needs_value(struct judging *j, const struct table_column *column)
{
	char may_be[TEXT_MAX / 2] = "a serial column can be added only to a new or empty table";

	if (!column->serial)
		(void)snprintf(may_be, sizeof may_be,
			       "make it nullable (a 'bool has_%s' before it)", column->name);
	needs_default(j, column, may_be);
}

/* What helps the column NAME, which cannot change in place. WITH describes its successor. */
static void needs_successor(struct judging *j, const char *name, const char *with)
{
	SAY(j->note,
	    "keep '%s' as it was, and replace it in three deploys: 1. add a member of another "
	    "name with %s, and write both; 2. fill it in a %s::migration, read only it, "
	    "and give '%s' a default; 3. remove '%s', and write [[%s::dropped(\"%s\")]] at the table",
	    name, with, j->ns, name, name, j->ns, name);
}

static bool judge_sealing(struct judging *j, const struct migration_step *step)
{
	if (len_before(after_column(j, step)->name, PERSONAL_HASH)) {
		SAY(j->text, "the removal of the index of '%s' is unfinished", step->member);
		SAY(j->note, "run the program without the index once, then add it again");
		return false;
	}
	SAY(j->text, ROWS_FORMAT " %s no subject, so '%s' cannot be sealed", ROWS(step->n),
	    VERB(step->n, "names", "name"), step->member);
	SAY(j->note, FILTER_NOTE, step->check_text);
	return false;
}

static bool judge_added(struct judging *j, const struct migration_step *step)
{
	const struct table_column *column = after_column(j, step);

	if (!step->n || step->count == MIGRATION_COUNT_NOTHING)
		return true;
	if (step->count == MIGRATION_COUNT_VIOLATIONS)
		return judge_sealing(j, step);
	SAY(j->text, "'%s' would have no value in the " ROWS_FORMAT " that %s there", column->name,
	    ROWS(step->n), VERB(step->n, "is", "are"));
	needs_value(j, column);
	return false;
}

/* A column that is new, of the type of COLUMN, and may be what has become of it; or NULL. */
static const char *successor(const struct judging *j, const struct table_column *column)
{
	const struct migration *m = j->migration;

	for (size_t i = 0; i < m->n_steps; i++) {
		const struct migration_step *step = &m->steps[i];

		if (step->kind == MIGRATION_ADD_COLUMN &&
		    after_column(j, step)->type == column->type &&
		    after_column(j, step)->repeated == column->repeated)
			return after_column(j, step)->name;
	}
	return NULL;
}

/* STEP would drop or change the envelopes of the column MEMBER. */
static bool judge_envelopes(struct judging *j, const struct migration_step *step, int member)
{
	const struct table_table *before = j->migration->before->told;
	const char *subject = former_entry(before, PERSONAL_SUBJECT_ENTRY);
	const char *name = before->columns[member].name;

	SAY(j->text,
	    ROWS_FORMAT " %s a sealed value of '%s': keep its type, security::pii, and "
			"security::subject(%.*s, of = \"%s\")",
	    ROWS(step->n), VERB(step->n, "has", "have"), name, (int)strcspn(subject, " "),
	    subject, personal_kind_of(before) ?: "");
	SAY(j->note,
	    "for another name, write [[%s::renamed(from = \"%s\")]]; for another change, add a "
	    "member, fill it in a %s::migration, and later write [[%s::dropped(\"%s\")]] at the table",
	    j->ns, name, j->ns, j->ns, name);
	return false;
}

#define ELSEWHERE "if another branch or program uses it, declare it here too; "

static bool judge_dropped(struct judging *j, const struct migration_step *step)
{
	const struct table_column *column = before_column(j, step);
	const char *next = successor(j, column);

	if (!step->n || step->count == MIGRATION_COUNT_NOTHING)
		return true;
	SAY(j->text, ROWS_FORMAT " %s a value of '%s', which is no longer declared", ROWS(step->n),
	    VERB(step->n, "has", "have"), column->name);
	if (next)
		SAY(j->note,
		    ELSEWHERE
		    "if it is called '%s' now, write [[%s::renamed(from = \"%s\")]] there; "
		    "to delete the values, write [[%s::dropped(\"%s\")]] at the table",
		    next, j->ns, column->name, j->ns, column->name);
	else
		SAY(j->note,
		    ELSEWHERE
		    "to delete the values, write [[%s::dropped(\"%s\")]] at the table; if "
		    "it has another name now, [[%s::renamed(from = \"%s\")]] there",
		    j->ns, column->name, j->ns, column->name);
	return false;
}

static void print_type(char *text, size_t size, const struct table_column *column)
{
	const char *native = table_native_type(column);
	const char *name = *native ? native : type_of(column->type)->name;
	const char *list = column->repeated ? "list of " : "";

	if (column_is_nested(column))
		name = nested_type_name(column);
	if (column->length && !*native)
		(void)snprintf(text, size, "%s%s of %s%u byte%s", list, name,
			       column->fixed ? "" : "at most ", column->length,
			       column->length == 1 ? "" : "s");
	else
		(void)snprintf(text, size, "%s%s", list, name);
}

static bool judge_members(struct judging *j, const struct migration_step *step)
{
	const struct table_column *before = before_column(j, step),
				  *after = after_column(j, step);
	struct table_column rest = *before;
	size_t len;

	SAY(j->text, ROWS_FORMAT " %s a value of '%s' that does not fit its new members",
	    ROWS(step->n), VERB(step->n, "has", "have"), after->name);
	for (rest.n_values = 1; rest.values < before->values + before->n_values;
	     rest.values++) {
		const char *path = nested_lacks(&rest, after);

		len = strlen(j->text);
		if (path)
			(void)snprintf(j->text + len, TEXT_MAX - len,
				       "; %s%.*s is gone or changed", after->name,
				       (int)strcspn(path, " "), path);
	}
	SAY(j->note,
	    "write [[%s::renamed(from = \"OLD\")]] at a renamed member, and [[%s::dropped(\"OLD\")]] at a struct that has lost one; for another type, add a new member",
	    j->ns, j->ns);
	return false;
}

/* In a state, a bool stands for a map that has a table of its own. */
static bool is_entries_of(const struct table_column *column, const struct table_column *map)
{
	return column->type == TABLE_COLUMN_TYPE_BOOL && column_is_nested(map);
}

static bool judge_retyped(struct judging *j, const struct migration_step *step)
{
	const struct table_column *before = before_column(j, step), *after = after_column(j, step);
	char was[96], is[96];

	if (!step->n || step->count == MIGRATION_COUNT_NOTHING)
		return true;
	if (column_is_nested(before) && column_is_nested(after))
		return judge_members(j, step);
	print_type(was, sizeof was, before);
	print_type(is, sizeof is, after);
	if (step->count == MIGRATION_COUNT_HELD) {
		SAY(j->text, ROWS_FORMAT " %s a value of '%s', which was %s and cannot become %s",
		    ROWS(step->n), VERB(step->n, "has", "have"), after->name, was, is);
		needs_successor(j, before->name, "the new type and a default");
		if (column_is_nested(before) && after->type == TABLE_COLUMN_TYPE_MESSAGE)
			SAY(j->note, "write [[%s::nested]] before it", j->ns);
		if (!j->migration->after->keys[0].n &&
		    (is_entries_of(before, after) || is_entries_of(after, before)))
			SAY(j->note,
			    "a stored map cannot gain or lose %s::entries: keep '%s' as it was, "
			    "and copy it to a new member; see \"Large maps\" in db-macros(7)",
			    j->ns, before->name);
		return false;
	}
	SAY(j->text, ROWS_FORMAT " %s a value of '%s' that does not fit %s", ROWS(step->n),
	    VERB(step->n, "has", "have"), after->name, is);
	SAY(j->note, "it was %s: change those values first, or leave the type as it was", was);
	return false;
}

static bool judge_required(struct judging *j, const struct migration_step *step)
{
	const struct schema_column *column = &j->migration->after->columns[step->after];

	if (!step->n || column->fallback != SCHEMA_FALLBACK_NONE || column->computed)
		return true;
	SAY(j->text, ROWS_FORMAT " %s NULL in '%s', which may be NULL no longer", ROWS(step->n),
	    VERB(step->n, "has", "have"), column->told->name);
	needs_default(j, column->told, "leave it nullable");
	return false;
}

static bool has_name(const struct table_column *column, const char *name)
{
	for (size_t i = 0; i < column->n_values; i++)
		if (strcmp(column->values[i].name, name) == 0)
			return true;
	return false;
}

/* An enumerator that is gone may have been renamed, if a new one has its number. */
static void advise_gone(struct judging *j, const struct migration_step *step)
{
	const struct table_column *before = before_column(j, step),
				  *after = after_column(j, step);

	SAY(j->note, "keep the enumerator, or change those values first");
	for (size_t i = 0; i < before->n_values; i++)
		for (size_t k = 0; k < after->n_values; k++) {
			const char *was = before->values[i].name, *is = after->values[k].name;

			if (before->values[i].number != after->values[k].number ||
			    has_name(step->lasting, was))
				continue;
			if (migration_has_labels(before)) {
				SAY(j->note,
				    "the type %s stores names, so %s::renamed has no effect on them: "
				    "keep %s, or change those values first",
				    before->native, j->ns, was);
				return;
			}
			SAY(j->note,
			    "if %s is called %s now, write %s [[%s::renamed(from = \"%s\")]]; if "
			    "not, keep %s, or change those values first",
			    was, is, is, j->ns, was, was);
			return;
		}
}

static bool judge_values(struct judging *j, const struct migration_step *step)
{
	const struct table_column *before = before_column(j, step), *after = after_column(j, step);

	if (!step->n || step->count == MIGRATION_COUNT_NOTHING)
		return true;
	if (step->count == MIGRATION_COUNT_UNFIT) {
		SAY(j->text, ROWS_FORMAT " %s a value of '%s' that its enum no longer has",
		    ROWS(step->n), VERB(step->n, "has", "have"), after->name);
		advise_gone(j, step);
		return false;
	}
	SAY(j->text, ROWS_FORMAT " %s a value of '%s', whose enumerators have other numbers now",
	    ROWS(step->n), VERB(step->n, "has", "have"), after->name);
	for (size_t i = 0; i < before->n_values; i++)
		for (size_t k = 0; k < after->n_values; k++)
			if (strcmp(before->values[i].name, after->values[k].name) == 0 &&
			    before->values[i].number != after->values[k].number) {
				SAY(j->note, "%s was %d, and is %d now: write %s = %d",
				    before->values[i].name, before->values[i].number,
				    after->values[k].number, before->values[i].name,
				    before->values[i].number);
				return false;
			}
	return false;
}

static bool judge_renumbered(struct judging *j, const struct migration_step *step)
{
	const struct table_table *next = j->migration->after->told;
	const struct table_column *before = before_column(j, step), *after = after_column(j, step);

	if (!step->n)
		return true;
	if (strcmp(before->name, after->name) == 0)
		SAY(j->text, "'%s' is column %u of the table, and was built as column %u",
		    after->name, before->number, after->number);
	else
		SAY(j->text, "'%s' was built as column %u, which is '%s' in the table", after->name,
		    after->number, before->name);
	if (lineage_joins(j->migration->lineage, after->number, before->name, after->name) &&
	    strings_have(next->dropped, next->n_dropped, before->name))
		SAY(j->note, "that is another name of the same column: remove [[%s::dropped(\"%s\")]]",
		    j->ns, before->name);
	else
		SAY(j->note, "it was built against another table: build it again against this one");
	return false;
}

/* --- rules ------------------------------------------------------------------------------------------ */

static bool has_secret_key(const struct schema *schema)
{
	for (size_t i = 0; i < schema->n_columns; i++)
		if (schema->columns[i].is_key && schema->columns[i].told->secret)
			return true;
	return false;
}

/* This very migration may take the mark away. */
bool migration_may_name_rows(const struct migration *migration)
{
	return !has_secret_key(migration->before) && !has_secret_key(migration->after);
}

void migration_name_rows(const struct migration *migration, struct migration_step *step,
			 const struct value *a, const struct value *b, struct cell_arena *arena)
{
	const struct schema *after = migration->after;

	if (!migration_may_name_rows(migration))
		return;
	(void)snprintf(step->rows, MIGRATION_ROWS_SIZE, "(%s) and (%s)",
		       row_key_print(after, &after->keys[0], a, arena),
		       row_key_print(after, &after->keys[0], b, arena));
	/* Half a key would name no row, and might end inside a character. */
	if (strlen(step->rows) == MIGRATION_ROWS_SIZE - 1)
		step->rows[0] = '\0';
}

static bool judge_index(struct judging *j, const struct migration_step *step)
{
	const struct schema *after = j->migration->after;
	const struct schema_key *key = &after->keys[step->after];
	char names[160] = "";

	if (!step->n || step->count == MIGRATION_COUNT_NOTHING)
		return true;
	for (size_t i = 0, len = 0; i < key->n && len < sizeof names - 1; i++)
		len += (size_t)snprintf(names + len, sizeof names - len, "%s%s",
					i ? ", " : "",
					personal_name_of(after->told, key->columns[i]));
	SAY(j->text, ROWS_FORMAT " %s the same %s as another%s%s", ROWS(step->n),
	    VERB(step->n, "has", "have"), names, *step->rows ? "; see the rows " : "",
	    step->rows);
	SAY(j->note, "change or delete them first, or write [[%s::index]]", j->ns);
	return false;
}

static bool judge_check(struct judging *j, const struct migration_step *step)
{
	const char *text = step->check_text;

	if (!step->n)
		return true;
	SAY(j->text, ROWS_FORMAT " violate%s %s", ROWS(step->n), VERB(step->n, "s", ""), text);
	SAY(j->note, FILTER_NOTE, text);
	return false;
}

static bool judge_dropped_check(struct judging *j, const struct migration_step *step)
{
	const struct table_table *before = j->migration->before->told;
	const struct table_check *check = &before->checks[step->before];

	if (!migration_overlooks_check(j->migration, step))
		return true;
	SAY(j->text, "programs share %s, which has the check %s; this one lacks it",
	    before->name, check->text);
	SAY(j->note,
	    "write [[%s::check(%s)]] at %s; to lift it for all programs, [[%s::check(true)]]",
	    j->ns, check->text, *check->column ? check->column : "the struct", j->ns);
	return false;
}

static bool judge_reference(struct judging *j, const struct migration_step *step)
{
	const struct table_table *after = j->migration->after->told;
	const struct table_reference *reference = &after->references[step->after];

	if (!step->n)
		return true;
	SAY(j->text, ROWS_FORMAT " refer%s to a row of %s that does not exist", ROWS(step->n),
	    VERB(step->n, "s", ""), reference->table);
	SAY(j->note, "first add those rows, or change the references to them");
	return false;
}

static bool judge_key(struct judging *j, const struct migration_step *step)
{
	const struct schema *after = j->migration->after;

	if (!step->n)
		return true;
	SAY(j->text, "the key of %s has changed, and the table has " ROWS_FORMAT,
	    after->told->name, ROWS(step->n));
	SAY(j->note, "leave the key as it was, or make a table of another name and copy the rows");
	return false;
}

static bool judge_merge(struct judging *j, const struct migration_step *step)
{
	const char *was = table_merge_name(table_merge_of(before_column(j, step)));

	SAY(j->text,
	    "'%s' is merged by %s, and cannot change to %s: the nodes would disagree",
	    after_column(j, step)->name, was,
	    table_merge_name(table_merge_of(after_column(j, step))));
	SAY(j->note, "keep [[%s::merge(%s)]], and add a member of another name", j->ns, was);
	return false;
}

static bool judge_shard_key(struct judging *j, const struct migration_step *step)
{
	const char *was = before_column(j, step)->name;

	SAY(j->text,
	    "the shard key of %s is '%s', and cannot become '%s': rows never change "
	    "their shard",
	    j->migration->after->told->name, was, after_column(j, step)->name);
	SAY(j->note, "keep key = %s, or make a table of another name and copy the rows", was);
	return false;
}

static bool judge_home(struct judging *j, const struct migration_step *step)
{
	const struct table_table *table = j->migration->before->told;

	if (step->before < 0) {
		SAY(j->text,
		    "%s is sharded without a home; first run: cell db replicate %s/%s --to raft",
		    table->name, table->store, table->name);
		SAY(j->note,
		    "the next build then names the command that moves the rows home");
		return false;
	}
	SAY(j->text,
	    "the home of %s is '%s', and cannot change: rows never leave their region",
	    table->name, before_column(j, step)->name);
	SAY(j->note, "keep home = %s, or make a table of another name and copy the rows",
	    before_column(j, step)->name);
	return false;
}

/* --- all ---------------------------------------------------------------------------------------------- */

static bool judge(struct judging *j, const struct migration_step *step)
{
	if (step->n && step->count == MIGRATION_COUNT_HELD) {
		const int member =
			personal_member_of(j->migration->before->told, (size_t)step->before);

		if (member >= 0)
			return judge_envelopes(j, step, member);
	}
	switch (step->kind) {
	case MIGRATION_ADD_COLUMN: return judge_added(j, step);
	case MIGRATION_DROP_COLUMN: return judge_dropped(j, step);
	case MIGRATION_RETYPE_COLUMN: return judge_retyped(j, step);
	case MIGRATION_SET_REQUIRED: return judge_required(j, step);
	case MIGRATION_SET_VALUES: return judge_values(j, step);
	case MIGRATION_ADD_INDEX: return judge_index(j, step);
	case MIGRATION_ADD_CHECK: return judge_check(j, step);
	case MIGRATION_DROP_CHECK: return judge_dropped_check(j, step);
	case MIGRATION_ADD_REFERENCE: return judge_reference(j, step);
	case MIGRATION_CHANGE_MERGE: return judge_merge(j, step);
	case MIGRATION_CHANGE_HOME: return judge_home(j, step);
	case MIGRATION_CHANGE_SHARD_KEY: return judge_shard_key(j, step);
	case MIGRATION_CHANGE_KEY: return judge_key(j, step);
	case MIGRATION_RENUMBER_COLUMN: return judge_renumbered(j, step);
	case MIGRATION_CREATE:
	case MIGRATION_RENAME_COLUMN:
	case MIGRATION_SET_NULLABLE:
	case MIGRATION_SET_FALLBACK:
	case MIGRATION_SET_COMPUTED:
	case MIGRATION_SET_ENCRYPTED:
	case MIGRATION_DROP_INDEX:
	case MIGRATION_DROP_REFERENCE: break;
	}
	return true;
}

int migration_judge(const struct migration *migration, const char *ns,
		    migration_refused_fn *refused, void *userdata)
{
	struct judging j = { .migration = migration, .ns = ns };
	int r = 0;

	for (size_t i = 0; i < migration->n_steps; i++) {
		j.text[0] = j.note[0] = '\0';
		if (judge(&j, &migration->steps[i]))
			continue;
		refused(userdata, &migration->steps[i], j.text, j.note);
		r = CELL_FAILED_PRECONDITION;
	}
	return r;
}

/* --- for a program that has the old schema ----------------------------------------------------------- */

static void advise_added(struct judging *j, const struct migration_step *step)
{
	const struct schema *before = j->migration->before, *after = j->migration->after;
	const int member = personal_member_of(after->told, (size_t)step->after);
	size_t len;
	int was;

	if (step->count == MIGRATION_COUNT_ROWS)
		needs_value(j, after_column(j, step));
	if (member < 0 || !len_before(after_column(j, step)->name, PERSONAL_SEALED))
		return;
	was = schema_column_by_number(before, after->columns[member].told->number);
	if (was < 0)
		return;
	needs_successor(j, before->columns[was].told->name, "security::pii");
	len = strlen(j->note);
	(void)snprintf(j->note + len, TEXT_MAX - len, ". Sealing cannot be undone");
}

static void advise(struct judging *j, const struct migration_step *step)
{
	if (step->kind == MIGRATION_ADD_COLUMN)
		advise_added(j, step);
	if (step->kind == MIGRATION_DROP_COLUMN && step->count == MIGRATION_COUNT_HELD &&
	    !personal_is_hidden(j->migration->before->told, (size_t)step->before))
		SAY(j->note, "write [[%s::dropped(\"%s\")]] at the table", j->ns,
		    before_column(j, step)->name);
	if (step->kind == MIGRATION_RETYPE_COLUMN &&
	    before_column(j, step)->type != after_column(j, step)->type &&
	    !migration_widens(before_column(j, step), after_column(j, step)))
		needs_successor(j, before_column(j, step)->name, "the new type and a default");
	if (step->kind == MIGRATION_SET_REQUIRED &&
	    !migration_fills(&j->migration->after->columns[step->after]))
		needs_default(j, after_column(j, step), "leave it nullable");
}

const char *migration_advise(const struct migration *migration, const char *ns,
			     struct cell_arena *arena)
{
	struct judging j = { .migration = migration, .ns = ns };

	for (size_t i = 0; i < migration->n_steps && !*j.note; i++)
		advise(&j, &migration->steps[i]);
	return cell_arena_strdup(arena, j.note) ?: "";
}

const char *migration_advise_drop(const struct schema *old, size_t column, const char *ns,
				  struct cell_arena *arena)
{
	const struct table_column *dropped = old->columns[column].told;
	struct judging j = { .ns = ns };

	if (migration_is_in_unique_index(old, column))
		SAY(j.note, "make it nullable (a 'bool has_%s' before it), without a default",
		    dropped->name);
	else
		needs_value(&j, dropped);
	return cell_arena_printf(arena, "restore '%s' and the lock file, and deploy this first: %s",
				 dropped->name, j.note)
		       ?: "";
}
