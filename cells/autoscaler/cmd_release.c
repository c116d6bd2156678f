/* From a version to an order: the checks that come first, and the signature. */
#include "cmd_app.h"
#include "cmd_changes.h"
#include "cmd_check.h"
#include "cmd_exec.h"
#include "order.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/command_audit.h>
#include <cell/internal/facts.h>
#include <cell/internal/clock.h>
#include <cell/internal/routes.h>
#include <cell/internal/old_libcell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <stdlib.h>

/* ---- the pace ---- */

static int steps_parse(struct command *command, const char *text, struct deploy_pace *pace)
{
	struct policy_steps *steps = command_alloc(command, sizeof *steps);

	if (policy_steps_parse(text, steps, &command->error) < 0)
		return cell_wrap(&command->error, CELL_INVALID_ARGUMENT, "--steps");
	pace->n_steps = steps->n;
	pace->steps = steps->percents;
	return 0;
}

/* The version's own pace, changed by O. */
static int pace_choose(struct command *command, const struct options *o,
		       const struct version *version, struct deploy_order *order)
{
	struct deploy_pace *pace = command_alloc(command, sizeof *pace);
	enum deploy_strategy strategy;

	order->pace = pace;
	if (version->policy.pace)
		*pace = *version->policy.pace;
	strategy = !o->strategy            ? pace->strategy
		   : o->strategy[0] == 'c' ? DEPLOY_STRATEGY_CANARY
		   : o->strategy[0] == 'b' ? DEPLOY_STRATEGY_BLUE_GREEN
					   : DEPLOY_STRATEGY_ROLLING;
	if (strategy != pace->strategy)
		*pace = (struct deploy_pace){ .strategy = strategy };
	pace->is_undo = o->is_undo;
	pace->accepts_slower = options_accept(o, "slower");
	if (o->wait_ns)
		pace->wait_ms = o->wait_ns / 1000000;
	if (o->steps && strategy == DEPLOY_STRATEGY_BLUE_GREEN)
		return command_usage(
			command, "blue-green has no --steps: it switches all calls at once");
	return o->steps ? steps_parse(command, o->steps, pace) : 0;
}

/* Whether a rollout of WANTED is under way, whose gate compares more than PACE allows. */
static bool has_stricter_gate(const struct deploy_deployment *wanted,
			      const struct deploy_pace *pace)
{
	const struct deploy_rollout *rollout = wanted->rollout;

	if (!rollout || !rollout->from || rollout->phase > DEPLOY_PHASE_WATCHING ||
	    !rollout->pace || rollout->pace->is_undo)
		return false;
	return pace->is_undo || (pace->accepts_slower && !rollout->pace->accepts_slower);
}

/* ---- the release ---- */

/* What the release allows the new VERSION. */
static int allowed_new(struct command *command, const struct version *version,
		       struct deploy_allowed *ret_allowed)
{
	const struct registry_bundle *bundle = &version->bundle;
	struct deploy_allowed allowed = { .bundle = bundle->hash,
					  .n_rights = bundle->n_rights,
					  .rights = bundle->rights,
					  .goals = version->policy.goals };
	struct cell_error why;
	int err = declarations_read(command, version, &allowed.declarations, &why);

	/* If this node cannot load the program, that is the cause. */
	if (err && err != CELL_UNIMPLEMENTED)
		(void)needs_ask(command, version, &why);
	if (err && version->site.n_hosts)
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"a host needs the routes of %s, which are not known: %s%s",
			bundle->cell, why.text,
			err == CELL_UNIMPLEMENTED ? "; build it again" : "");
	if (err && err != CELL_UNIMPLEMENTED)
		command_note(command,
			     "warning: %s registers its routes, jobs and topics itself, so a "
			     "rollback may leave them: %s",
			     bundle->cell, why.text);
	*ret_allowed = allowed;
	return 0;
}

/* What the last release BEFORE has allowed the stable revision of LAST; false if it has none.
 */
static bool allowed_stable(struct command *command, const struct deploy_deployment *last,
			   const struct deploy_grant *before, struct deploy_allowed *ret)
{
	const struct deploy_revision *stable = deployment_revision(last, last->stable);
	const struct deploy_allowed *allowed =
		stable ? deployment_allowed(before, stable->bundle) : NULL;
	struct cell_error why;
	struct version version;

	if (!allowed)
		return false;
	*ret = *allowed;
	/* An earlier `cell deploy` has not asked it. */
	if (!ret->declarations && version_fetch(command, stable, &version) == 0)
		(void)declarations_read(command, &version, &ret->declarations, &why);
	command->error = (struct cell_error){ .code = 0 };
	return true;
}

