/*
 * The public keys of the servers, also of lost ones. Each is the name of an empty file. A
 * table would not do: whoever can rewrite the chain could add a key there.
 */
#include "auditor.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>

#define PREFIX "signer-"

int signers_list(struct cell_call *call, const char *const **ret_keys, size_t *ret_n)
{
	const char **names;
	const int err = folder_list(cell_state_folder(), PREFIX "*", cell_arena(call), &names,
				    ret_n, cell_error_slot(call));

	if (err)
		return err;
	for (size_t i = 0; i < *ret_n; i++)
		names[i] += strlen(PREFIX);
	*ret_keys = names;
	return 0;
}

int signers_add(struct cell_call *call, const char *const *keys, size_t n)
{
	char path[PATH_MAX];
	int err = 0;

	for (size_t i = 0; !err && i < n; i++) {
		if (!chain_is_key(keys[i]))
			continue;
		(void)snprintf(path, sizeof path, "%s/" PREFIX "%s", cell_state_folder(),
			       keys[i]);
		if (!path_exists(path))
			err = path_write(path, "", 0, cell_error_slot(call));
	}
	return err;
}
