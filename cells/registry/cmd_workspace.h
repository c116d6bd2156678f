/* Shared by the verbs that act on a project or on the installed packages. */
#pragma once

#include "cmd.h"
#include "store/workspace.h"

#include <cell/cell.h>

#define OPTION_GLOBAL                                                                        \
	{                                                                                    \
		'g', "global", OPTS_FLAG, offsetof(struct options, is_global),               \
			.help = "act on your node, even inside a project"                    \
	}
#define OPTION_DRY_RUN                                                                       \
	{                                                                                    \
		'n', "dry-run", OPTS_FLAG, offsetof(struct options, is_dry_run),             \
			.help = "show the changes, and make none"                            \
	}
#define OPTION_GRANT                                                                         \
	{                                                                                    \
		0, "grant", OPTS_FLAG, offsetof(struct options, grants),                     \
			.help = "let installed cells have more rights than before"           \
	}
#define OPTION_LOCKED                                                                        \
	{                                                                                    \
		0, "locked", OPTS_FLAG, offsetof(struct options, is_locked),                 \
			.help = "fail if cell.lock would change"                             \
	}

#define TEXT_TARGET                                                                          \
	"Inside a project, it acts on cell.package and cell.lock. Elsewhere it acts on your node."

/* ---- cmd_workspace.c ---- */

/* Open the workspace that the current folder and OPTIONS mean, and say which it is. */
int target_open(struct workspace *workspace, struct command *command,
		const struct options *options);

/* The same, and resolve it from its lock alone. */
int target_read(struct workspace *workspace, struct command *command,
		const struct options *options);

/* CELL_NOT_FOUND unless the workspace has a package for each argument. */
int target_check_arguments(const struct workspace *workspace);

/* Print {"project": FOLDER or null, KEY: ITEMS}. Takes ITEMS. */
int target_json(const struct workspace *workspace, const char *key, json_t *items);

json_t *strings_to_json(const struct strings *strings);

/* ---- cmd_install.c ---- */

/* Resolve ARGUMENT, NAME[@VERSION], alone. WORKSPACE is not open, and no file changes. */
int target_select(struct workspace *workspace, const char *argument, const char *index,
		  struct pin **ret_pin);

/* ---- cmd_apply.c ---- */

/* Carry out the resolved change, and report it. REBUILDS_ALL: also of unchanged packages. */
int target_apply(struct workspace *workspace, const struct options *options,
		 bool rebuilds_all);

/* ---- cmd_report.c ---- */

/*
 * List the packages that are added, changed or removed, with the rights that their cells ask
 * for. The manifests are those of GENERATION, or with NULL those of the sources. It prints
 * the list, or with --json appends it to CHANGES.
 */
int target_report(const struct workspace *workspace, const char *generation, json_t *changes);

/* The rights that CELL has in GENERATION and lacks in the current one: "network host". */
int rights_gained(const char *generation, const char *cell, struct strings *gained,
		  struct cell_error *err);
