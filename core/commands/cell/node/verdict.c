#include "verdict.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <errno.h>

/* All reports of one resource. */
struct total {
	const struct ops_resource *chosen; /* the one whose remedy is shown */
	const char *node;                  /* that has reported it */
	const char **holders;
	size_t n_holders;
	uint32_t needed;
};

struct judge {
	const struct verdict_input *in;
	struct cell_arena *arena;
	struct total *totals;
	size_t n_totals;
	struct verdict verdict;
};

/* NULL without memory. */
static struct verdict_check *check_get(struct judge *judge, const char *name)
{
	struct verdict *verdict = &judge->verdict;
	struct verdict_check *check;

	for (size_t i = 0; i < verdict->n_checks; i++)
		if (strcmp(verdict->checks[i].name, name) == 0)
			return &verdict->checks[i];
	check = array_push(judge->arena, verdict->checks, verdict->n_checks);
	if (check)
		*check = (struct verdict_check){ .name = name };
	return check;
}

static int finding_add(struct judge *judge, const char *name, struct verdict_finding finding)
{
	struct verdict_check *check = check_get(judge, name);
	struct verdict_finding *slot;

	if (!check || !finding.reason || !finding.remedy)
		return -ENOMEM;
	slot = array_push(judge->arena, check->findings, check->n_findings);
	if (!slot)
		return -ENOMEM;
	*slot = finding;
	if (finding.result > check->result)
		check->result = finding.result;
	if (finding.result > judge->verdict.result)
		judge->verdict.result = finding.result;
	return 0;
}

/* NULL without memory. */
static struct total *total_get(struct judge *judge, const char *node,
			       const struct ops_resource *resource)
{
	struct total *total;

	for (size_t i = 0; i < judge->n_totals; i++) {
		total = &judge->totals[i];
		if (strcmp(total->chosen->name, resource->name) == 0 &&
		    strcmp(total->chosen->check, resource->check) == 0)
			return total;
	}
	total = array_push(judge->arena, judge->totals, judge->n_totals);
	if (total)
		*total = (struct total){ .chosen = resource, .node = node };
	return total;
}

static int holder_add(struct judge *judge, struct total *total, const char *holder)
{
	const char **slot;

	if (strings_have(total->holders, total->n_holders, holder))
		return 0;
	slot = array_push(judge->arena, total->holders, total->n_holders);
	if (!slot)
		return -ENOMEM;
	*slot = holder;
	return 0;
}

static int resource_take(struct judge *judge, const char *node,
			 const struct ops_resource *resource)
{
	struct total *total = total_get(judge, node, resource);
	int err = 0;

	if (!total)
		return -ENOMEM;
	if (resource->needed > total->needed)
		total->needed = resource->needed;
	/* A holder knows best how to get another. */
	if (resource->is_here) {
		total->chosen = resource;
		total->node = node;
		err = holder_add(judge, total, node);
	}
	for (size_t i = 0; !err && i < resource->n_holders; i++)
		err = holder_add(judge, total, resource->holders[i]);
	return err;
}

/* The upload of a node other than NODE that may have overwritten UPLOAD; or NULL. */
static const struct ops_upload *later_find(const struct verdict_input *in, const char *node,
					   const struct ops_upload *upload)
{
	for (size_t i = 0; i < in->n_reports; i++) {
		const struct verdict_report *it = &in->reports[i];

		if (strcmp(it->node, node) == 0)
			continue;
		for (size_t k = 0; k < it->report.n_uploads; k++) {
			const struct ops_upload *other = &it->report.uploads[k];

			if (other->time_s >= upload->time_s &&
			    (!*other->place || strcmp(other->place, upload->place) == 0) &&
			    strcmp(other->data, upload->data) != 0)
				return other;
		}
	}
	return NULL;
}

