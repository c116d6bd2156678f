#include "lock_change.h"

#include "../util/writer.h"

#include <string.h>

struct saying {
	const struct lock *old, *new;
	struct cell_arena *arena;
	const char **list;
	size_t n;
};

static void say(struct saying *s, const char *sentence)
{
	*must_add(s->arena, s->list, s->n) = sentence;
}

/* "struct order of x.c" for "struct:order", "cell::remote of x.c" for "file:cell.remote". */
static const char *name_of(const struct lock_use *use, struct cell_arena *arena)
{
	const char *name = strchr(use->declaration, ':'), *dot;

	if (!name)
		return must_printf(arena, "%s of %s", use->declaration, use->file);
	dot = strchr(name, '.');
	if (dot && strncmp(use->declaration, "file:", 5) == 0)
		return must_printf(arena, "%.*s::%s of %s", (int)(dot - name - 1), name + 1,
				   dot + 1, use->file);
	return must_printf(arena, "%.*s %s of %s", (int)(name - use->declaration),
			   use->declaration, name + 1, use->file);
}

static bool has_kept(const struct lock *lock, const struct lock_kept *kept)
{
	for (size_t i = 0; i < lock->n_kept; i++)
		if (strcmp(lock->kept[i].file, kept->file) == 0 &&
		    strcmp(lock->kept[i].declaration, kept->declaration) == 0 &&
		    strcmp(lock->kept[i].key, kept->key) == 0 &&
		    strcmp(lock->kept[i].value, kept->value) == 0)
			return true;
	return false;
}

/* ": field more = 2, field less = 3", what is kept about USE from now on. */
static const char *kept_news(const struct saying *s, const struct lock_use *use)
{
	struct strbuf out = writer_new(s->arena);

	for (size_t i = 0; i < s->new->n_kept; i++) {
		const struct lock_kept *kept = &s->new->kept[i];

		if (strcmp(kept->file, use->file) == 0 &&
		    strcmp(kept->declaration, use->declaration) == 0 &&
		    !has_kept(s->old, kept))
			strbuf_put(&out, "%s%s = %s", out.len ? ", " : ": ", kept->key,
				   kept->value);
	}
	return out.text;
}

static void say_uses(struct saying *s)
{
	for (size_t i = 0; i < s->new->n_uses; i++) {
		const struct lock_use *use = &s->new->uses[i];
		const struct lock_use *first =
			lock_find_use(s->old, use->file, use->declaration);
		const struct lock_use *same = first;

		while (same && (strcmp(same->key, use->key) != 0 ||
				strcmp(same->plan, use->plan) != 0))
			same = lock_next_use(s->old, same);
		if (same)
			continue;
		say(s, first ? must_printf(s->arena, "%s has changed%s",
					   name_of(use, s->arena), kept_news(s, use))
			     : must_printf(s->arena, "%s is new", name_of(use, s->arena)));
	}
	for (size_t i = 0; i < s->old->n_uses; i++) {
		const struct lock_use *use = &s->old->uses[i];

		if (!lock_find_use(s->new, use->file, use->declaration))
			say(s, must_printf(s->arena, "%s is gone", name_of(use, s->arena)));
	}
}

/* Of what was known: "schema bank", "table bank/account". */
static void say_states(struct saying *s)
{
	for (size_t i = 0; i < s->new->n_states; i++) {
		const struct lock_state *state = &s->new->states[i];
		const char *then = lock_find_state(s->old, state->id);
		bool is_same = !then;

		for (size_t k = 0; k < s->old->n_states && !is_same; k++)
			is_same = strcmp(s->old->states[k].id, state->id) == 0 &&
				  strcmp(s->old->states[k].digest, state->digest) == 0;
		if (!is_same)
			say(s, must_printf(s->arena, "%s has changed", state->id));
	}
}

void lock_change_say(const struct lock *old, const struct lock *new, struct cell_arena *arena,
		     const char ***ret_sentences, size_t *ret_n)
{
	struct saying s = { .old = old, .new = new, .arena = arena };

	if (old->cell && new->cell && !old->is_mixed &&
	    strcmp(old->catalog, new->catalog) != 0)
		say(&s, must_printf(arena, "cell %s has changed the macros of %s::",
				    new->cell, new->ns));
	say_states(&s);
	say_uses(&s);
	*ret_sentences = s.list;
	*ret_n = s.n;
}
