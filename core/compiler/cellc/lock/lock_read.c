/* Of a long lock only the lines that are wanted are parsed: lock_parse.c does that. */
#include "lock_internal.h"

#include "../util/writer.h"

#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

/* ---- the key ---- */

static int line_name_order(const void *line, const void *name)
{
	const char *text = *(const char *const *)name;
	const struct lock_line other = { text, strlen(text) };

	return lock_lines_order(line, &other);
}

static bool is_among(const struct lock_line *word, const char **names, size_t n)
{
	return n && bsearch(word, (const void *)names, n, sizeof *names, line_name_order);
}

static const char **quoted(const char *const *names, size_t n, struct cell_arena *arena)
{
	const char **list = must_new(arena, const char *, n);

	for (size_t i = 0; i < n; i++) {
		struct strbuf out = writer_new(arena);

		writer_quote(&out, names[i], "");
		list[i] = out.text;
	}
	strings_sort(list, n);
	return list;
}

/* "struct:account" for "struct:account.2". */
static void number_drop(struct lock_line *word)
{
	size_t len = word->len;

	while (len > 0 && word->text[len - 1] >= '0' && word->text[len - 1] <= '9')
		len--;
	if (len < word->len && len > 0 && word->text[len - 1] == '.')
		word->len = len - 1;
}

struct lock_about lock_about(const char *const *files, size_t n,
			     const char *const *declarations, size_t m,
			     struct cell_arena *arena)
{
	const char **plain = must_new(arena, const char *, m);

	for (size_t i = 0; i < m; i++) {
		struct lock_line name = { declarations[i], strlen(declarations[i]) };

		number_drop(&name);
		plain[i] = must(cell_arena_strndup(arena, name.text, name.len));
	}
	return (struct lock_about){ .files = quoted(files, n, arena),
				    .n_files = n,
				    .declarations = quoted(plain, m, arena),
				    .n_declarations = m };
}

/* The word of LINE that begins at AT. */
static struct lock_line word_at(const struct lock_line *line, size_t at)
{
	const char *end = memchr(line->text + at, ' ', line->len - at);

	return (struct lock_line){ line->text + at,
				   end ? (size_t)(end - line->text) - at : line->len - at };
}

/*
 * Whether LINE, a use or something kept, is about ABOUT. *OWNER becomes its start, up to the
 * blank after the declaration, if it is not.
 */
static bool is_wanted(const struct lock_about *about, const struct lock_line *line, size_t at,
		      struct lock_line *owner)
{
	struct lock_line file, name;
	size_t len;

	/* The lines of a declaration follow each other. */
	if (owner->len && line->len > owner->len &&
	    memcmp(line->text, owner->text, owner->len) == 0)
		return false;
	file = word_at(line, at);
	if (is_among(&file, about->files, about->n_files) || at + file.len + 1 > line->len)
		return true;
	name = word_at(line, at + file.len + 1);
	len = at + file.len + 1 + name.len + 1;
	number_drop(&name);
	/* What stands at file scope has no name by which it is known again elsewhere. */
	if ((line->text[0] != 'u' || !lock_line_begins(&name, "file:")) &&
	    is_among(&name, about->declarations, about->n_declarations))
		return true;
	*owner = (struct lock_line){ line->text, len <= line->len ? len : 0 };
	return false;
}

static int take_line(struct lock_parser *p, const struct lock_line *line)
{
	return lock_parse_line(p, must(cell_arena_strndup(p->arena, line->text, line->len)));
}

/* ---- main ---- */

struct sorting {
	struct lock_parser *parser;
	const struct lock_about *about; /* NULL = everything */
	struct lock_line *others, *states;
	unsigned *state_lines;
	size_t n_others, n_states, n_state_lines;
	struct lock_merge merge;
	struct lock_line other; /* see is_wanted() */
	bool has_first;
};

static int sort_line(struct sorting *s, const struct lock_line *line)
{
	struct lock_parser *p = s->parser;

	if (lock_merge_skips(&s->merge, line, p->line))
		return 0;
	/* A merge may leave the first line of each branch. */
	if (!s->has_first || lock_line_begins(line, "cell-lock ")) {
		s->has_first = true;
		p->lock->is_old |= lock_line_is(line, LOCK_FIRST_OLD);
		if (lock_line_is(line, LOCK_FIRST) || lock_line_is(line, LOCK_FIRST_OLD))
			return 0;
		return lock_wrong(p,
				  "not a lock file that this cellc knows ('" LOCK_FIRST "')");
	}
	if (line->len == 0 || *line->text == '#')
		return 0;
	if (s->about && lock_line_begins(line, "state ")) {
		*must_add(p->arena, s->states, s->n_states) = *line;
		*must_add(p->arena, s->state_lines, s->n_state_lines) = p->line;
		return 0;
	}
	if (s->about &&
	    ((lock_line_begins(line, "use ") && !is_wanted(s->about, line, 4, &s->other)) ||
	     (lock_line_begins(line, "kept ") && !is_wanted(s->about, line, 5, &s->other)))) {
		*must_add(p->arena, s->others, s->n_others) = *line;
		return 0;
	}
	return take_line(p, line);
}

/* Those that the uses of interest read are of interest, too. */
static int sort_states(struct sorting *s)
{
	struct lock_parser *p = s->parser;
	const struct lock *lock = p->lock;
	const char **ids = NULL, **spelled;
	size_t n = 0;

	for (size_t i = 0; i < lock->n_uses; i++)
		for (size_t k = 0; k < lock->uses[i].n_reads; k++)
			*must_add(p->arena, ids, n) = lock->uses[i].reads[k];
	spelled = quoted(ids, n, p->arena);
	for (size_t i = 0; i < s->n_states; i++) {
		struct lock_line id = word_at(&s->states[i], strlen("state "));
		int r = 0;

		p->line = s->state_lines[i];
		if (is_among(&id, spelled, n))
			r = take_line(p, &s->states[i]);
		else
			*must_add(p->arena, s->others, s->n_others) = s->states[i];
		if (r < 0)
			return r;
	}
	return 0;
}

int lock_parse_about(struct lock *ret, const char *ns, const struct lock_about *about,
		     const char *text, size_t len, const char *path, struct cell_arena *arena,
		     struct cell_error *err)
{
	struct lock lock = { .ns = ns, .catalog = "" };
	struct lock_parser p = {
		.lock = &lock, .arena = arena, .err = err, .path = path, .line = 1
	};
	struct sorting s = { .parser = &p, .about = about };
	int r = 0;

	if (memchr(text, 0, len))
		return lock_wrong(&p, "not a text");
	for (size_t at = 0; r == 0 && at <= len; p.line++) {
		const char *end = memchr(text + at, '\n', len - at);
		struct lock_line line = { text + at,
					  end ? (size_t)(end - text) - at : len - at };

		r = sort_line(&s, &line);
		at += line.len + 1;
	}
	if (r == 0)
		r = sort_states(&s);
	if (r < 0)
		return r;
	lock.conflict = s.merge.first;
	lock.others = s.others;
	lock.n_others = s.n_others;
	*ret = lock;
	return 0;
}

int lock_parse(struct lock *ret, const char *ns, const char *text, size_t len,
	       const char *path, struct cell_arena *arena, struct cell_error *err)
{
	return lock_parse_about(ret, ns, NULL, text, len, path, arena, err);
}
