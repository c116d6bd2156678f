/*
 * The state of the manifest parser. manifest.c reads lines, and manifest_keys.c sets each key.
 */
#pragma once

#include "../libcell/base/manifest_value.h"

#include <cell/internal/inifile.h>

/* Rows of the table of keys, at most. */
#define MANIFEST_KEYS_MAX 64
/* Sections, and a NULL. */
#define MANIFEST_SECTIONS_MAX 9

struct parser;
struct key;

/* Takes VALUE, in which every word may be changed; fails through inifile_fail_at(). */
typedef int key_set_fn(struct parser *parser, const struct key *key, char *value);

struct key {
	const char *section;
	const char *name;
	key_set_fn *set;
	size_t offset; /* of the member, for the general setters; of a list's length */
	uint64_t min;
	uint64_t max;
	const char *const *choices; /* NULL-terminated; the index is the enum's value */
	bool allows_none;           /* "none" is 0: no limit */
	bool is_list;               /* may be repeated and go on over indented lines */
	bool is_text;               /* " #" may be part of it */
	size_t size;                /* of the member; only in [deploy] */
};

/* Where a key is given. */
struct origin {
	const char *path; /* NULL = not given */
	unsigned line;
	const char *value; /* as written; only in [deploy] */
};

struct parser {
	struct cell_manifest *manifest;
	struct inifile file;

	const char *section;   /* in the arena or static; NULL before the first */
	const struct key *key; /* the last one read, for lines that go on */
	const char *uses;      /* the last cell of [uses], likewise */
	bool is_override;      /* the file is not the manifest itself */
	bool is_attribute;     /* it is no file, but an attribute of the program */
	unsigned section_line[MANIFEST_SECTIONS_MAX]; /* in this file, by index in `sections`
						       */
	struct origin origins[MANIFEST_KEYS_MAX];     /* by index in `keys` */

	uint32_t *serves_uids;
	struct cell_manifest_remote *serves_remotes;
	const char **read_only;
	const char **own_files;
	const char **env;
	const char **hosts;
	const char **secrets;
	const char **namespaces;
	const char **labels;
	const char **capabilities;
	const char **label_places; /* where each label of [deploy] is given */
	size_t n_label_places;
};

/* ---- manifest.c ---- */

int manifest_no_memory(struct parser *parser);

/*
 * One more zeroed element of SIZE bytes at the end of the list whose pointer is at ARRAY
 * and whose length is *N; there is always another zeroed one behind it. NULL on failure.
 */
void *manifest_list_push(struct parser *parser, void *array, size_t *n, size_t size);

/* A copy of TEXT that lives as long as the manifest. NULL on failure. */
char *manifest_keep(struct parser *parser, const char *text);

/* ---- manifest_deploy.c ---- */

/* As the key's setter, for a line of [deploy]. BEFORE is where the key was given first. */
int manifest_deploy_line(struct parser *parser, struct origin *before, char *value);

/* One word of `requires`. */
int manifest_deploy_require(struct parser *parser, char *word, size_t column);

/* Fill in the defaults, and check the keys against each other. */
int manifest_deploy_finish(struct parser *parser);

/* ---- manifest_overrides.c ---- */

/* Call APPLY with each override of the cell NAME in the folder OVERRIDES, until one fails. */
int manifest_overrides_each(const char *overrides, const char *name,
			    int (*apply)(void *userdata, const char *path), void *userdata,
			    struct cell_error *err);

/* ---- manifest_keys.c ---- */

/* A line `NAME = VALUE` of any section but [uses]; NAME stands in COLUMN. */
int manifest_key_line(struct parser *parser, const char *name, size_t column, char *value);

/* For struct inifile. */
bool manifest_key_is_text(void *parser, const char *name);

struct origin manifest_origin(const struct parser *parser, const char *section,
			      const char *name);

/* A line of [uses], and the words of a line that goes on. */
int manifest_uses_line(struct parser *parser, const char *cell, size_t column, char *value);
int manifest_uses_add(struct parser *parser, char *value);
