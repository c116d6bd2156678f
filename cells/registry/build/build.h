/*
 * Builds of packages: sandboxed, reproducible and cached. cell-package(5) has the rules.
 *
 * The functions block. They return 0, CELL_PERMISSION_DENIED if the build or a product breaks
 * a rule, CELL_FAILED_PRECONDITION if the build fails, or another error. A failed build's last
 * lines go to stderr. Results live until the command ends.
 */
#pragma once

#include "../package/package.h"

struct command;

struct build {
	/* The caller sets these. */
	const struct package *package;
	const char *source; /* the folder of the verified tree; it is only read */
	const char *tree_hash;
	struct build **needs; /* the direct dependencies, without a circle */
	size_t n_needs;

	/* build_package() sets it: a folder with cells/NAME/NAME.cell, include, lib, proto. */
	const char *products;
};

/* Build BUILD and all that it needs, unless the cache has them. */
int build_package(struct command *command, struct build *build);

/* Build it anew, and describe the products and the tools. "" if it provides nothing. */
int build_record(struct command *command, struct build *build, const char **ret_record);

enum rebuild_verdict { REBUILD_EQUAL, REBUILD_DIFFERS, REBUILD_NOT_COMPARABLE };

struct rebuild {
	enum rebuild_verdict verdict;
	struct strings differences; /* "tool cc: published with X, here Y" */
};

/* Build it anew, and compare with the publisher's RECORD. */
int build_compare(struct command *command, struct build *build, const char *record,
		  struct rebuild *ret);
