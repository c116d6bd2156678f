/*
 * An entry of the unit cache: its key, its validity checks and its encoding. Pure, except
 * for access() in unit_entry_context().
 *
 * The key covers the inputs known in advance: the preprocessed text, the compiler and its
 * options, the project's settings and manifest, and cellc itself. The context covers the
 * inputs that the entry names: catalogues, states, and the lock lines about this unit.
 */
#pragma once

#include "../cmdline/compiler.h"
#include "../expand/expand.h"
#include "../lock/lock.h"
#include "cache_file.h"
#include "stamp.h"

#define UNIT_HASH_SIZE CACHE_HASH_SIZE

/* The inputs of the key. */
struct unit_key {
	const void *build; /* identifies this build of cellc */
	size_t build_len;
	const char *cwd;
	const char *path; /* of the source, as given */
	const char *text; /* preprocessed */
	size_t len;
	bool is_plain;
	const struct command_line *line;
	const struct compiler *compiler;
	const struct project *project;
	const char *manifest; /* text of the project's; NULL = none */
	size_t manifest_len;
	const char *libclang; /* $CELLC_LIBCLANG; NULL = any */
};

struct unit_message {
	enum severity severity;
	struct place place;
	const char *ns; /* NULL = none */
	const char *text;
};

/* The caller owns strings and lists. After unit_entry_decode() they are in its arena. */
struct unit_entry {
	struct expansion_basis basis; /* without locks */
	struct file_stamp libclang;   /* that was used */
	uint8_t context[UNIT_HASH_SIZE];
	struct unit_message *messages;
	size_t n_messages;
	/*
	 * The expanded text. The ranges in COPIES are not stored, so decoding needs the
	 * same preprocessed text.
	 */
	const char *text;
	size_t text_len;
	const struct splice_copy *copies;
	size_t n_copies;
	const char **depends;
	size_t n_depends;
	const struct macro_declared *declared;
	const struct expansion_site *sites;
	size_t n_declared;
	const struct macro_file *files;
	size_t n_files;
};

void unit_entry_key(uint8_t hash[UNIT_HASH_SIZE], const struct unit_key *source);

/*
 * Hash the current context of BASIS: CATALOGS and the N LOCKS of the project in ROOT.
 * CATALOGS is NULL if the macro cell does not answer, and TROUBLE then says why. Equal
 * hashes mean equal answers.
 */
void unit_entry_context(uint8_t hash[UNIT_HASH_SIZE], const struct expansion_basis *basis,
			const struct lock *locks, size_t n,
			const struct macro_macros *catalogs, const char *trouble,
			const char *root, struct cell_arena *arena);

/*
 * Whether each state that BASIS read still has the same digest. States are not in the hash,
 * because a catalogue fetched before the expansion may lack them. If CATALOGS is NULL, the
 * locks cover them.
 */
bool unit_entry_states_hold(const struct expansion_basis *basis,
			    const struct macro_macros *catalogs, struct cell_arena *arena);

/* Whether BASIS uses a namespace of CATALOG. */
bool unit_entry_uses(const struct expansion_basis *basis,
		     const struct macro_catalog *catalog);

/* Encode ENTRY into ARENA. TEXT is the preprocessed source. */
void unit_entry_encode(const struct unit_entry *entry, const char *text, size_t len,
		       struct cell_arena *arena, const uint8_t **ret_bytes, size_t *ret_len);

/*
 * Decode BYTES. Returns false unless they are a complete entry for the preprocessed TEXT.
 */
bool unit_entry_decode(struct unit_entry *ret, const uint8_t *bytes, size_t n_bytes,
		       const char *text, size_t len, struct cell_arena *arena);
