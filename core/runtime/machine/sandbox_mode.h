/* The values of the setting `sandbox`, and how node.conf and the environment decide it. Pure.
 */
#pragma once

#include <cell/error.h>
#include <string.h>

#define SANDBOX_VARIABLE "CELL_SANDBOX"

/* From the weakest to the strongest. */
enum sandbox_mode { SANDBOX_UNSET, SANDBOX_NONE, SANDBOX_LANDLOCK, SANDBOX_BWRAP };

/* The names from SANDBOX_NONE on. */
static const char *const sandbox_modes[] = { "none", "landlock", "bwrap", NULL };

/* The gaps of the mode landlock on every kernel. `cell-sandbox --check` adds the others. */
#define SANDBOX_LANDLOCK_GAPS                                                                \
	"cells see other processes and the names of files, and can change the modes "        \
	"and times of their user's files"

static inline const char *sandbox_mode_name(enum sandbox_mode mode)
{
	return sandbox_modes[mode - SANDBOX_NONE];
}

/* SANDBOX_UNSET if NAME is NULL or no mode. */
static inline enum sandbox_mode sandbox_mode_find(const char *name)
{
	for (unsigned i = 0; name && sandbox_modes[i]; i++)
		if (strcmp(name, sandbox_modes[i]) == 0)
			return SANDBOX_NONE + i;
	return SANDBOX_UNSET;
}

/* The option of cell-sandbox for MODE, or NULL if it needs none. */
static inline const char *sandbox_mode_option(enum sandbox_mode mode)
{
	if (mode == SANDBOX_NONE)
		return "--no-sandbox";
	return mode == SANDBOX_LANDLOCK ? "--landlock" : NULL;
}

/*
 * Decide between OWN, the node's setting, and VARIABLE, the value of SANDBOX_VARIABLE or
 * NULL. The stronger one wins. Without both, it is bwrap. Returns 0 or CELL_INVALID_ARGUMENT.
 */
static inline int sandbox_mode_choose(enum sandbox_mode own, const char *variable,
				      enum sandbox_mode *ret_mode, struct cell_error *err)
{
	enum sandbox_mode mode = sandbox_mode_find(variable);

	if (mode == SANDBOX_UNSET && variable && *variable)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 SANDBOX_VARIABLE
				 " is '%.40s', but must be bwrap, landlock or none",
				 variable);
	if (own > mode)
		mode = own;
	*ret_mode = mode == SANDBOX_UNSET ? SANDBOX_BWRAP : mode;
	return 0;
}
