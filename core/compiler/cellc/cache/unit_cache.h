/*
 * A cache of expanded sources, below $XDG_CACHE_HOME/cell/cellc/units. On a hit, cellc
 * skips scanning, libclang and expansion. An entry is used only if all its inputs are
 * unchanged; unit_entry.h lists them.
 */
#pragma once

#include "unit_entry.h"
#include "../source/preprocess.h"

/* Limits of one entry, and of each of 256 folders: 256 MB in all. */
#define UNIT_CACHE_ENTRY_MAX   (1024 * 1024)
#define UNIT_CACHE_BYTES_MAX   (1024 * 1024)
#define UNIT_CACHE_ENTRIES_MAX 64

struct unit_cache {
	struct cell_arena *arena;
	struct diag *diag;
	const char *text;
	size_t len;
	struct cache_file file;
	bool has_project; /* else ERR says why it was not found */
	struct cell_error err;
	struct project project;
	struct session *session; /* NULL until it is needed; the caller frees it */
	struct unit_message *messages;
	size_t n_messages;
	bool is_found;
	struct unit_entry entry; /* if IS_FOUND */
};

/* project_find() for the source at PATH, with the options of LINE applied. */
int project_for_command(struct project *ret, const struct command_line *line,
			const char *path, struct cell_arena *arena, struct cell_error *err);

/*
 * Find the project of SOURCE, whose preprocessed form is TEXT, and locate its entry. HOME
 * comes from cache_home(). Results live in ARENA; LINE, TEXT and DIAG must live as long.
 * Never fails: any error turns the cache off.
 */
void unit_cache_init(struct unit_cache *ret, const struct command_line *line,
		     const struct compiler *compiler, const struct command_input *source,
		     const struct preprocessed *text, const char *home,
		     struct cell_arena *arena, struct diag *diag);

/*
 * Whether a valid entry exists. May ask the macro cell for its catalogues. On a hit,
 * repeats the entry's diagnostics.
 */
bool unit_cache_lookup(struct unit_cache *cache);

/* Start or stop capturing diagnostics for the entry. */
void unit_cache_capture(struct unit_cache *cache, bool yes);

/*
 * Store EXPANSION, made with SESSION and the libclang at LIBRARY, and the resulting TEXT.
 * COPIES lists the ranges of TEXT that come from the preprocessed source.
 */
void unit_cache_store(const struct unit_cache *cache, const struct expansion *expansion,
		      struct session *session, const char *library, const char *text,
		      size_t text_len, const struct splice_copy *copies, size_t n_copies);
