#include "checks.h"

#include "consensus.h"
#include "rpc/rpc.h"
#include "staffing.h"

static uint32_t majority_of(uint32_t n)
{
	return n / 2 + 1;
}

int consensus_voters_check(struct checks *checks, const struct kv_cluster_status *status,
			   struct ops_resource voters)
{
	uint32_t n_voters = 0;

	voters.check = "voters";
	for (size_t i = 0; i < status->n_members; i++) {
		const struct kv_member_status *member = &status->members[i];
		int err;

		n_voters += member->votes;
		if (!member->votes || !member->answers)
			continue;
		err = cell_append(checks->call, voters.n_holders, voters.holders,
				  member->node);
		if (err)
			return err;
	}
	voters.needed = majority_of(n_voters);
	if (voters.n_holders < n_voters || n_voters == 0) {
		voters.remedy =
			"start or replace the voters that do not answer; `cell consensus members` lists them";
		voters.remedy_takes_node = false;
	}
	if (status->n_cluster)
		checks_add_resource(checks, voters);
	return checks->err;
}

/* A log on all members is as safe as the cluster, once it has followed a change of members.
 */
static void alignment_check(struct checks *checks, const struct named_log *log)
{
	if (!log->group || log->is_dropped || group_is_aligned(log->group))
		return;
	checks_fail(checks, "copies",
		    checks_text(checks,
				"the log %" PRIu64 " (%s) lags behind the cluster's members",
				log->number, log->listing.name),
		    checks_text(checks, "wait; if it lasts, `cell run %s` on every member",
				log->listing.owner));
}

static void log_check(struct checks *checks, const struct consensus *consensus,
		      const struct named_log *log)
{
	const char *home = catalog_home_of(log->listing.name);
	struct ops_resource copy = { .check = "copies" };
	struct consensus_members members;
	uint32_t n_voters = 0;

	if (!log->group || log->is_dropped || !log->is_held || !log->placement.n_wanted)
		return;
	members = group_status(log->group).members;
	for (size_t i = 0; i < members.n_members; i++) {
		n_voters += members.members[i].votes;
		if (members.members[i].id == consensus->record->member)
			copy.is_here = members.members[i].votes;
	}
	copy.name = checks_text(checks, "the log %" PRIu64 " (%s)", log->number,
				log->listing.name);
	copy.needed = majority_of(n_voters);
	copy.remedy =
		"bring back its holders, or add members; `cell consensus logs` lists them";
	if (n_voters < 3 && log->placement.copies < 3) {
		copy.remedy =
			checks_text(checks, "cell consensus place %" PRIu64 " --copies 3",
				    log->number);
	} else if (n_voters < 3 && home) {
		/* All logs of the region share one finding. */
		copy.name = checks_text(checks, "the data of the region '%s'", home);
		copy.needed = majority_of(3);
		copy.remedy = checks_text(
			checks,
			"label three nodes with region=%s, and run `cell consensus add` for each",
			home);
	}
	checks_add_resource(checks, copy);
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct consensus *consensus = self;
	struct kv_cluster_status status = { 0 };
	const struct named_log *log;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	err = rpc_cluster_handlers.status(call, self, &(struct kv_status_request){ 0 },
					  &status);
	if (err)
		return err;
	err = consensus_voters_check(&checks, &status,
				     (struct ops_resource){ .name = "the consensus cluster",
							    .remedy = "cell consensus add",
							    .remedy_takes_node = true });
	if (err || !members_is_active(consensus->members))
		return err;
	list_walk(log, &consensus->catalog.logs, struct named_log, node) {
		alignment_check(&checks, log);
		log_check(&checks, consensus, log);
	}
	return staffing_check(&checks, consensus) ?: checks.err;
}

int consensus_checks_serve(struct cell_call *call, struct consensus *consensus)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	return cell_serve(call, &ops_checks_service, &handlers, consensus);
}
