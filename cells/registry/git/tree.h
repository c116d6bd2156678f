/* A tree of files in memory, the rules for a release's tree, and its hash. Pure. */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>

/* A release is source code, and is held in memory while it is checked. */
#define TREE_FILE_MAX_BYTES ((size_t)16 << 20)
#define TREE_MAX_BYTES      ((size_t)256 << 20)
#define TREE_ENTRIES_MAX    50000
#define TREE_PATH_MAX       1024

/* The values are git's modes. */
enum tree_kind {
	TREE_FOLDER = 0040000,
	TREE_FILE = 0100644,
	TREE_PROGRAM = 0100755,
	TREE_LINK = 0120000,
	TREE_SUBMODULE = 0160000
};

struct tree_entry {
	const char *path;
	enum tree_kind kind;
	const char *id; /* git's; NULL if it is not from git */
	size_t size_bytes;
	const char *content; /* with a NUL behind it; of a link, the target */
};

/* Each folder comes before what is in it. */
struct tree {
	struct tree_entry *entries;
	size_t n;
};

bool tree_entry_has_content(const struct tree_entry *entry);

/* Whether ENTRY, which has its content, stands for a file that Git LFS keeps elsewhere. */
bool tree_entry_is_lfs_pointer(const struct tree_entry *entry);

/* The entry at PATH, or NULL. */
const struct tree_entry *tree_find(const struct tree *tree, const char *path);

/* Append a file that holds TEXT. */
void tree_add_text(struct tree *tree, const char *path, const char *text);

/* Parse the output of `git ls-tree -rtlz`, which has a NUL behind it. 0 or CELL_DATA_LOSS. */
int tree_parse(const char *bytes, size_t len, struct tree *ret_tree, struct cell_error *err);

/* Check paths, kinds and sizes, before any content is read. 0 or CELL_PERMISSION_DENIED. */
int tree_check(const struct tree *tree, struct cell_error *err);

/* Why LINK, which has its content, may lead out of its tree; NULL if it cannot. */
const char *tree_link_fault(const struct tree_entry *link);

/*
 * Check that no link leads out of TREE, which has its content. 0 or CELL_PERMISSION_DENIED.
 */
int tree_check_links(const struct tree *tree, struct cell_error *err);

/* The hash of TREE, which has its content. Sorts it by path. */
const char *tree_hash(struct tree *tree);