/* A way back must not bring back what a later version has taken from other cells, either. */
static int check_rights(struct changes *changes, const struct deploy_deployment *last,
			const struct deploy_allowed *next,
			const struct deploy_allowed *stable)
{
	struct command *command = changes->command;
	struct strbuf more = strbuf_new(cell_arena(command_call(command)));

	for (size_t i = 0; i < next->n_rights; i++)
		if (!changes_had_right(changes, stable->rights, stable->n_rights,
				       next->rights[i]))
			strbuf_put(&more, "%s%s", more.len ? "; " : "", next->rights[i]);
	if (next->declarations && stable->declarations &&
	    deployment_has_passed(last, next->bundle))
		declarations_list_grants(stable->declarations, next->declarations, &more);
	if (more.len == 0 && !more.failed)
		return 0;
	out_print(&command->err, OUT_WARN, "  %s asks for more: %s\n", last->cell, more.text);
	return command_fail(command, CELL_PERMISSION_DENIED,
			    "nothing was changed; to allow the new rights, add --grant");
}

/* A new name is no way around --grant. */
static int check_former_rights(struct changes *changes,
			       const struct deploy_deployment *former,
			       const struct deploy_allowed *next)
{
	struct command *command = changes->command;
	struct deploy_allowed stable;
	struct deploy_grant grant;
	int err = deployment_grant(former->release, cell_arena(command_call(command)), &grant,
				   &command->error);

	if (err || !allowed_stable(command, former, &grant, &stable))
		return err;
	return check_rights(changes, former, next, &stable);
}

static int sign(struct command *command, const struct deploy_grant *grant,
		struct deploy_release *ret_release)
{
	struct cell_call *call = command_call(command);
	struct cell_bytes bytes = message_encode(cell_arena(call), &deploy_grant_type, grant);
	struct gateway_signed in = { DEPLOYMENT_PURPOSE, .n_data = bytes.len,
				     .data = bytes.at },
			      out;
	int err = bytes.at ? gateway_sign(call, &in, &out)
			   : no_memory(&command->error, "a release");

	if (!err)
		*ret_release =
			(struct deploy_release){ bytes.len, bytes.at,        out.n_key,
						 out.key,   out.n_signature, out.signature };
	return err;
}

/* Whether a node refuses the deployment of STATUS, and the key that signed it has ended. */
static bool needs_signature(struct command *command, const struct autoscaler_status *status)
{
	const struct deploy_release *release = status->deployment->release;
	const struct gateway_signed in = { .purpose = DEPLOYMENT_PURPOSE,
					   .n_data = release->n_grant,
					   .data = release->grant,
					   .n_key = release->n_key,
					   .key = release->key,
					   .n_signature = release->n_signature,
					   .signature = release->signature };
	struct gateway_member_name signer;

	for (size_t i = 0; i < status->n_seats; i++)
		if (status->seats[i].refused)
			return gateway_verify(command_call(command), &in, &signer) ==
			       CELL_UNAUTHENTICATED;
	return false;
}

/* Add a release of VERSION to ORDER. LAST is the cell's deployment, ended or not; or NULL. */
static int release_add(struct command *command, const struct options *o,
		       const struct deploy_deployment *last, const struct version *version,
		       struct deploy_order *order)
{
	struct deploy_revision *revision = command_alloc(command, sizeof *revision);
	struct deploy_release *release = command_alloc(command, sizeof *release);
	const struct registry_bundle *bundle = &version->bundle;
	struct deploy_allowed bundles[2] = { 0 };
	struct deploy_grant grant = { .cell = bundle->cell,
				      .serial = clock_ms(CLOCK_REALTIME),
				      .n_bundles = 1,
				      .bundles = bundles,
				      .manifest = version->source };
	struct cell_call *call = command_call(command);
	struct deploy_allowed *next = &bundles[0], *stable = &bundles[1];
	struct deploy_grant before = { 0 };
	struct core_node_status own;
	int err = allowed_new(command, version, next) ?: core_status(call, &own);

