/* Reading node.conf. cellcore(8) documents every key. */
#pragma once

#include "../cellcore/settings.h"

#include <cell/internal/inifile.h>

/* The defaults. The node is named after the host, if that name is valid. */
void conf_init(struct settings *conf);

/*
 * -ENOENT if PATH is missing. CELL_INVALID_ARGUMENT with "path:line:column: why" if it is
 * wrong. RET_WARNING may be NULL.
 */
int conf_read(struct settings *conf, const char *path, struct inifile_warning *ret_warning,
	      struct cell_error *err);
int conf_parse(struct settings *conf, const char *text, const char *path_for_messages,
	       struct inifile_warning *ret_warning, struct cell_error *err);
