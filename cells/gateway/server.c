#include "server.h"

#include "core.cell.h"
#include "health.h"
#include "subscriber.h"

#include <cell/internal/dns_name.h>
#include <cell/internal/memory.h>
#include <stdio.h>

/* So soon a server sees a refusal in node.conf, or an upgrade of cellcore. */
#define AGAIN_MS 2000

static int explain(struct cell_call *call, int err)
{
	if (err != CELL_UNIMPLEMENTED)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "this node's cellcore is too old for servers; run: cell upgrade");
}

int server_check_consent(struct cell_call *call)
{
	struct core_servers conf;
	int err = explain(call, core_get_servers(call, &conf));

	if (err || !conf.refuses)
		return err;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "this node refuses to be a server: %s says \"server = no\"",
			   conf.conf);
}

/* Only a server gives rights to other servers. */
static int servers_name(const struct gateway *gateway, struct cell_call *call,
			struct core_servers *ret_servers)
{
	const struct roster *roster = gateway->roster;
	int err = 0;

	*ret_servers = (struct core_servers){ 0 };
	if (!gateway_is_server(gateway))
		return 0;
	for (size_t i = 0; !err && i < roster_count_appointments(roster); i++) {
		const uint8_t *key = roster_appointment_at(roster, i)->key;
		const char *name;

		if (!roster_is_server(roster, key))
			continue;
		name = cell_arena_strdup(cell_arena(call), roster_find(roster, key)->name);
		if (!name)
			return no_memory(cell_error_slot(call), "the servers");
		err = cell_append(call, ret_servers->n_nodes, ret_servers->nodes, name);
	}
	return err;
}

int server_tell(struct gateway *gateway, struct cell_call *call)
{
	uint64_t revision = roster_revision(gateway->roster);
	struct core_servers servers, reply;
	int err = servers_name(gateway, call, &servers);

	if (!err)
		err = explain(call, core_set_servers(call, &servers, &reply));
	if (err)
		return err;
	if (reply.refuses && gateway_is_server(gateway)) {
		cell_log(CELL_LOG_WARN, "server", "resigned", "conf=\"%s\"", reply.conf);
		roster_resign(gateway->roster);
		gateway_roster_changed(gateway);
	}
	if (revision != gateway->server.sent_revision)
		subscriber_news(gateway, GATEWAY_NOTICE_KIND_SERVERS, "", 0, NULL);
	gateway->server.sent_revision = revision;
	return 0;
}

/* It runs while this node is a server, and until cellcore knows that it is none. */
static void tell_task(struct cell_call *call, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct gateway *gateway = userdata;
	struct server *server = &gateway->server;

	cell_idle_begin(call);
	for (;;) {
		bool is_server = gateway_is_server(gateway);
		int err = server_tell(gateway, call);

		if (cell_call_is_cancelled(call))
			break;
		server->fault =
			err && is_server ? *cell_error(call) : (struct cell_error){ 0 };
		gateway_tell_health(gateway);
		if (!is_server && !gateway_is_server(gateway) &&
		    (!err || err == CELL_FAILED_PRECONDITION))
			break;
		(void)cell_event_wait(cell_within_ms(call, AGAIN_MS), &server->changed);
		if (cell_call_is_cancelled(call))
			break;
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	server->has_task = false;
}

static void task_start(struct gateway *gateway)
{
	gateway->server.has_task = true;
	if (cell_spawn_task(gateway->call, tell_task, gateway) < 0)
		gateway->server.has_task = false;
}

void server_review(struct gateway *gateway)
{
	if (gateway->server.has_task)
		cell_event_set(&gateway->server.changed);
	else if (gateway_is_server(gateway))
		task_start(gateway);
}

static void address_take(struct store_settings *settings, const char *address)
{
	bool is_name = dns_name_is_valid(address);

	(void)snprintf(settings->listen, sizeof settings->listen, "%s",
		       is_name ? "" : address);
	(void)snprintf(settings->dns_name, sizeof settings->dns_name, "%s",
		       is_name ? address : "");
}

int server_start(struct gateway *gateway)
{
	struct roster *roster = gateway->roster;
	struct core_servers conf;
	int err = core_get_servers(gateway->call, &conf);

	if (err == CELL_UNIMPLEMENTED)
		return 0;
	if (err)
		return err;
	gateway->server.is_wanted = *conf.address;
	/* A former server does not begin anew by itself. */
	if (*conf.address && !roster_count_appointments(roster) &&
	    roster_be_first(roster, NULL) == 0) {
		health_note_founding(gateway);
		address_take(&gateway->settings, conf.address);
	}
	if (conf.n_nodes || gateway_is_server(gateway))
		task_start(gateway);
	return 0;
}
