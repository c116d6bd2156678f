/* Says which numbers of a version are wrong, and all the steps that mend them. */
#include "cmd_numbers.h"

#include <cell/internal/text.h>

/* One message or table. */
struct judging {
	struct numbers_refusal *refusal;
	struct command *command;
	struct numbers_case c;
	const struct record_numbering *running; /* or NULL */
};

struct numbers_refusal numbers_refusal_new(struct command *command)
{
	struct cell_arena *arena = cell_arena(command_call(command));

	return (struct numbers_refusal){ .command = command,
					 .causes = strbuf_new(arena),
					 .edits = strbuf_new(arena),
					 .options = strbuf_new(arena),
					 .alternatives = strbuf_new(arena) };
}

/* Several members may need the same TEXT. */
static void put_once(struct strbuf *out, const char *text)
{
	if (!out->len || !strstr(out->text, text))
		strbuf_put(out, "%s", text);
}

/* ---- enums ---- */

static bool has_value(const struct record_number *field, const struct record_number *value)
{
	for (size_t i = 0; i < field->n_values; i++)
		if (field->values[i].number == value->number &&
		    number_shares_name(&field->values[i], value))
			return true;
	return false;
}

static bool has_enumerator(const struct record_number *field, const char *name)
{
	return numbering_has_name(&(struct record_numbering){ .numbers = field->values,
							      .n_numbers = field->n_values },
				  name);
}

static void values_advise(struct judging *j, const struct record_number *was,
			  const struct record_number *is)
{
	struct numbers_refusal *refusal = j->refusal;
	struct strbuf list = strbuf_new(refusal->edits.arena);
	const struct record_number *values = NULL;
	const size_t n = numbers_mend_values(was, is, list.arena, &values);

	for (size_t i = 0; i < n; i++) {
		const char *name = values[i].names[0];

		strbuf_put(&list, "%s%s = %d", i ? ", " : "", name,
			   (int32_t)values[i].number);
		if (*j->c.next->tag && has_enumerator(is, name) && !has_value(is, &values[i]))
			put_once(&refusal->options,
				 command_text(j->command, " --enumerator=%s/%s",
					      j->c.next->cell, name));
	}
	refusal->edits.failed |= !n || list.failed;
	if (list.len)
		put_once(&refusal->edits,
			 command_text(j->command, "    write the enum as { %s }\n",
				      list.text));
}

/* IS is the member WAS. */
static void values_judge(struct judging *j, const struct record_number *was,
			 const struct record_number *is)
{
	bool is_wrong = false;

	for (size_t i = 0; i < is->n_values; i++) {
		const struct record_number *value = &is->values[i];
		const struct record_number *rival = number_value_rival(was, value);

		if (!rival)
			continue;
		is_wrong = true;
		strbuf_put(&j->refusal->causes,
			   "  in the %s, the value %d of %s belongs to %s, but this version "
			   "gives it to %s\n",
			   j->c.next->type, (int32_t)value->number, is->names[0],
			   rival->names[0], value->names[0]);
		if (*j->c.next->tag)
			put_once(
				&j->refusal->alternatives,
				command_text(
					j->command,
					"  only if %s is a new name for %s, write "
					"[[cell::renamed(from = \"%s\")]] after it instead\n",
					value->names[0], rival->names[0], rival->names[0]));
	}
	if (is_wrong)
		values_advise(j, was, is);
}

/* ---- members ---- */

static const char *type_text(struct judging *j, const struct record_number *member)
{
	if (!*member->type)
		return "of another type";
	return command_text(j->command, "%s%s", member->is_repeated ? "repeated " : "",
			    member->type);
}

/* The entry of NUMBERING that has the name and number of MEMBER; or NULL. */
static const struct record_number *twin_find(const struct record_numbering *numbering,
					     const struct record_number *member)
{
	const struct record_number *found = numbering_find(numbering, member->number);

	if (!found || !number_shares_name(found, member))
		return NULL;
	return found;
}

