#include "grants.h"

#include <cell/internal/erase.h>
#include <cell/internal/manifest.h>
#include <cell/internal/path.h>
#include <stdio.h>

#define GRANTS_FOLDER "grants"
#define PATH_SIZE     256

static int grant_path(struct cell_call *call, const struct bft_grant *grant,
		      char path[PATH_SIZE])
{
	if (strcmp(grant->right, "put") != 0 && strcmp(grant->right, "transfer") != 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the right must be put or transfer");
	if (!cell_name_is_valid(grant->cell))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "'%.64s' is not the name of a cell", grant->cell);
	(void)snprintf(path, PATH_SIZE, GRANTS_FOLDER "/%s/%s", grant->right, grant->cell);
	return 0;
}

int grant_require(struct cell_call *call, const struct bft_grant *grant)
{
	char path[PATH_SIZE];
	const int r = grant_path(call, grant, path);

	if (r < 0 || path_exists(path))
		return r;
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"the cell has no grant; on the validator's node, run: cell bft grant %s %s",
		grant->right, grant->cell);
}

int grant_add(struct cell_call *call, const struct bft_grant *grant)
{
	char path[PATH_SIZE];

	return grant_path(call, grant, path)
		       ?: path_write(path, "", 0, cell_error_slot(call));
}

int grant_remove(struct cell_call *call, const struct bft_grant *grant)
{
	char path[PATH_SIZE];
	int r = grant_path(call, grant, path);

	if (r < 0)
		return r;
	if (!path_exists(path))
		return cell_refuse(call, CELL_NOT_FOUND,
				   "there is no such grant; see: cell bft status");
	r = path_remove(path, cell_error_slot(call));
	if (r < 0)
		return r;
	r = folder_flush_above(path);
	return r < 0 ? path_fail(cell_error_slot(call), r, "remove", path) : 0;
}

int grants_list(struct cell_call *call, struct bft_overview *overview)
{
	const char **writers = NULL, **payers = NULL;
	struct cell_error *err = cell_error_slot(call);
	struct cell_arena *arena = cell_arena(call);
	const int r = folder_list(GRANTS_FOLDER "/put", "*", arena, &writers,
				  &overview->n_may_put, err)
			      ?: folder_list(GRANTS_FOLDER "/transfer", "*", arena, &payers,
					     &overview->n_may_transfer, err);

	overview->may_put = writers;
	overview->may_transfer = payers;
	return r;
}

static int right_erase(struct cell_call *call, const char *right,
		       const struct ops_erasure *in, struct ops_erased *out)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < in->n_programs; i++) {
		const struct bft_grant grant = { .right = right, .cell = in->programs[i] };

		if (grant_require(call, &grant) < 0)
			continue;
		r = erased_add(call, out,
			       cell_arena_printf(cell_arena(call), "bft grant %s %s", right,
						 grant.cell),
			       NULL);
		if (r == 0 && !in->only_lists)
			r = grant_remove(call, &grant);
	}
	return r;
}

static int erase(struct cell_call *call, void *, const struct ops_erasure *in,
		 struct ops_erased *out)
{
	const int r = erasure_check(call) ?: right_erase(call, "transfer", in, out);

	return r ?: right_erase(call, "put", in, out);
}

const struct ops_eraser_handlers grants_eraser = { .erase = erase };
