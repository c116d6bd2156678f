#include "redundancy.h"

#include "mesh.h"
#include "verdict.h"

#include <cell/internal/checks.h>
#include <cell/internal/facts.h>
#include <cell/internal/text.h>

/* The check that plain --mesh makes. */
#define NODES "nodes"
/* On top of --timeout: a cell may have to start, and to ask others. */
#define REPORT_MS 8000

/* ---- gathering ---- */

static int name_add(struct cell_call *call, struct verdict_input *in, const char *name)
{
	if (strings_have(in->checks, in->n_checks, name))
		return 0;
	return cell_append(call, in->n_checks, in->checks, name);
}

/* The checks of all shipped cells. */
static int names_add(struct cell_call *call, struct verdict_input *in)
{
	int err = name_add(call, in, NODES);

	for (const struct facts *it = facts_next(NULL); !err && it; it = facts_next(it)) {
		char *words = cell_arena_strdup(cell_arena(call),
						facts_get(it, "health", "checks") ?: "");
		const char *word;

		if (!words)
			return no_memory(cell_error_slot(call), "the checks of %s", it->name);
		while (!err && (word = strtok_r(words, " \t", &words)))
			err = name_add(call, in, word);
	}
	return err;
}

static void gap_add(struct checks *checks, const char *const *names, size_t n,
		    struct mesh_gap gap)
{
	for (size_t i = 0; i < n; i++)
		checks_unknown(checks, names[i], gap.reason, gap.remedy);
}

static int reporter_ask(struct cell_call *call, const char *node,
			const struct ops_reporter *reporter, uint64_t timeout_ms,
			struct verdict_input *in)
{
	struct verdict_report it = { .node = node };
	struct checks checks = { .call = call, .out = &it.report };
	const char *place = checks_text(&checks, "%s@%s", reporter->cell, node);
	struct mesh_gap gap = { 0 };

	if (reporter->is_stopped) {
		gap.reason = checks_text(&checks, "%s has work there, but does not run",
					 reporter->cell);
		gap.remedy = checks_text(&checks, "cell run %s", reporter->cell);
	} else if (ops_checks_report(cell_within_ms(cell_to(call, place, 0), timeout_ms),
				     &it.report) < 0) {
		gap = mesh_gap_of(call, reporter->cell);
	}
	if (gap.reason) {
		it = (struct verdict_report){ .node = node, .is_missing = true };
		gap_add(&checks, reporter->checks, reporter->n_checks, gap);
	}
	return checks.err ?: cell_append(call, in->n_reports, in->reports, it);
}

/* What plain --mesh knows of NODE. */
static int node_add(struct cell_call *call, const struct mesh_node *node, bool is_alone,
		    struct verdict_input *in)
{
	const bool is_alive = node->state == NUCLEUS_NODE_STATE_ALIVE;
	struct verdict_report it = { .node = node->name, .is_missing = is_alive };
	struct checks checks = { .call = call, .out = &it.report };

	if (is_alone)
		checks_fail(&checks, NODES, "it is the only node", "cell gateway invite");
	for (size_t i = 0; i < node->n_faults; i++)
		checks_fail(&checks, NODES,
			    checks_text(&checks, "%s: %s", node->faults[i].cell,
					node->faults[i].reason),
			    "mend that, until `cell health` passes");
	if (!is_alive) {
		const struct mesh_gap down = {
			.reason = "it is down or out of reach",
			.remedy = checks_text(
				&checks,
				"start it; if it is lost, run on another node: cell gateway trust remove %s",
				node->name),
		};

		checks_fail(&checks, NODES, down.reason, down.remedy);
		gap_add(&checks, in->checks + 1, in->n_checks - 1, down);
	} else if (!node->is_surveyed) {
		gap_add(&checks, in->checks, in->n_checks, node->gap);
	} else if (node->gap.reason) {
		checks_unknown(&checks, NODES, node->gap.reason, node->gap.remedy);
	}
	if (is_alive && !checks.err)
		checks.err = cell_append(call, in->n_nodes, in->nodes, node->name);
	return checks.err ?: cell_append(call, in->n_reports, in->reports, it);
}

