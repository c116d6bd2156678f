#include "lock_internal.h"

#include "../util/writer.h"

#include <stdlib.h>
#include <string.h>

/* ---- writing ---- */

static void put_bits(struct strbuf *out, const char *word, uint32_t bits,
		     const char *const *names)
{
	const char *separator = "";

	if (!bits)
		return;
	strbuf_put(out, " %s=", word);
	for (int i = 1; names[i]; i++)
		if (bits >> i & 1) {
			strbuf_put(out, "%s%s", separator, names[i]);
			separator = ",";
		}
}

static void put_strings(struct strbuf *out, const char *before, const char *const *list,
			size_t n, char separator, const char *stop)
{
	for (size_t i = 0; i < n; i++) {
		if (i == 0)
			strbuf_put(out, "%s", before);
		else
			strbuf_add(out, &separator, 1);
		writer_quote(out, list[i], stop);
	}
}

static const char *kind_name(enum macro_value_kind kind)
{
	return (unsigned)kind <= MACRO_VALUE_KIND_FILE ? lock_kinds[kind] : lock_kinds[0];
}

static void put_argument(struct strbuf *out, const struct macro_argument *argument)
{
	strbuf_put(out, "%s", argument->positional ? "*" : "");
	writer_quote(out, argument->name, LOCK_ARGUMENT_STOP);
	strbuf_put(out, ":%s", kind_name(argument->kind));
	if (argument->of)
		strbuf_put(out, "<%s>", kind_name(argument->of));
	if (argument->required)
		strbuf_put(out, "!");
	put_strings(out, "{", argument->choices, argument->n_choices, '|',
		    LOCK_ARGUMENT_STOP);
	if (argument->n_choices)
		strbuf_put(out, "}");
	if (*argument->fallback) {
		strbuf_put(out, "=");
		writer_quote(out, argument->fallback, LOCK_ARGUMENT_STOP);
	}
}

const char *lock_macro_text(const struct macro_macro_description *macro,
			    struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	writer_quote(&out, macro->name, "");
	put_bits(&out, "places", macro->places, lock_places);
	put_bits(&out, "may", macro->may, lock_additions);
	strbuf_put(&out, "%s%s%s", macro->repeatable ? " repeatable" : "",
		   macro->any_arguments ? " any" : "", macro->raw_argument ? " raw" : "");
	for (size_t i = 0; i < macro->n_arguments; i++) {
		strbuf_put(&out, i ? "," : " args=");
		put_argument(&out, &macro->arguments[i]);
	}
	put_strings(&out, " headers=", macro->headers, macro->n_headers, ',', ",");
	put_strings(&out, " link=", macro->link, macro->n_link, ',', ",");
	return out.text;
}

static const char *kept_text(const struct lock_kept *kept, struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	writer_quote(&out, kept->file, "");
	strbuf_put(&out, " ");
	writer_quote(&out, kept->declaration, "");
	strbuf_put(&out, " ");
	/* Blanks between words stay; those at the ends, or that would look like " = ", do
	 * not. */
	for (const char *c = kept->key; *c; c++) {
		char one[2] = { *c, 0 };

		if (*c == ' ' && c > kept->key && c[1] && c[1] != ' ')
			strbuf_put(&out, " ");
		else
			writer_quote(&out, one, "=");
	}
	strbuf_put(&out, " = ");
	writer_quote(&out, kept->value, "=");
	return out.text;
}

static const char *use_text(const struct lock_use *use, struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	writer_quote(&out, use->file, "");
	strbuf_put(&out, " ");
	writer_quote(&out, use->declaration, "");
	strbuf_put(&out, " key=blake2b:%s plan=blake2b:%s", use->key, use->plan);
	put_strings(&out, " reads=", use->reads, use->n_reads, ',', ",");
	return out.text;
}

static const char *state_text(const struct lock_state *state, struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	writer_quote(&out, state->id, "");
	strbuf_put(&out, " blake2b:%s", state->digest);
	return out.text;
}

/* ---- all lines, sorted ---- */

/* What one word of a line's beginning stands for, in the order of the file. */
static const char *const words[] = { "macro ", "state ", "kept ", "use " };
#define N_WORDS (sizeof words / sizeof words[0])

struct group {
	struct lock_line *lines;
	size_t n;
	bool is_sorted; /* up to now */
};

static void group_add(struct group *group, const char *text, size_t len,
		      struct cell_arena *arena)
{
	const struct lock_line line = { text, len };

	if (group->n && group->is_sorted)
		group->is_sorted = lock_lines_order(&group->lines[group->n - 1], &line) <= 0;
	*must_add(arena, group->lines, group->n) = line;
}

#define ADD_ALL(group, word, list, n_list, text_of)                                          \
	for (size_t i = 0; i < (n_list); i++) {                                              \
		const char *text =                                                           \
			must_printf(arena, "%s%s", (word), text_of(&(list)[i], arena));      \
                                                                                             \
		group_add((group), text, strlen(text), arena);                               \
	}