	if (!err && last)
		err = deployment_grant(last->release, cell_arena(call), &before,
				       &command->error);
	if (!err && last && allowed_stable(command, last, &before, stable))
		grant.n_bundles++;
	if (!err && stable->bundle && !o->grant)
		err = check_rights(o->changes, last, next, stable);
	if (!err && o->predecessor && !o->grant)
		err = check_former_rights(o->changes, o->predecessor->deployment, next);
	if (err)
		return err;
	err = changes_add(o->changes, &grant, bundles);
	if (err)
		return err;
	if (next->declarations && stable->declarations)
		declarations_name_losses(command, stable->declarations, next->declarations);
	if (grant.serial <= before.serial)
		grant.serial = before.serial + 1;
	*revision = (struct deploy_revision){ .bundle = bundle->hash,
					      .deployer = own.node,
					      .source = version->source,
					      .policy = &version->policy };
	order->revision = revision;
	order->release = release;
	order->stable = last ? last->stable : 0;
	return sign(command, &grant, release);
}

/* ---- the order ---- */

static void warn_of_callers(struct command *command, const struct version *version,
			    const struct deploy_order *order)
{
	struct nucleus_node_list mesh = { 0 };

	(void)nucleus_nodes(command_call(command), &mesh);
	if (!version->policy.serves_mesh && !version->policy.application &&
	    mesh.n_nodes > 1 && order->release)
		command_note(
			command,
			"warning: %s does not serve all nodes, so callers on a node without an "
			"instance may be refused; add \"remote = */*\" under [serves]",
			order->cell);
}

/* The node knows what follows from a shipped name, once it has the deployment. */
static void warn_of_name(struct command *command, const char *cell)
{
	struct core_mistake_list list;
	bool has_warned = false;

	if (!facts_give_way(facts_shipped(cell)))
		return;
	if (core_list_mistakes(command_call(command), &list) < 0)
		list.n_mistakes = 0;
	for (size_t i = 0; i < list.n_mistakes; i++) {
		if (strcmp(list.mistakes[i].cell, cell) != 0)
			continue;
		command_note(command, "warning: %s", list.mistakes[i].text);
		has_warned = true;
	}
	if (!has_warned)
		command_note(command,
			     "warning: your %s takes the place of Cell's own; "
			     "`cell health` tells whether a program needs that",
			     cell);
}

/* A renamed cell begins with the count of FORMER. New scaling in its manifest wins. */
static void count_inherit(struct command *command, const struct deploy_deployment *former,
			  const struct version *version, struct deploy_order *order)
{
	const struct deploy_scaling *next = version->policy.scaling;

	if (order->has_count)
		return;
	order->has_count = true;
	order->count = former->count;
	order->base_count = former->base_count;
	order->scaling = next;
	if (is_same_scaling(revision_wanted(former)->policy->scaling, next,
			    cell_arena(command_call(command))))
		order->scaling = former->scaling;
}

/* The checks of a new release. LAST is the cell's deployment, ended or not; or NULL. */
static int release_check(struct command *command, const struct options *o,
			 const struct deploy_deployment *last, const struct planned *cell)
{
	int err = check_encrypted(command, o, cell);

	if (!err && !cell->wanted)
		err = check_adoptions(command, cell->version, cell->order->placement);
	if (!err)
		err = check_expiry(command, o, last, cell->version, cell->order)
			      ?: check_groups(command, o, cell);
	if (!err && cell->wanted)
		err = check_version(command, o, cell);
	if (!err)
		err = check_moved_tables(command, o, cell) ?: check_sql(command, o, cell);
	if (!err && !cell->wanted && !o->force)
		err = check_moved_rows(command, cell);
	if (err)
		return err;
	return check_rollout(command, o, cell);
}

int release_prepare(struct command *command, const struct options *o,
		    const struct version *version, bool is_again,
		    struct deploy_order *ret_order)
{
	struct deploy_order order = { .cell = version->bundle.cell,
				      .has_count = o->instances != UNSET,
				      .count = o->instances != UNSET ? (uint32_t)o->instances
								     : 0 };
	struct autoscaler_status status = { 0 };
	/* The checks compare a renamed cell with what runs under its former name. */
	const struct autoscaler_status *last = o->predecessor ? o->predecessor : &status;
	struct planned cell = { .version = version, .order = &order };
	const struct deploy_deployment *wanted;
	int err = status_get(command, order.cell, &status);

