/* A deployment from another node: nucleus keeps it, and the autoscaler decides on it. */
#include "autoscaler/decide.h"
#include "autoscaler/status.h"
#include "nucleus/agent/holding.h"

static void decide_twice(const struct deploy_deployment *wanted, struct cell_arena *arena)
{
	struct deploy_revision_report revisions[DEPLOYMENT_REVISIONS_MAX];
	const struct deploy_cell_report cell = { wanted->cell, wanted->generation,
						 wanted->n_revisions, revisions,
						 .former_node = "n0" };
	const struct deploy_report report = { 1, &cell, .memory_free_bytes = UINT64_MAX };
	struct node nodes[] = { { "n1", NODE_ANSWERS, .report = &report },
				{ "n2", .state = NODE_SILENT } };
	struct mesh mesh = { nodes, 2 };
	struct tracker tracker = { 0 };
	struct autoscaler_status status;
	struct record record;

	for (size_t i = 0; i < wanted->n_revisions; i++)
		revisions[i] =
			(struct deploy_revision_report){ wanted->revisions[i].number, 1,
							 .reason = "", .refusal = "" };
	record_open(&record, wanted);
	if (decide(&record, &tracker, &mesh, 1000, arena) == 0 &&
	    decide(&record, &tracker, &mesh, 100000, arena) == 0)
		(void)status_make(&record.wanted, &tracker, &mesh, 100000, arena, &status);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct agent agent = { 0 };
	struct holding *holding;
	struct cell_error err;

	list_init(&agent.holdings);
	if (holding_decode(&agent, (struct cell_bytes){ size, data }, &holding, &err) == 0) {
		(void)holding_check_release(holding, &arena, &err);
		(void)holding_settled(holding);
		(void)holding_is_active(holding);
		decide_twice(&holding->wanted, &arena);
	}
	holdings_free(&agent);
	return 0;
}
