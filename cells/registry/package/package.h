/* The file cell.package, parsed and checked; see cell-package(5). */
#pragma once

#include "../base/memory.h"

#include <cell/error.h>
#include <cell/internal/inifile.h>

#define PACKAGE_FILE     "cell.package"
#define PACKAGE_FILE_MAX 65536

/* "NAME = VERSION", or "NAME = VERSION from INDEX". */
struct dependency {
	const char *name;
	const char *version; /* the minimum */
	const char *index;   /* NULL: the only one that has the name */
	unsigned line;       /* in the file; 0 if it comes from elsewhere */
};

/* Absent values are NULL. Paths are relative, and stay inside the package. */
struct package {
	const char *text; /* the whole file, in UTF-8 */

	/* [package]; a project may leave it out */
	const char *name;
	const char *version;
	const char *summary;
	const char *license;
	struct strings keywords;

	/* [provides] */
	struct strings cells;   /* manifests: [FOLDER/]NAME.cell */
	const char *archive;    /* the key `library`: [FOLDER/]libNAME.a */
	const char *library;    /* that NAME */
	struct strings headers;
	struct strings protos;

	/* [dependencies], in the file's order */
	struct dependency *dependencies;
	size_t n_dependencies;
	unsigned dependencies_line; /* of the heading; 0: there is none */

	/* [build] */
	const char *command;
	struct strings inputs;
	struct strings tools;     /* plain words, safe in a shell */
	struct strings libraries; /* the same */
	const char *memory;
	const char *timeout;

	struct inifile_warning warning;
};

/* Whether NAME can name a package or an index: [a-z][a-z0-9-]{0,62}. */
bool package_name_is_valid(const char *name);

/*
 * Parse the LEN BYTES of a file, in any encoding of <cell/internal/decoder.h>. PATH is for
 * messages. Returns 0, or CELL_INVALID_ARGUMENT with "path:line:column: what".
 */
int package_parse(const char *bytes, size_t len, const char *path, struct package *ret,
		  struct cell_error *err);

/* The same for FOLDER/cell.package; -errno if it cannot be read. */
int package_read(const char *folder, struct package *ret, struct cell_error *err);

/* The dependency on NAME, or NULL. */
const struct dependency *package_dependency(const struct package *package, const char *name);

/* The name of the cell whose manifest is PATH, one of `cells`. */
const char *package_cell_name(const char *path);
