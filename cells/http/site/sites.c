#include "sites.h"

#include "../door.h"
#include "core.cell.h"
#include "gateway.cell.h"
#include "nucleus.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/fnv.h>
#include <cell/internal/http/server.h>
#include <cell/internal/memory.h>
#include <inttypes.h>

#define ASK_MS 2000
/* For the first look. It is less than the ready-timeout. */
#define START_MS 5000
/* Between two looks: while a certificate is expected, after a failure, and otherwise. */
#define SOON_MS  500
#define RETRY_MS 5000
#define IDLE_MS  60000
/* A new server gets the secrets of the others within this time. */
#define SETTLE_MS 3000
/* A first order waits so long for the doors of the other servers. */
#define DOORS_MS 30000
/* Of a door in the directory. Its value is a hash of the hosts that it is ready for. */
#define LABEL "sites"

static int64_t now_s(void)
{
	return (int64_t)clock_ms(CLOCK_REALTIME) / 1000;
}

const struct site *sites_find(const struct sites *sites, const char *host)
{
	for (size_t i = 0; i < sites->n; i++)
		if (strcmp(sites->items[i].spec.host, host) == 0)
			return &sites->items[i];
	return NULL;
}

static bool spec_copy(struct site_spec *ret_spec, const struct site_spec *spec,
		      struct cell_arena *arena)
{
	*ret_spec =
		(struct site_spec){ .host = cell_arena_strdup(arena, spec->host),
				    .directory = cell_arena_strdup(arena, spec->directory),
				    .root = cell_arena_strdup(arena, spec->root) };
	return ret_spec->host && ret_spec->directory && ret_spec->root;
}

/* ---- this node's role ---- */

/* A node that is in no mesh does what a server does. */
static int members_ask(struct door *door, struct cell_call *call, const char *host)
{
	struct gateway_member_list list = { 0 };
	struct core_node_status status;
	size_t n_members = 0, n_servers = 0;
	int err = core_status(call, &status);

	if (!err && *status.gateway)
		err = gateway_list_members(cell_to(call, status.gateway, 0), &list);
	if (err && err != CELL_NOT_FOUND)
		return cell_wrap(cell_error_slot(call), err, "asking who the servers are");
	for (size_t i = 0; i < list.n_members; i++) {
		const struct gateway_member *it = &list.members[i];

		if (it->removed || strcmp(it->node, door->node) == 0)
			continue;
		n_members++;
		n_servers += it->server;
	}
	door->sites.is_plain_member = n_members > 0;
	if (n_members && !n_servers)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"only servers get a certificate for %s, and this mesh has none; "
			"see cell-servers(7), or deploy with \"acme = off\"",
			host);
	return 0;
}

/* HOST is one that has a CA. */
static int role_ask(struct door *door, struct cell_call *call, const char *host)
{
	struct core_servers servers;
	int err = core_get_servers(call, &servers);

	/* A cellcore of an earlier release knows no servers. */
	if (err == CELL_UNIMPLEMENTED)
		servers.n_nodes = 0;
	else if (err)
		return err;
	door->sites.has_others = servers.n_nodes > 1;
	if (!servers.n_nodes)
		return members_ask(door, call, host);
	door->sites.is_plain_member = false;
	return 0;
}

/* ---- reading the secrets ---- */

/* What cannot be read stays as it was in OLD, which may be NULL. */
static void site_read(struct cell_call *call, struct site *site, const struct site *old)
{
	int err = order_read_issued(call, &site->spec, &site->issued);

	site->since_ms = old ? old->since_ms : clock_ms(CLOCK_MONOTONIC);
	site->is_due = err || now_s() >= plan_renewal_s(site->issued.not_before_s,
							site->issued.not_after_s);
	if (err && old)
		site->issued = old->issued;
	if (site->is_due && (!err || err == CELL_NOT_FOUND))
		err = order_read_attempt(call, plan_id(&site->spec), &site->attempt);
	if (!err)
		return;
	site->trouble = cell_arena_printf(cell_arena(call), "cannot read its secret: %s",
					  cell_error(call)->text);
	if (!site->trouble)
		site->trouble = "no memory";
}

