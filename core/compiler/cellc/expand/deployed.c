#include "deployed.h"

#include "../util/writer.h"

#include "core.cell.h"
#include "deploy.cell.h"

#include <cell/cell.h>
#include <cell/internal/app_release.h>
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

/* This node's copy of PROGRAM's deployment; NULL if it does not tell. */
static const struct deploy_deployment *deployment_find(struct cell_call *call,
						       const char *program)
{
	struct deploy_copies copies;

	if (deploy_agent_list(call, &copies) < 0)
		return NULL;
	for (size_t i = 0; i < copies.n_deployments; i++)
		if (strcmp(copies.deployments[i].cell, program) == 0)
			return &copies.deployments[i];
	return NULL;
}

/* Whether `cell swap` would take WANTED from FOLDER. */
static bool is_last_folder(struct cell_call *call, const struct deploy_deployment *wanted,
			   const char *folder)
{
	const struct deploy_revision *last =
		wanted->n_history ? wanted->history->revision : NULL;
	struct core_node_status own;

	return last && core_status(call, &own) == 0 &&
	       strcmp(last->deployer, own.node) == 0 &&
	       strcmp(last->source,
		      must_printf(cell_arena(call), "%s/%s.cell", folder, wanted->cell)) == 0;
}

/* The command that rolls PROGRAM out, in CALL. */
static const char *command_choose(struct cell_call *call, const char *program,
				  const char *folder)
{
	const struct deploy_deployment *wanted = deployment_find(call, program);
	const struct deploy_application *application = wanted ? application_of(wanted) : NULL;
	struct cell_arena *arena = cell_arena(call);

	if (application && *application->env)
		return must_printf(arena, "cell deploy --env %s", application->env);
	if (application)
		return "cell deploy";
	if (wanted && is_last_folder(call, wanted, folder))
		return must_printf(arena, "cell swap %s", program);
	return must_printf(arena, "cell deploy %s", shell_word(arena, folder) ?: "PATH");
}

const char *deployed_advice(const char *program, const char *folder, struct cell_arena *arena)
{
	const char *advice = NULL;
	struct cell_call *root, *call;

	if (!getenv("CELL_LOG"))
		(void)cell_log_set("err");
	root = cell_open("cellc");
	call = cell_within_ms(root, ASK_MS);
	if (deployed_is(call, program))
		advice = must_printf(arena,
				     "%s is deployed, so a build changes nothing that runs; "
				     "`%s` rolls it out",
				     program, command_choose(call, program, folder));
	cell_close(root);
	return advice;
}
