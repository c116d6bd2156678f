/*
 * Lock files, .cell/NAMESPACE.schema.lock. They record what a project was built with, for
 * review and for offline builds. cell-lock(5) describes the format. Pure.
 *
 * The text is sorted and has no versions, dates, hosts or line numbers, so that branches
 * merge line by line. The lists below are in file order.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include "macro.cell.h"

#define LOCK_SUFFIX ".schema.lock"

struct lock_state {
	const char *id;
	const char *digest; /* hexadecimal */
};

/* Something that the provider wants kept about a declaration: a field's number. */
struct lock_kept {
	const char *file, *declaration;
	const char *key, *value;
};

/* One expansion in use. */
struct lock_use {
	const char *file;        /* relative to the project's root */
	const char *declaration; /* "struct:account" */
	const char *key;         /* of the cache: 64 digits */
	const char *plan;        /* hash of its plan file, 64 digits */
	const char **reads;      /* ids of states; sorted */
	size_t n_reads;
};

/* A line that was not looked into, without its end. */
struct lock_line {
	const char *text;
	size_t len;
};

struct lock {
	const char *ns;
	const char *cell;    /* that provides it; NULL: a lock that is still empty */
	const char *key;     /* of the provider: "local", "ed25519:…" */
	const char *catalog; /* digest, hexadecimal; "" = none yet */
	/* Two branches were built with different catalogues: macros are those of both. */
	bool is_mixed;
	bool is_old;       /* in format 1 */
	unsigned conflict; /* the line of the first conflict marker; 0 = none */
	struct macro_macro_description *macros; /* signatures, without docs */
	size_t n_macros;
	struct lock_state *states;
	size_t n_states;
	struct lock_kept
		*kept; /* two of one key survive: their provider says what is wrong */
	size_t n_kept;
	struct lock_use *uses;
	size_t n_uses;
	/* About what nobody asked for; see lock_parse_about(). */
	const struct lock_line *others;
	size_t n_others;
};

/* What is wanted of a lock; made by lock_about(). */
struct lock_about {
	const char **files, **declarations; /* as a lock spells them, sorted */
	size_t n_files, n_declarations;
};

/*
 * Parse LEN bytes at TEXT, the lock of namespace NS. PATH is for messages. Everything lives
 * in ARENA. Returns 0, or CELL_INVALID_ARGUMENT ("PATH:LINE: …"). Of a merge conflict, the
 * lines of both branches count.
 */
int lock_parse(struct lock *ret, const char *ns, const char *text, size_t len,
	       const char *path, struct cell_arena *arena, struct cell_error *err);

/*
 * What is in FILES (N), and DECLARATIONS (M: "struct:account") wherever they were. Lives in
 * ARENA.
 */
struct lock_about lock_about(const char *const *files, size_t n,
			     const char *const *declarations, size_t m,
			     struct cell_arena *arena);

/*
 * The same as lock_parse(), but lines about anything else, of which a large project has
 * thousands, are left as they are: TEXT must live as long as ARENA. They are written again by
 * lock_text(), and states that they need stay.
 */
int lock_parse_about(struct lock *ret, const char *ns, const struct lock_about *about,
		     const char *text, size_t len, const char *path, struct cell_arena *arena,
		     struct cell_error *err);

/* The text of LOCK, sorted. Lives in ARENA. */
const char *lock_text(const struct lock *lock, struct cell_arena *arena);
/* The same without `others`. */
const char *lock_own_text(const struct lock *lock, struct cell_arena *arena);

/*
 * Whether NEW, which began as a copy of OLD, has all its lines, beside those of uses: then
 * nothing has changed that others were built with, as their expansions are files of their
 * own.
 */
bool lock_only_grows(const struct lock *old, const struct lock *new,
		     struct cell_arena *arena);

/* Whether NAME may be a namespace, so that it may be part of a file's name. */
bool lock_namespace_is_valid(const char *name);

/* The use of DECLARATION in FILE, or NULL. */
const struct lock_use *lock_find_use(const struct lock *lock, const char *file,
				     const char *declaration);
/* A merge may leave several: the one behind USE, which this or lock_find_use() returned. */
const struct lock_use *lock_next_use(const struct lock *lock, const struct lock_use *use);
/* The digest of a state, or NULL. */
const char *lock_find_state(const struct lock *lock, const char *id);
/* The same: of several that a merge left the NTH, from 0; the last one if there are less. */
const char *lock_nth_state(const struct lock *lock, const char *id, size_t nth);

/* A copy whose lists may be changed. */
struct lock lock_copy(const struct lock *lock, struct cell_arena *arena);

/* ---- changes; strings are not copied ---- */

/* Add USE, or replace the one of the same file and declaration. */
void lock_set_use(struct lock *lock, const struct lock_use *use, struct cell_arena *arena);
/* Drop uses of FILE of which DECLARATIONS (N) does not name the declaration. */
void lock_keep_uses(struct lock *lock, const char *file, const char *const *declarations,
		    size_t n);
void lock_set_state(struct lock *lock, const char *id, const char *digest,
		    struct cell_arena *arena);
/* Drop states that no use reads. */
void lock_trim_states(struct lock *lock, struct cell_arena *arena);
/* Replace all that is kept about DECLARATION in FILE. */
void lock_set_kept(struct lock *lock, const char *file, const char *declaration,
		   const struct macro_kept *kept, size_t n, struct cell_arena *arena);
/* Drop the use of DECLARATION in FILE, and all that is kept about it. */
void lock_forget(struct lock *lock, const char *file, const char *declaration);
/* Drop the uses for which IS_GONE holds. It gets no DECLARATION for those in `others`. */
void lock_drop_uses(struct lock *lock,
		    bool (*is_gone)(const void *userdata, const char *file,
				    const char *declaration),
		    const void *userdata, struct cell_arena *arena);

/*
 * The same as text for one macro, without "macro ": signatures that are equal are equal text.
 */
const char *lock_macro_text(const struct macro_macro_description *macro,
			    struct cell_arena *arena);