/* Returns whether a new number mends it. A member that is in use would lose its values. */
static bool type_explain(struct judging *j, const struct record_number *member,
			 const struct record_number *rival)
{
	const struct record_number *running = twin_find(j->running, member);
	const char *name = member->names[0];

	strbuf_put(&j->refusal->causes, "  in the %s, %s was %s, and is now %s\n",
		   j->c.next->type, name, type_text(j, rival), type_text(j, member));
	if (!running && !twin_find(j->c.live, member))
		return true;
	j->refusal->changes_field |= running && running->has_wire_type;
	if (starts_with(j->c.next->type, "job "))
		strbuf_put(&j->refusal->edits,
			   "    keep the request of the %s, and add a job for the new one\n",
			   j->c.next->type);
	else
		strbuf_put(&j->refusal->edits,
			   "    keep the type of %s, and add a member for the new one\n",
			   name);
	return false;
}

static void rival_explain(struct judging *j, const struct record_number *member,
			  const struct record_number *rival)
{
	const struct record_numbering *next = j->c.next;
	const char *name = member->names[0];

	strbuf_put(
		&j->refusal->causes,
		"  in the %s, the number %u belongs to %s, but this version gives it to %s\n",
		next->type, member->number, rival->names[0], name);
	if (*next->tag)
		strbuf_put(&j->refusal->alternatives,
			   "  only if %s is a new name for %s, write "
			   "[[%s::renamed(from = \"%s\")]] before it instead\n",
			   name, rival->names[0], next->ns, rival->names[0]);
}

/* The member that is COLUMN under another of its names; or NULL. */
static const struct record_number *holder_find(const struct judging *j,
					       const struct record_number *column)
{
	const struct record_number *known = numbering_find(j->c.known, column->number);

	return known ? twin_find(j->c.next, known) : NULL;
}

/* Only the owner knows which of the two members is to have the values of that column. */
static void holder_explain(struct judging *j, const struct record_number *member,
			   const struct record_number *holder)
{
	strbuf_put(
		&j->refusal->causes,
		"  in the %s, %s and %s are two names of one column, and this version has both\n",
		j->c.next->type, member->names[0], holder->names[0]);
	strbuf_put(&j->refusal->edits, "    give the new one of %s and %s another name\n",
		   member->names[0], holder->names[0]);
}

/* Returns whether MEMBER needs another number. */
static bool member_judge(struct judging *j, const struct record_number *member)
{
	const struct record_number *known = numbering_find(j->c.known, member->number);
	const struct record_number *rival = numbers_rival(&j->c, member);
	const struct record_number *moved = numbers_moved_from(&j->c, member);
	const char *type = j->c.next->type;

	if (!rival && !moved) {
		if (known)
			values_judge(j, known, member);
		return false;
	}
	if (moved && holder_find(j, moved)) {
		holder_explain(j, member, holder_find(j, moved));
		return false;
	}
	if (rival && number_shares_name(rival, member))
		return type_explain(j, member, rival);
	if (rival)
		rival_explain(j, member, rival);
	else
		strbuf_put(
			&j->refusal->causes,
			"  in the %s, %s has the number %u, but this version gives it %u\n",
			type, member->names[0], moved->number, member->number);
	if (!twin_find(j->running, member) || starts_with(type, "table "))
		return true;
	put_once(&j->refusal->edits,
		 command_text(
			 j->command,
			 "    %s needs these numbers in its %s; give what has moved a copy "
			 "of that struct, under a new name\n",
			 j->c.next->cell, type));
	return false;
}

/* ---- new numbers ---- */

/* Whether the mended version has OLD, under its own number. */
static bool is_kept(const struct judging *j, const struct record_number *old)
{
	return twin_find(j->c.next, old) || numbering_has_name(j->c.next, old->names[0]);
}

/* A table with values of an undeclared column refuses a new version. */
static void columns_advise(struct judging *j, const char *table)
{
	const struct record_numbering *had = j->c.known;

	/* The live columns of a renamed table are only those that its cell has declared. */
	if (j->c.live && j->running)
		had = j->c.live;
	for (size_t i = 0; i < had->n_numbers; i++) {
		const char *name = had->numbers[i].names[0];

		/* The hidden columns of personal data go with their member. */
		if (is_kept(j, &had->numbers[i]) || strstr(name, "__"))
			continue;
		strbuf_put(
			&j->refusal->edits,
			"    write [[%s::dropped(\"%s\")]] at struct %s, which deletes the "
			"values of that column\n",
			j->c.next->ns, name, j->c.next->tag);
		strbuf_put(
			&j->refusal->alternatives,
			"  to keep the values of %s, declare it again instead, and build once "
			"before that command\n",
			name);
	}
	strbuf_put(&j->refusal->alternatives,
		   "  on the node that builds, a renumbered column of %s loses its values\n",
		   table);
}

