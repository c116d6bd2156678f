#include "deployed.h"

#include "../util/writer.h"

#include "core.cell.h"
#include "deploy.cell.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <stdlib.h>
#include <string.h>

#define ASK_MS 2000

bool deployed_is(struct cell_call *call, const char *program)
{
	return *program &&
	       core_get_deployment(call, &(struct core_deployment_request){ program },
				   &(struct core_deployment){ 0 }) == 0;
}

/* Whether `cell swap` would take PROGRAM from FOLDER. */
static bool is_last_folder(struct cell_call *call, const char *program, const char *folder)
{
	struct deploy_copies copies;
	struct core_node_status own;

	if (core_status(call, &own) < 0 || deploy_agent_list(call, &copies) < 0)
		return false;
	for (size_t i = 0; i < copies.n_deployments; i++) {
		const struct deploy_deployment *it = &copies.deployments[i];
		const struct deploy_revision *last =
			it->n_history ? it->history->revision : NULL;

		if (last && strcmp(it->cell, program) == 0)
			return strcmp(last->deployer, own.node) == 0 &&
			       strcmp(last->source,
				      must_printf(cell_arena(call), "%s/%s.cell", folder,
						  program)) == 0;
	}
	return false;
}

const char *deployed_advice(const char *program, const char *folder, struct cell_arena *arena)
{
	const char *advice = NULL;
	struct cell_call *root, *call;

	if (!getenv("CELL_LOG"))
		(void)cell_log_set("err");
	root = cell_open("cellc");
	call = cell_within_ms(root, ASK_MS);
	if (deployed_is(call, program)) {
		bool is_last = is_last_folder(call, program, folder);

		advice = must_printf(arena,
				     "%s is deployed, so a build changes nothing that runs; "
				     "`cell %s %s` rolls it out",
				     program, is_last ? "swap" : "deploy",
				     is_last ? program : shell_word(arena, folder) ?: "PATH");
	}
	cell_close(root);
	return advice;
}
