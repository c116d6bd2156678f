/* What a new value of a setting changes, in lines for the owner. Pure. */
#pragma once

#include "config.cell.h"

#include <cell/internal/strbuf.h>

/* The file NAME among FILES, or NULL. */
const struct config_file *files_find(const struct config_files *files, const char *name);

/* False if one of them is NULL. */
bool file_equals(const struct config_file *a, const struct config_file *b);

/*
 * Add the name of each file that differs to OUT, and then its lines, after "- " or "+ ".
 * Comments, certificates and values that may have a password are not shown.
 */
void diff_files(struct strbuf *out, const struct config_files *old,
		const struct config_files *next);

/* The same for two lists of hosts. */
void diff_hosts(struct strbuf *out, const char *old, const char *next);
