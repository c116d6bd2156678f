/* The cells that have hooks; see <cell/internal/backup_hooks.h>. */
#pragma once

#include <cell/internal/backup_hooks.h>

/* All of them, by name: the first if HOOKS is NULL, and NULL after the last. */
const struct backup_hooks *hooks_next(const struct backup_hooks *hooks);

#define hooks_each(hooks)                                                                    \
	for (const struct backup_hooks *hooks = hooks_next(NULL); hooks;                     \
	     hooks = hooks_next(hooks))

/* Returns the hooks of CELL, or NULL if it has none. */
const struct backup_hooks *hooks_find(const char *cell);

/* The path of the cell's state folder in STATEDIR. */
const char *hooks_folder(const struct backup_hooks *hooks, struct command *command,
			 const char *statedir);