static bool site_copy(struct site *copy, const struct site *site, struct cell_arena *arena)
{
	*copy = *site;
	if (site->trouble)
		copy->trouble = cell_arena_strdup(arena, site->trouble) ?: "no memory";
	if (site->issued.pem.chain &&
	    message_copy(arena, &http_issued_type, &site->issued.pem, &copy->issued.pem,
			 NULL) < 0)
		return false;
	return spec_copy(&copy->spec, &site->spec, arena) &&
	       message_copy(arena, &http_attempt_type, &site->attempt, &copy->attempt,
			    NULL) == 0;
}

static int sites_read(struct sites *sites, struct cell_call *call,
		      const struct route_table *table)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct site *items = cell_arena_calloc(&arena, table->n_hosts + 1, sizeof *items);
	struct cell_arena former = sites->arena;
	size_t n = 0;

	if (!items)
		return no_memory(cell_error_slot(call), "the sites");
	for (size_t i = 0; i < table->n_hosts && !sites->is_plain_member; i++) {
		struct site site = { .spec = table->hosts[i].spec };

		if (!site.spec.directory)
			continue;
		site_read(call, &site, sites_find(sites, site.spec.host));
		if (!site_copy(&items[n++], &site, &arena))
			return no_memory(cell_error_slot(call), "the sites");
	}
	sites->items = items;
	sites->n = n;
	sites->arena = arena;
	arena = former;
	return 0;
}

static int certificates_use(struct door *door, struct cell_call *call)
{
	struct sites *sites = &door->sites;
	struct http_pem *all = cell_arena_calloc(cell_arena(call), sites->n + 1, sizeof *all);
	uint64_t hash = 0;
	size_t n = 0;
	int err;

	if (!all)
		return no_memory(cell_error_slot(call), "the certificates");
	for (size_t i = 0; i < sites->n; i++) {
		const struct http_issued *pem = &sites->items[i].issued.pem;

		if (!pem->chain)
			continue;
		all[n++] = (struct http_pem){ .chain = pem->chain, .key = pem->key };
		hash += fnv64(FNV64_BASIS, pem->chain, strlen(pem->chain));
	}
	if (hash == sites->in_use)
		return 0;
	err = http_server_set_certificates(door->server, all, n, cell_error_slot(call));
	if (err)
		return err;
	cell_log(CELL_LOG_INFO, "site", "certificates", "count=%zu", n);
	sites->in_use = hash;
	return 0;
}

/* ---- the other doors ---- */

static struct nucleus_label label_of(const struct sites *sites, struct cell_arena *arena)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < sites->n; i++)
		sum += plan_id(&sites->items[i].spec);
	return (struct nucleus_label){
		.key = LABEL,
		.value = cell_arena_printf(arena, "%016" PRIx64, sum) ?: "",
	};
}

static struct cell_call *to_resolver(const struct door *door, struct cell_call *call)
{
	return cell_within_ms(cell_to(call, door->resolver, 0), ASK_MS);
}

/* Without the label, the others only wait longer. */
static void label_register(const struct door *door, struct cell_call *call)
{
	const struct nucleus_label label = label_of(&door->sites, cell_arena(call));

	(void)nucleus_register(to_resolver(door, call),
			       &(struct nucleus_registration){ .n_labels = 1,
							       .labels = &label },
			       &(struct nucleus_lease){ 0 });
}

/* Whether each server has a door that can answer the CA, which may ask any of them. */
static bool doors_are_ready(const struct door *door, struct cell_call *call)
{
	const struct nucleus_label label = label_of(&door->sites, cell_arena(call));
	struct core_servers servers;

	if (core_get_servers(call, &servers) < 0)
		return false;
	for (size_t i = 0; i < servers.n_nodes; i++) {
		const struct nucleus_query query = { .cell = HTTP_CELL,
						     .node = servers.nodes[i],
						     .n_labels = 1,
						     .labels = &label };
		struct nucleus_discover_cursor found =
			nucleus_discover(to_resolver(door, call), &query);
		bool is_ready = nucleus_discover_next(&found);

		(void)nucleus_discover_end(&found);
		if (!is_ready)
			return false;
	}
	return true;
}