/* A command may choose its file by the host's name, so an equal one proves no loss. */
static int upload_judge(struct judge *judge, const char *node,
			const struct ops_upload *upload)
{
	const struct ops_upload *later = later_find(judge->in, node, upload);
	struct verdict_finding finding = { .result = VERDICT_UNKNOWN,
					   .node = node,
					   .remedy = upload->remedy };

	if (!*upload->remedy || !later)
		return 0;
	if (*later->place)
		finding.reason = cell_arena_printf(
			judge->arena,
			"a backup of %s went to the same command or URL, and may have overwritten its last one",
			later->data);
	else
		finding.reason = cell_arena_printf(
			judge->arena,
			"%s has joined, left or been restored, so nobody knows whether it has overwritten the last backup",
			later->data);
	return finding_add(judge, upload->check, finding);
}

static int report_take(struct judge *judge, const struct verdict_report *it)
{
	int err = 0;

	for (size_t i = 0; !err && i < it->report.n_findings; i++) {
		const struct ops_finding *told = &it->report.findings[i];
		const struct verdict_finding finding = {
			.result = told->is_failure ? VERDICT_FAILED : VERDICT_UNKNOWN,
			.node = it->node,
			.reason = told->reason,
			.remedy = told->remedy,
		};

		err = finding_add(judge, told->check, finding);
	}
	for (size_t i = 0; !err && i < it->report.n_resources; i++)
		err = resource_take(judge, it->node, &it->report.resources[i]);
	for (size_t i = 0; !err && i < it->report.n_uploads; i++)
		err = upload_judge(judge, it->node, &it->report.uploads[i]);
	return err;
}

static bool lacks_report(const struct verdict_input *in, const char *node, const char *check)
{
	for (size_t i = 0; i < in->n_reports; i++) {
		const struct verdict_report *it = &in->reports[i];

		if (!it->is_missing || strcmp(it->node, node) != 0)
			continue;
		for (size_t k = 0; k < it->report.n_findings; k++)
			if (strcmp(it->report.findings[k].check, check) == 0)
				return true;
	}
	return false;
}

static const char *reason_of(const struct total *total, struct cell_arena *arena)
{
	const char *name = total->chosen->name;

	if (total->n_holders == 0)
		return cell_arena_printf(arena, "%s works on no node", name);
	if (total->n_holders == 1)
		return cell_arena_printf(arena, "%s is only on %s", name, total->holders[0]);
	return cell_arena_printf(arena, "%s is on %zu nodes, and needs %u", name,
				 total->n_holders, total->needed);
}

/* SPARE is a live node that is no holder, or NULL. */
static const char *remedy_of(const struct total *total, const char *spare,
			     struct cell_arena *arena)
{
	if (!total->chosen->remedy_takes_node)
		return total->chosen->remedy;
	if (!spare)
		return "start another node, or add one: cell gateway invite";
	return cell_arena_printf(arena, "%s %s", total->chosen->remedy, spare);
}

static int total_judge(struct judge *judge, const struct total *total)
{
	const struct verdict_input *in = judge->in;
	size_t n_possible = total->n_holders;
	const char *spare = NULL;

	for (size_t i = 0; i < in->n_nodes; i++) {
		if (strings_have(total->holders, total->n_holders, in->nodes[i]))
			continue;
		n_possible += lacks_report(in, in->nodes[i], total->chosen->check);
		if (!spare)
			spare = in->nodes[i];
	}
	/* A missing report has made the check unknown already. */
	if (n_possible > total->needed)
		return 0;
	return finding_add(judge, total->chosen->check,
			   (struct verdict_finding){
				   .result = VERDICT_FAILED,
				   .node = total->node,
				   .reason = reason_of(total, judge->arena),
				   .remedy = remedy_of(total, spare, judge->arena),
			   });
}

int verdict_make(const struct verdict_input *in, struct cell_arena *arena,
		 struct verdict *ret)
{
	struct judge judge = { .in = in, .arena = arena };
	int err = 0;

	for (size_t i = 0; i < in->n_checks; i++)
		if (!check_get(&judge, in->checks[i]))
			return -ENOMEM;
	for (size_t i = 0; !err && i < in->n_reports; i++)
		err = report_take(&judge, &in->reports[i]);
	for (size_t i = 0; !err && i < judge.n_totals; i++)
		err = total_judge(&judge, &judge.totals[i]);
	if (!err)
		*ret = judge.verdict;
	return err;
}
