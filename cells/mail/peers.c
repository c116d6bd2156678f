/* The queue outlives a node, but only a running instance takes it over. */
#include "mailer.h"

#include "core.cell.h"

#include <cell/extend.h>
#include <cell/internal/checks.h>

#define JOIN_MS         5000
#define INVITE_PAUSE_NS UINT64_C(10000000000)

/* Returns the error of a server if no other one has joined. */
static int servers_invite(struct cell_call *call)
{
	struct core_node_status own;
	struct core_servers servers;
	bool has_peer = false;
	int err = core_status(call, &own) ?: core_get_servers(call, &servers);

	if (err)
		return err;
	for (size_t i = 0; i < servers.n_nodes; i++) {
		const char *peer;

		if (strcmp(servers.nodes[i], own.node) == 0)
			continue;
		peer = cell_arena_printf(cell_arena(call), MAIL_CELL "@%s", servers.nodes[i]);
		if (!peer)
			return no_memory(cell_error_slot(call), "a name");
		err = mail_admin_join(cell_within_ms(cell_to(call, peer, 0), JOIN_MS));
		if (!err)
			has_peer = true;
	}
	return has_peer ? 0 : err;
}

/* The next mail repeats it, and report() tells of a failure. */
static void invite_task(struct cell_call *call, void *)
{
	cell_idle_begin(call);
	(void)servers_invite(call);
	cell_idle_end(call);
}

int peers_invite(struct mailer *mailer, struct cell_call *call)
{
	struct core_servers servers;
	const int err = core_get_servers(call, &servers);

	if (err || servers.n_nodes < 2)
		return err;
	if (servers.n_nodes == mailer->n_invited &&
	    cell_now_ns() - mailer->invited_at_ns < INVITE_PAUSE_NS)
		return 0;
	mailer->n_invited = servers.n_nodes;
	mailer->invited_at_ns = cell_now_ns();
	return cell_spawn_task(mailer->root, invite_task, NULL);
}

/* A server that does not answer passes: an outage is when the owner needs a hold most. */
int peers_check_hold(struct cell_call *call)
{
	struct core_node_status own;
	struct core_servers servers;
	const int err = core_status(call, &own) ?: core_get_servers(call, &servers);

	if (err)
		return err;
	for (size_t i = 0; i < servers.n_nodes; i++) {
		const char *node = servers.nodes[i], *peer;
		struct mail_hold hold;

		if (strcmp(node, own.node) == 0)
			continue;
		peer = cell_arena_printf(cell_arena(call), MAIL_CELL "@%s", node);
		if (!peer)
			return no_memory(cell_error_slot(call), "a name");
		if (mail_admin_get_hold(cell_within_ms(cell_to(call, peer, 0), JOIN_MS),
					&hold) == CELL_UNIMPLEMENTED)
			return cell_refuse(call, CELL_FAILED_PRECONDITION,
					   "%s would go on sending; upgrade Cell there first",
					   node);
	}
	return 0;
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct mailer *mailer = self;
	struct checks checks;
	const int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	if (mailer->is_started && servers_invite(call) < 0)
		checks_fail(
			&checks, "instances",
			checks_text(&checks, "no other server sends mail: %s",
				    cell_error(call)->text),
			"install the package cell-mail on each server, and run `cell mail` there");
	return checks.err;
}

const struct ops_checks_handlers mailer_checks = { .report = report };