/* ---- ordering ---- */

static bool has_certificate(const struct site *site)
{
	return site->issued.pem.chain && now_s() < site->issued.not_after_s;
}

static bool may_order(const struct site *site)
{
	return site->is_due && !site->trouble &&
	       plan_may_order(&site->spec, &site->attempt, clock_ms(CLOCK_REALTIME));
}

/* CALL has the copy, as SITE does not last. */
static int order_make(const struct door *door, struct cell_call *call,
		      const struct site *site, struct order *ret_order)
{
	*ret_order = (struct order){ .state = door->state,
				     .node = door->node,
				     .is_shared = door->sites.has_others };
	if (!spec_copy(&ret_order->spec, &site->spec, cell_arena(call)))
		return no_memory(cell_error_slot(call), "an order");
	return 0;
}

static const struct site *next_to_order(const struct sites *sites)
{
	for (size_t i = 0; i < sites->n; i++)
		if (may_order(&sites->items[i]))
			return &sites->items[i];
	return NULL;
}

static int order_next(struct door *door, struct cell_call *call)
{
	const struct site *site = next_to_order(&door->sites);
	struct order order;
	uint64_t age_ms;
	int err;

	if (!site)
		return 0;
	age_ms = clock_ms(CLOCK_MONOTONIC) - site->since_ms;
	err = order_make(door, call, site, &order);
	if (err)
		return err;
	if (order.is_shared && age_ms < DOORS_MS &&
	    (age_ms < SETTLE_MS || !doors_are_ready(door, call)))
		return 0;
	return order_run(call, &order);
}

static void order_task(struct cell_call *call, void *userdata)
{
	struct door *door = userdata;
	struct sites *sites = &door->sites;
	int err;

	cell_idle_begin(call);
	err = order_next(door, call);
	cell_idle_end(call);
	sites->unrecorded.code = 0;
	if (err && err != CELL_ABORTED && err != CELL_ALREADY_EXISTS)
		(void)cell_fail(&sites->unrecorded, err, "%s", cell_error(call)->text);
	sites->next_order_ms =
		clock_ms(CLOCK_MONOTONIC) + (sites->unrecorded.code ? RETRY_MS : SOON_MS);
	sites->is_ordering = false;
	cell_event_set(&sites->wake);
}

int sites_renew(struct door *door, struct cell_call *call, const char *host)
{
	const struct site *site;
	struct order order;
	int err;

	sites_look(door, call);
	site = sites_find(&door->sites, host);
	if (!site)
		return cell_refuse(call, CELL_NOT_FOUND,
				   "this node orders no certificate for '%.100s'; see "
				   "`cell http sites`",
				   host);
	err = order_make(door, call, site, &order);
	if (err)
		return err;
	order.is_forced = true;
	err = order_run(call, &order);
	cell_event_set(&door->sites.wake);
	if (!err)
		sites_look(door, call);
	return err;
}

/* ---- looking ---- */

static const char *first_with_ca(const struct route_table *table)
{
	for (size_t i = 0; i < table->n_hosts; i++)
		if (table->hosts[i].spec.directory)
			return table->hosts[i].spec.host;
	return NULL;
}

static int look(struct door *door, struct cell_call *call, const struct route_table *table)
{
	struct sites *sites = &door->sites;
	const char *host = first_with_ca(table);
	int err = host ? role_ask(door, cell_within_ms(call, ASK_MS), host) : 0;

	if (err && !sites->is_plain_member)
		return err;
	if (sites_read(sites, call, table) < 0 || certificates_use(door, call) < 0)
		return cell_error(call)->code;
	if (!next_to_order(sites))
		sites->unrecorded.code = 0;
	if (!sites->n) {
		http_server_close_site_ports(door->server);
		return err;
	}
	err = http_server_open_site_ports(door->server, call);
	if (!err && sites->has_others && next_to_order(sites))
		label_register(door, call);
	return err;
}