/* Add the option of `cell build` that puts NUMBERS into the lock. */
static void lock_advise(struct judging *j, const char *numbers)
{
	struct strbuf *options = &j->refusal->options;
	const struct record_numbering *next = j->c.next;
	const char *place = command_text(j->command, "%s/%s", next->cell, next->tag);
	const char *table = text_after(next->type, "table ");
	const char *word;

	if (table && strcmp(table, place) != 0)
		place = command_text(j->command, "%s@%s", place, table);
	word = shell_word(options->arena, command_text(j->command, "%s:%s", place, numbers));
	options->failed |= !word;
	if (word)
		strbuf_put(options, " --%s %s", table ? "column" : "field", word);
	if (table)
		columns_advise(j, table);
}

static void numbers_advise(struct judging *j)
{
	struct numbers_refusal *refusal = j->refusal;
	const char *numbers = numbers_mend(&j->c, refusal->edits.arena);

	for (size_t i = 0; j->running && i < j->running->n_numbers; i++) {
		const struct record_number *old = &j->running->numbers[i];

		refusal->loses_field |= old->has_wire_type && !is_kept(j, old);
	}
	if (!numbers)
		refusal->edits.failed = true;
	else if (*j->c.next->tag)
		lock_advise(j, numbers);
	else
		strbuf_put(
			&refusal->edits,
			"    in the %s, use these numbers, and reserve those of members that "
			"are gone: %s\n",
			j->c.next->type, numbers);
}

void numbers_judge(struct numbers_refusal *refusal, const struct numbers_change *change,
		   const struct record_numbering *next)
{
	struct judging j = {
		.refusal = refusal,
		.command = refusal->command,
		.c = { .known = numberings_find(&change->known, next->cell, next->type),
		       .live = numberings_find(&change->live, next->cell, next->type),
		       .next = next },
		.running = numberings_find(&change->running, next->cell, next->type),
	};
	bool needs_numbers = false;

	if (!j.c.known)
		return;
	for (size_t i = 0; i < next->n_numbers; i++)
		needs_numbers |= member_judge(&j, &next->numbers[i]);
	if (needs_numbers)
		numbers_advise(&j);
}

/* ---- the refusal ---- */

static void steps_print(const struct numbers_refusal *refusal)
{
	struct out *out = &refusal->command->err;

	if (refusal->options.len)
		out_print(
			out, OUT_PLAIN,
			"  a lock file forgets numbers in a git revert, or when a struct gets "
			"a new name or cell\n");
	out_print(out, OUT_PLAIN, "  to mend it:\n%s", refusal->edits.text);
	if (refusal->options.len)
		out_print(out, OUT_PLAIN, "    run beside the sources:   cell build%s\n",
			  refusal->options.text);
	if (refusal->loses_field)
		out_print(out, OUT_PLAIN,
			  "    deploy with --accept callers, because a field of the running "
			  "version goes\n");
	out_print(out, OUT_PLAIN, "%s", refusal->alternatives.text);
	if (!refusal->options.len)
		out_print(
			out, OUT_PLAIN,
			"  only if the meaning stays, or nothing has the old one, add --accept "
			"numbers%s instead\n",
			refusal->changes_field ? " --accept callers" : "");
}

int numbers_refuse(const struct numbers_refusal *refusal, bool is_accepted)
{
	struct command *command = refusal->command;

	if (refusal->causes.failed || refusal->edits.failed || refusal->options.failed ||
	    refusal->alternatives.failed)
		return no_memory(&command->error, "the numbers of fields");
	if (!refusal->causes.len)
		return 0;
	out_print(&command->err, OUT_WARN, "%s", refusal->causes.text);
	if (is_accepted)
		return 0;
	steps_print(refusal);
	return command_fail(command, CELL_FAILED_PRECONDITION,
			    "this version would misread stored data, so nothing was changed; "
			    "see Reverting in cell-lock(5)");
}