	if (err && err != CELL_NOT_FOUND)
		return err;
	wanted = last->deployment && !last->deployment->ended ? last->deployment : NULL;
	cell.wanted = wanted;
	if (!wanted && o->resumes && last->deployment && last->deployment->last_count) {
		order.has_count = true;
		order.count = last->deployment->last_count;
	}
	if (libcell_age_of_bundle(command, &version->bundle) == LIBCELL_OLD)
		warn_always(command, "%s " OLD_LIBCELL_ADVICE, order.cell);
	is_again |= changes_concern(o->changes, order.cell);
	is_again |= wanted && needs_signature(command, last);
	goals_set_count(wanted, version, &order);
	if (wanted && o->predecessor)
		count_inherit(command, wanted, version, &order);
	err = check_uses(command, version) ?: pace_choose(command, o, version, &order);
	if (!err)
		err = placement_choose(command, o, last->deployment, version, &order);
	/* In a real deploy, each node judges for itself. */
	if (!err && o->plans && !o->force)
		err = check_needs(command, &cell);
	if (!err)
		err = check_topics(command, o, &cell);
	if (!err && (is_again || !wanted || has_stricter_gate(wanted, order.pace) ||
		     strcmp(revision_wanted(wanted)->bundle, version->bundle.hash) != 0))
		err = release_add(command, o, status.deployment, version, &order);
	if (!err && order.release)
		err = check_engines(command, o, last, version, &order)
			      ?: release_check(command, o, last->deployment, &cell);
	if (!err && order.release)
		err = port_announce(command, &cell) ?: port_limit(command, &cell, &order);
	if (!err && wanted)
		err = holders_check_stable(command, o, wanted, order.placement);
	if (err)
		return err;
	err = before_find(command,
			  &(struct before){ .o = o, .version = version, .order = &order },
			  &(const char *const *){ NULL });
	if (err)
		return err;
	if (order.release)
		check_places(command, &cell);
	if (wanted)
		files_warn(command, last, &version->policy, &order);
	*ret_order = order;
	return 0;
}

int release_submit(struct command *command, const struct options *o,
		   const struct version *version, const struct deploy_order *order)
{
	struct autoscaler_status before = { 0 };
	struct deploy_deployment result;
	bool is_rollout, was_scaled;
	int err;

	if (!o->is_of_application)
		command_audit_set_subject(order->cell);
	was_scaled = order->has_count && status_get(command, order->cell, &before) == 0 &&
		     !before.deployment->ended && before.deployment->scaling;
	if (order->release && !order->stable)
		shards_prepare(command, version);
	err = order->release ? backfills_await(command, version, order->placement) : 0;
	if (!err)
		err = topics_prefer_raft(command, o, version);
	if (!err && order->release && o->copies_rows)
		err = engines_copy_rows(command, version);
	if (!err)
		err = order_submit(command, order, &result);
	if (err)
		return err;
	if (has_stricter_gate(&result, order->pace))
		warn_always(command, "the autoscaler is of an earlier release, and may still "
				     "refuse this version as slower; upgrade its node");
	warn_of_callers(command, version, order);
	if (order->has_count && !order->scaling && (version->policy.scaling || was_scaled))
		command_note(command,
			     "%s has a fixed count now; `cell scale %s auto` autoscales it",
			     order->cell, order->cell);
	/* The same deploy again joins the rollout that runs. */
	is_rollout = order->release || revision_wanted(&result)->number != result.stable;
	err = follow(command, o, &result,
		     is_rollout ? result.history[0].revision->number : 0);
	if (version->policy.goals && err != CELL_CANCELLED)
		goals_warn(command, order->cell);
	if (!err)
		warn_of_name(command, order->cell);
	/* Without a release, only nodes with an instance have the routes. A site has one. */
	if (!err && !o->detach && result.count && !version->site.n_hosts)
		routes_announce(command, order->cell, 0);
	return err;
}

int release(struct command *command, const struct options *given,
	    const struct version *version, bool is_again)
{
	const struct changed_cell cell = { .name = version->bundle.cell, .version = version };
	struct options o = *given;
	cell_cleanup(app_lock_release) struct app_lock lock = { .fd = -1 };
	struct deploy_order order;
	const struct before before = { .o = &o, .version = version, .order = &order };
	int err = 0;

	/* Two deploys must not run `before` at once. An undo may hold the lock already. */
	if (version->before && !o.is_undo)
		err = app_lock_take(command, cell.name, &lock);
	if (!err)
		err = changes_prepare(command, &o, &cell, 1, NULL, &o.changes);
	if (!err)
		err = release_prepare(command, &o, version, is_again, &order);
	if (!err)
		err = before_run(command, &before);
	if (err)
		return err;
	changes_announce(o.changes);
	err = release_submit(command, &o, version, &order);
	if (!err && !o.detach)
		changes_recheck(o.changes);
	return err;
}