void sites_look(struct door *door, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct sites *sites = &door->sites;
	struct route_table *table;
	int err;

	if (task_lock_take(&sites->looking, call) < 0)
		return;
	table = door->table;
	table->n_refs++;
	err = look(door, call, table);
	if (err && strcmp(sites->trouble.text, cell_error(call)->text) != 0) {
		char quoted[2 * CELL_ERROR_TEXT_MAX];

		cell_log(CELL_LOG_ERR, "site", "not_served", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	}
	sites->trouble = (struct cell_error){ 0 };
	if (err)
		(void)cell_fail(&sites->trouble, err, "%s", cell_error(call)->text);
	route_table_unref(table);
	task_lock_release(&sites->looking);
	cell_rewind(call, mark);
}

static uint64_t site_pause_ms(const struct site *site)
{
	int64_t left_s;

	if (site->trouble || (site->is_due && *site->attempt.reason))
		return RETRY_MS;
	if (site->is_due)
		return SOON_MS;
	left_s =
		plan_renewal_s(site->issued.not_before_s, site->issued.not_after_s) - now_s();
	return left_s > 0 ? (uint64_t)left_s * 1000 : SOON_MS;
}

static int pause_take(struct door *door, struct cell_call *call)
{
	struct sites *sites = &door->sites;
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t pause_ms = sites->trouble.code ? RETRY_MS : IDLE_MS;
	int err;

	if (!first_with_ca(door->table))
		return cell_event_wait(call, &sites->wake);
	for (size_t i = 0; i < sites->n; i++)
		if (site_pause_ms(&sites->items[i]) < pause_ms)
			pause_ms = site_pause_ms(&sites->items[i]);
	err = cell_event_wait(cell_within_ms(call, pause_ms), &sites->wake);
	cell_rewind(call, mark);
	return err == CELL_DEADLINE_EXCEEDED ? 0 : err;
}

static void look_task(struct cell_call *call, void *userdata)
{
	struct door *door = userdata;
	struct sites *sites = &door->sites;

	cell_idle_begin(call);
	while (pause_take(door, call) == 0) {
		sites_look(door, call);
		/* Without its port, this door could not answer the CA. */
		if (sites->is_ordering || sites->trouble.code || !next_to_order(sites) ||
		    clock_ms(CLOCK_MONOTONIC) < sites->next_order_ms)
			continue;
		sites->is_ordering = true;
		if (cell_spawn_task(call, order_task, door) < 0)
			sites->is_ordering = false;
	}
	cell_idle_end(call);
}

int sites_start(struct door *door, struct cell_call *call)
{
	/* Before we are ready: the instance that we replace serves until then. */
	sites_look(door, cell_within_ms(call, START_MS));
	return cell_spawn_task(call, look_task, door);
}

void sites_stop(struct sites *sites, struct cell_call *call)
{
	(void)task_lock_take(&sites->looking, call);
}

void sites_deinit(struct sites *sites)
{
	cell_arena_deinit(&sites->arena);
}

/* ---- health ---- */

const char *site_trouble(const struct sites *sites, const struct site *site,
			 struct cell_arena *arena)
{
	if (site->trouble)
		return site->trouble;
	if (!site->is_due)
		return NULL;
	if (sites->unrecorded.code)
		return sites->unrecorded.text;
	if (*site->attempt.reason)
		return site->attempt.reason;
	if (has_certificate(site) && site->attempt.number <= 1)
		return NULL;
	if (!site->attempt.number)
		return "it is about to be ordered";
	return cell_arena_printf(arena, "node %s is ordering it", site->attempt.node)
		       ?: "it is being ordered";
}

int sites_check(const struct sites *sites, struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };

	if (sites->trouble.code)
		return cell_fail(err, sites->trouble.code, "%s", sites->trouble.text);
	for (const struct site *it = sites->items; it && it < sites->items + sites->n; it++) {
		const char *trouble = site_trouble(sites, it, &arena);

		if (trouble)
			return cell_fail(
				err, CELL_UNAVAILABLE,
				"%s has no %scertificate (see `cell http sites`): %s",
				it->spec.host, has_certificate(it) ? "new " : "", trouble);
	}
	return 0;
}