static void groups_own(struct group groups[static N_WORDS], const struct lock *lock,
		       struct cell_arena *arena)
{
	for (size_t i = 0; i < N_WORDS; i++)
		groups[i] = (struct group){ .is_sorted = true };
	ADD_ALL(&groups[0], words[0], lock->macros, lock->n_macros, lock_macro_text);
	ADD_ALL(&groups[1], words[1], lock->states, lock->n_states, state_text);
	ADD_ALL(&groups[2], words[2], lock->kept, lock->n_kept, kept_text);
	ADD_ALL(&groups[3], words[3], lock->uses, lock->n_uses, use_text);
	for (size_t i = 0; i < N_WORDS; i++)
		if (groups[i].n && !groups[i].is_sorted)
			qsort(groups[i].lines, groups[i].n, sizeof *groups[i].lines,
			      lock_lines_order);
}

static void groups_others(struct group groups[static N_WORDS], const struct lock *lock,
			  struct cell_arena *arena)
{
	for (size_t i = 0; i < N_WORDS; i++)
		groups[i] = (struct group){ .is_sorted = true };
	for (size_t i = 0; i < lock->n_others; i++) {
		const struct lock_line *line = &lock->others[i];

		for (size_t k = 0; k < N_WORDS; k++)
			if (*line->text == *words[k])
				group_add(&groups[k], line->text, line->len, arena);
	}
	/* As cellc writes them, they are sorted. */
	for (size_t i = 0; i < N_WORDS; i++)
		if (groups[i].n && !groups[i].is_sorted)
			qsort(groups[i].lines, groups[i].n, sizeof *groups[i].lines,
			      lock_lines_order);
}

/* Whether the `kept` lines A and B are about one declaration. */
static bool is_same_owner(const struct lock_line *a, const struct lock_line *b)
{
	const char *end = a->text + a->len, *at = a->text + strlen("kept");

	for (int i = 0; i < 2 && at; i++)
		at = memchr(at + 1, ' ', (size_t)(end - at - 1));
	return at && b->len > (size_t)(at - a->text) &&
	       memcmp(a->text, b->text, (size_t)(at - a->text) + 1) == 0;
}

/*
 * Both, each sorted, as one; equal lines once. git takes changes of neighbouring lines for a
 * conflict, so an empty line parts those that change apart.
 */
static void put_merged(struct strbuf *out, const struct group *a, const struct group *b)
{
	const struct lock_line *last = NULL;

	for (size_t i = 0, k = 0; i < a->n || k < b->n;) {
		const struct lock_line *next =
			k == b->n || (i < a->n &&
				      lock_lines_order(&a->lines[i], &b->lines[k]) <= 0)
				? &a->lines[i++]
				: &b->lines[k++];

		if (last && lock_lines_order(last, next) == 0)
			continue;
		if (!last || (*next->text != 'm' &&
			      (*next->text != 'k' || !is_same_owner(last, next))))
			strbuf_add(out, "\n", 1);
		strbuf_add(out, next->text, next->len);
		strbuf_add(out, "\n", 1);
		last = next;
	}
}

static const char *text_of(const struct lock *lock, bool with_others,
			   struct cell_arena *arena)
{
	struct group own[N_WORDS], others[N_WORDS] = { { .n = 0 } };
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, LOCK_FIRST "\n");
	if (lock->cell) {
		strbuf_put(&out, "cell ");
		writer_quote(&out, lock->cell, "");
		strbuf_put(&out, " ");
		writer_quote(&out, lock->key, "");
		strbuf_put(&out, " catalog=blake2b:%s\n", lock->catalog);
	}
	groups_own(own, lock, arena);
	if (with_others)
		groups_others(others, lock, arena);
	for (size_t i = 0; i < N_WORDS; i++)
		put_merged(&out, &own[i], &others[i]);
	return out.text;
}

const char *lock_text(const struct lock *lock, struct cell_arena *arena)
{
	return text_of(lock, true, arena);
}

const char *lock_own_text(const struct lock *lock, struct cell_arena *arena)
{
	return text_of(lock, false, arena);
}

/* ---- comparing ---- */

static bool has_line(const char *text, const char *line, size_t len)
{
	for (const char *end; *text; text = end + 1) {
		end = strchr(text, '\n');
		if ((size_t)(end - text) == len && memcmp(text, line, len) == 0)
			return true;
	}
	return false;
}

bool lock_only_grows(const struct lock *old, const struct lock *new, struct cell_arena *arena)
{
	const char *olds = lock_own_text(old, arena), *news = lock_own_text(new, arena), *end;
	size_t k = 0;

	for (const char *line = olds; *line; line = end + 1) {
		end = strchr(line, '\n');
		if (end > line && strncmp(line, "use ", 4) != 0 &&
		    !has_line(news, line, (size_t)(end - line)))
			return false;
	}
	/* Of the others some may have moved to those that are looked into. */
	for (size_t i = 0; i < old->n_others; i++) {
		const struct lock_line *line = &old->others[i];

		if (k < new->n_others &&new->others[k].text == line->text)
			k++;
		else if (*line->text != 'u' && !has_line(news, line->text, line->len))
			return false;
	}
	return true;
}
