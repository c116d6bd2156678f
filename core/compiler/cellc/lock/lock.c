#include "lock_internal.h"

#include "../util/writer.h"

#include <cell/internal/text.h>
#include <string.h>

bool lock_namespace_is_valid(const char *name)
{
	size_t len = strlen(name);

	if (len == 0 || len > 63 || (*name >= '0' && *name <= '9'))
		return false;
	return strspn(name,
		      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") ==
	       len;
}

int lock_lines_order(const void *a, const void *b)
{
	const struct lock_line *x = a, *y = b;
	int order = memcmp(x->text, y->text, x->len < y->len ? x->len : y->len);

	return order ? order : (x->len > y->len) - (x->len < y->len);
}

static bool is_of(const char *file, const char *declaration, const char *other_file,
		  const char *other)
{
	return strcmp(file, other_file) == 0 && strcmp(declaration, other) == 0;
}

const struct lock_use *lock_find_use(const struct lock *lock, const char *file,
				     const char *declaration)
{
	for (size_t i = 0; i < lock->n_uses; i++)
		if (is_of(file, declaration, lock->uses[i].file, lock->uses[i].declaration))
			return &lock->uses[i];
	return NULL;
}

const struct lock_use *lock_next_use(const struct lock *lock, const struct lock_use *use)
{
	for (size_t i = (size_t)(use - lock->uses) + 1; i < lock->n_uses; i++)
		if (is_of(use->file, use->declaration, lock->uses[i].file,
			  lock->uses[i].declaration))
			return &lock->uses[i];
	return NULL;
}

const char *lock_nth_state(const struct lock *lock, const char *id, size_t nth)
{
	const char *found = NULL;

	for (size_t i = 0, n = 0; i < lock->n_states && n <= nth; i++)
		if (strcmp(lock->states[i].id, id) == 0) {
			found = lock->states[i].digest;
			n++;
		}
	return found;
}

const char *lock_find_state(const struct lock *lock, const char *id)
{
	return lock_nth_state(lock, id, 0);
}

struct lock lock_copy(const struct lock *lock, struct cell_arena *arena)
{
	struct lock copy = { .ns = lock->ns,
			     .cell = lock->cell,
			     .key = lock->key,
			     .catalog = lock->catalog,
			     .is_mixed = lock->is_mixed,
			     .others = lock->others,
			     .n_others = lock->n_others };

	for (size_t i = 0; i < lock->n_macros; i++)
		*must_add(arena, copy.macros, copy.n_macros) = lock->macros[i];
	for (size_t i = 0; i < lock->n_states; i++)
		*must_add(arena, copy.states, copy.n_states) = lock->states[i];
	for (size_t i = 0; i < lock->n_kept; i++)
		*must_add(arena, copy.kept, copy.n_kept) = lock->kept[i];
	for (size_t i = 0; i < lock->n_uses; i++)
		*must_add(arena, copy.uses, copy.n_uses) = lock->uses[i];
	return copy;
}

/* Keep the elements for which KEEP holds; the room that must_add() made stays. */
#define FILTER(list, n, keep)                                                                \
	do {                                                                                 \
		size_t n_kept = 0;                                                           \
                                                                                             \
		for (size_t i = 0; i < (n); i++)                                             \
			if (keep)                                                            \
				(list)[n_kept++] = (list)[i];                                \
		(n) = n_kept;                                                                \
	} while (0)

void lock_set_use(struct lock *lock, const struct lock_use *use, struct cell_arena *arena)
{
	FILTER(lock->uses, lock->n_uses,
	       !is_of(lock->uses[i].file, lock->uses[i].declaration, use->file,
		      use->declaration));
	*must_add(arena, lock->uses, lock->n_uses) = *use;
}

void lock_keep_uses(struct lock *lock, const char *file, const char *const *declarations,
		    size_t n)
{
	FILTER(lock->uses, lock->n_uses,
	       strcmp(lock->uses[i].file, file) != 0 ||
		       strings_have(declarations, n, lock->uses[i].declaration));
}

/* ID as lines have it, with WORD before it. */
static const char *spell(const char *word, const char *id, const char *stop,
			 struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, "%s", word);
	writer_quote(&out, id, stop);
	return out.text;
}

