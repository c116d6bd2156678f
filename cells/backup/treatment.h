/*
 * How a backup treats a state folder and its files, by [backup] of cell-facts(5). Pure.
 * FACTS are those of the shipped cell that owns the folder, or NULL for a user's cell.
 */
#pragma once

#include <cell/internal/facts.h>
#include <cell/internal/manifest.h>
#include <cell/internal/state_data.h>

struct folder_name {
	char cell[CELL_NAME_MAX + 1];
	bool is_apart; /* the name ends with SHIPPED_STATE_SUFFIX */
};

/* Read the first part of PATH, as in "gateway/key". False if a backup has no such folder. */
bool folder_name_parse(struct folder_name *ret, const char *path);

/* Whether the cell must not run while its folder is copied. */
bool treatment_drains(const struct facts *facts);

/* Whether the cell goes on with its own state when a mesh is restored. */
bool treatment_stays(const struct facts *facts);

enum treatment_order { TREAT_FIRST, TREAT_NORMAL, TREAT_LATE, TREAT_LAST };

enum treatment_order treatment_order(const struct facts *facts);

/* Without any of these, a file is saved and restored. */
enum treatment_flags {
	TREAT_KEY = 1 << 0,        /* --no-keys leaves it out */
	TREAT_SAME_NODE = 1 << 1,  /* only --same-node restores it */
	TREAT_NEVER = 1 << 2,      /* neither saved nor restored */
	TREAT_REPLICATED = 1 << 3, /* --mesh saves its content in another way */
	TREAT_IMMUTABLE = 1 << 4,  /* see save_immutable.c */
	TREAT_OUTSIDE = 1 << 5     /* it names a server whose data is not saved */
};

struct treatment {
	unsigned flags;
	const char *what; /* for the list of what is left out; NULL: nobody misses it */
};

/* PATH is below the state directory, as in "gateway/key". A folder's content is as it is. */
struct treatment treatment_of_file(const struct facts *facts, const char *path);