static int gather(struct cell_call *call, uint64_t timeout_ns, struct verdict_input *in)
{
	struct mesh_node *nodes = NULL;
	size_t n = 0;
	int err = names_add(call, in) ?: mesh_survey(call, NULL, timeout_ns, &nodes, &n);

	for (size_t i = 0; !err && i < n; i++) {
		err = node_add(call, &nodes[i], n == 1, in);
		for (size_t k = 0; !err && k < nodes[i].n_reporters; k++)
			err = reporter_ask(call, nodes[i].name, &nodes[i].reporters[k],
					   timeout_ns / 1000000 + REPORT_MS, in);
	}
	return err;
}

/* ---- printing ---- */

static const struct {
	const char *name, *answer;
	enum out_style style;
} results[] = {
	[VERDICT_PASSING] = { "passing", "you can lose any one node now", OUT_GOOD },
	[VERDICT_UNKNOWN] = { "unknown", "it is unknown whether you can lose a node now",
			      OUT_DIM },
	[VERDICT_FAILED] = { "failed", "it is not safe to lose a node now", OUT_BAD },
};

static json_t *verdict_json(const struct verdict *verdict)
{
	json_t *checks = json_array();

	for (size_t i = 0; i < verdict->n_checks; i++) {
		const struct verdict_check *check = &verdict->checks[i];
		json_t *findings = json_array();

		for (size_t k = 0; k < check->n_findings; k++) {
			const struct verdict_finding *it = &check->findings[k];

			(void)json_array_append_new(findings,
						    json_pack("{s:s, s:s, s:s, s:s}", "node",
							      it->node, "result",
							      results[it->result].name,
							      "reason", it->reason, "remedy",
							      it->remedy));
		}
		(void)json_array_append_new(checks,
					    json_pack("{s:s, s:s, s:o}", "check", check->name,
						      "result", results[check->result].name,
						      "findings", findings));
	}
	return json_pack("{s:s, s:o}", "result", results[verdict->result].name, "checks",
			 checks);
}

/* Whether one of the first N checks has the same finding. */
static bool is_shown(const struct verdict *verdict, size_t n,
		     const struct verdict_finding *finding)
{
	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < verdict->checks[i].n_findings; k++) {
			const struct verdict_finding *it = &verdict->checks[i].findings[k];

			if (strcmp(it->node, finding->node) == 0 &&
			    strcmp(it->reason, finding->reason) == 0)
				return true;
		}
	return false;
}

static void row_add(struct out_table *rows, const char *check,
		    const struct verdict_finding *it)
{
	out_cell(rows, OUT_BOLD, "%s", check);
	out_cell(rows, results[it->result].style, "%s", results[it->result].name);
	out_cell(rows, OUT_PLAIN, "%s", it->node);
	out_cell(rows, OUT_PLAIN, "%s", it->reason);
	if (!it->remedy)
		return;
	for (int i = 0; i < 3; i++)
		out_cell(rows, OUT_PLAIN, "%s", "");
	out_cell(rows, OUT_PLAIN, "remedy: %s", it->remedy);
}

static void verdict_print(struct command *command, const struct verdict *verdict)
{
	static const struct out_column columns[] = {
		{ .title = "CHECK" },
		{ .title = "RESULT" },
		{ .title = "NODE" },
		{ .title = "REASON" },
		{ 0 },
	};
	struct out_table *rows = out_table_new(columns);

	for (size_t i = 0; i < verdict->n_checks; i++) {
		const struct verdict_check *check = &verdict->checks[i];
		const size_t n_before = out_table_rows(rows);

		for (size_t k = 0; k < check->n_findings; k++)
			if (!is_shown(verdict, i, &check->findings[k]))
				row_add(rows, check->name, &check->findings[k]);
		if (out_table_rows(rows) == n_before)
			row_add(rows, check->name,
				&(struct verdict_finding){
					.result = check->result,
					.node = "",
					.reason = check->n_findings ? "see above" : "" });
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
	command_note(command, "%s", results[verdict->result].answer);
}

int redundancy_check(struct command *command, uint64_t timeout_ns, bool *ret_is_redundant)
{
	struct cell_call *call = command_call(command);
	struct verdict_input in = { 0 };
	struct verdict verdict;
	int err = gather(call, timeout_ns, &in);

	if (err)
		return err;
	if (verdict_make(&in, cell_arena(call), &verdict) < 0)
		return no_memory(cell_error_slot(call), "%zu reports", in.n_reports);
	*ret_is_redundant = verdict.result == VERDICT_PASSING;
	if (command->is_json)
		return command_json(command, verdict_json(&verdict));
	verdict_print(command, &verdict);
	return 0;
}