/* The list may be that of a copy, too: it is made anew. */
static void drop_other_state(struct lock *lock, const char *id, struct cell_arena *arena)
{
	const char *begin = must_printf(arena, "%s ", spell("state ", id, "", arena));
	size_t len = strlen(begin), n = 0;
	struct lock_line *left = NULL;

	for (size_t i = 0; i < lock->n_others; i++) {
		const struct lock_line *line = &lock->others[i];
		bool is_it = line->len > len && memcmp(line->text, begin, len) == 0;

		if (is_it && !left) {
			left = must_new(arena, struct lock_line, lock->n_others);
			memcpy(left, lock->others, i * sizeof *left);
			n = i;
		}
		if (left && !is_it)
			left[n++] = *line;
	}
	if (left) {
		lock->others = left;
		lock->n_others = n;
	}
}

void lock_set_state(struct lock *lock, const char *id, const char *digest,
		    struct cell_arena *arena)
{
	drop_other_state(lock, id, arena);
	FILTER(lock->states, lock->n_states, strcmp(lock->states[i].id, id) != 0);
	*must_add(arena, lock->states, lock->n_states) = (struct lock_state){ id, digest };
}

static bool is_read(const struct lock *lock, const char *id)
{
	for (size_t i = 0; i < lock->n_uses; i++)
		if (strings_have(lock->uses[i].reads, lock->uses[i].n_reads, id))
			return true;
	return false;
}

/* Whether a line that was not looked into reads ID. */
static bool is_read_elsewhere(const struct lock *lock, const char *id,
			      struct cell_arena *arena)
{
	static const char before[] = " reads=";
	const char *word = lock->n_others ? spell("", id, ",", arena) : "";
	size_t len = strlen(word);

	for (size_t i = 0; i < lock->n_others; i++) {
		const struct lock_line *line = &lock->others[i];
		const char *end = line->text + line->len;
		const char *at = *line->text == 'u' ? memmem(line->text, line->len, before,
							     sizeof before - 1)
						    : NULL;

		for (at = at ? at + sizeof before - 1 : end; at < end;) {
			const char *comma = memchr(at, ',', (size_t)(end - at));
			size_t n = (size_t)((comma ? comma : end) - at);

			if (n == len && memcmp(at, word, len) == 0)
				return true;
			at += n + 1;
		}
	}
	return false;
}

void lock_trim_states(struct lock *lock, struct cell_arena *arena)
{
	FILTER(lock->states, lock->n_states,
	       is_read(lock, lock->states[i].id) ||
		       is_read_elsewhere(lock, lock->states[i].id, arena));
}

void lock_set_kept(struct lock *lock, const char *file, const char *declaration,
		   const struct macro_kept *kept, size_t n, struct cell_arena *arena)
{
	FILTER(lock->kept, lock->n_kept,
	       !is_of(lock->kept[i].file, lock->kept[i].declaration, file, declaration));
	for (size_t i = 0; i < n; i++)
		*must_add(arena, lock->kept, lock->n_kept) = (struct lock_kept){
			file,
			declaration,
			kept[i].key,
			kept[i].value,
		};
}

void lock_forget(struct lock *lock, const char *file, const char *declaration)
{
	FILTER(lock->kept, lock->n_kept,
	       !is_of(lock->kept[i].file, lock->kept[i].declaration, file, declaration));
	FILTER(lock->uses, lock->n_uses,
	       !is_of(lock->uses[i].file, lock->uses[i].declaration, file, declaration));
}

void lock_drop_uses(struct lock *lock,
		    bool (*is_gone)(const void *userdata, const char *file,
				    const char *declaration),
		    const void *userdata, struct cell_arena *arena)
{
	struct lock_line *left = must_new(arena, struct lock_line, lock->n_others);
	size_t n = 0;

	FILTER(lock->uses, lock->n_uses,
	       !is_gone(userdata, lock->uses[i].file, lock->uses[i].declaration));
	for (size_t i = 0; i < lock->n_others; i++) {
		const char *text = lock->others[i].text;
		char *file = *text == 'u' ? must(cell_arena_strndup(arena, text + 4,
								    strcspn(text + 4, " ")))
					  : NULL;

		if (!file || url_unescape(file) < 0 || !is_gone(userdata, file, NULL))
			left[n++] = lock->others[i];
	}
	lock->others = left;
	lock->n_others = n;
}
