#include "targets.h"

#include "gateway.cell.h"
#include "nucleus.cell.h"
#include "telemetry.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/array.h>
#include <cell/internal/file.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <core.cell.h>
#include <stdio.h>
#include <sys/stat.h>

#define ASK_MS      1000
#define TARGETS_MAX 4096

/* The boot and the network namespace: containers of one machine differ in the second. */
static const char *loopback_id(struct cell_arena *arena)
{
	struct stat space = { 0 };
	char boot[64] = "";

	(void)file_read("/proc/sys/kernel/random/boot_id", boot, sizeof boot);
	(void)stat("/proc/self/ns/net", &space);
	return cell_arena_printf(arena, "%.36s/%ju", boot, (uintmax_t)space.st_ino);
}

/* Replace "all addresses" in AT by the one at which other nodes reach this one. */
static void address_narrow(struct cell_call *call, union address *at)
{
	const unsigned port = address_port(at);
	struct gateway_gateway_status status = { 0 };
	struct core_node_status node;
	union address own;

	if (core_status(call, &node) == 0 && *node.gateway)
		(void)gateway_status(call, &status);
	(void)address_parse(at, "127.0.0.1:1", NULL);
	for (size_t i = status.n_addresses; i-- > 0;)
		if (address_parse(&own, status.addresses[i], NULL) == 0 &&
		    !address_is_any(&own) && own.any.sa_family == AF_INET)
			*at = own;
	address_set_port(at, port);
}

int targets_locate(struct cell_call *call, void *self, struct figures_location *out)
{
	const struct telemetry *telemetry = self;
	char text[ADDRESS_TEXT_SIZE] = "";
	union address at;

	if (address_parse(&at, telemetry->http, NULL) == 0) {
		if (address_is_any(&at))
			address_narrow(cell_within_ms(call, ASK_MS), &at);
		address_print(text, &at);
	}
	out->address = cell_arena_strdup(cell_arena(call), text);
	out->loopback = loopback_id(cell_arena(call));
	return out->address && out->loopback ? 0
					     : no_memory(cell_error_slot(call), "an address");
}

static struct target *target_find(const struct targets *targets, const char *node)
{
	for (size_t i = 0; i < targets->n; i++)
		if (strcmp(targets->all[i].node, node) == 0)
			return &targets->all[i];
	return NULL;
}

/* Another machine's loopback address would lead Prometheus to a node of this one. */
static void target_set(struct targets *targets, const char *node,
		       const struct figures_location *said, const char *own_loopback)
{
	struct target *target = target_find(targets, node);
	union address at;

	if (!target && targets->n < TARGETS_MAX &&
	    array_reserve(targets->all, targets->room, targets->n + 1))
		target = &targets->all[targets->n++];
	if (!target)
		return;
	*target = (struct target){ 0 };
	(void)snprintf(target->node, sizeof target->node, "%s", node);
	if (address_parse(&at, said->address, NULL) == 0 &&
	    (!address_is_loopback(&at) || strcmp(said->loopback, own_loopback) == 0))
		address_print(target->address, &at);
}

static int ask_fellows(struct cell_call *call, struct targets *targets, const char *here,
		       const struct nucleus_node_list *list, const char *own_loopback)
{
	struct cell_future *futures =
		cell_arena_calloc(cell_arena(call), list->n_nodes + 1, sizeof *futures);
	struct cell_method *method =
		arena_copy(cell_arena(call), figures_fellow_methods, sizeof *method);

	if (!futures || !method)
		return no_memory(cell_error_slot(call), "%zu nodes", list->n_nodes);
	method->channel = CELL_CHANNEL_CONSENSUS;
	for (size_t i = 0; i < list->n_nodes; i++) {
		const struct nucleus_node *node = &list->nodes[i];
		const char *name =
			cell_arena_printf(cell_arena(call), "telemetry@%s", node->name);

		if (name && node->state == NUCLEUS_NODE_STATE_ALIVE &&
		    strcmp(node->name, here) != 0)
			futures[i] = cell_invoke_start(cell_within_ms(cell_to(call, name, 0),
								      ASK_MS),
						       &figures_fellow_ref, method,
						       &(struct common_empty){ 0 });
	}
	for (size_t i = 0; i < list->n_nodes; i++) {
		struct figures_location said;

		if (futures[i].call && cell_invoke_wait(&futures[i], &said) == 0)
			target_set(targets, list->nodes[i].name, &said, own_loopback);
	}
	return 0;
}

/* Names of nodes and addresses have no character that JSON escapes. */
static void target_put(struct strbuf *json, const struct target *target)
{
	if (target && *target->address)
		strbuf_put(
			json,
			"%s\n  {\"targets\": [\"%s\"], \"labels\": {\"instance\": \"%s\"}}",
			json->len > 1 ? "," : "", target->address, target->node);
}

int targets_list(struct cell_call *call, struct telemetry *telemetry, const char **ret_json)
{
	struct strbuf json = strbuf_new(cell_arena(call));
	struct targets *targets = &telemetry->targets;
	struct nucleus_node_list list = { 0 };
	struct core_node_status status;
	struct figures_location own;
	int r = core_status(call, &status) ?: targets_locate(call, telemetry, &own);

	/* After an error Prometheus keeps its last list, which is better than a short one. */
	if (r == 0 && *status.resolver)
		r = nucleus_nodes(cell_within_ms(call, ASK_MS), &list);
	r = r ?: ask_fellows(call, targets, status.node, &list, own.loopback);
	if (r < 0)
		return r;
	target_set(targets, status.node, &own, own.loopback);
	strbuf_put(&json, "[");
	target_put(&json, target_find(targets, status.node));
	for (size_t i = 0; i < list.n_nodes; i++)
		if (list.nodes[i].state != NUCLEUS_NODE_STATE_LEFT &&
		    strcmp(list.nodes[i].name, status.node) != 0)
			target_put(&json, target_find(targets, list.nodes[i].name));
	strbuf_put(&json, "\n]\n");
	*ret_json = strbuf_text(&json);
	return *ret_json ? 0 : no_memory(cell_error_slot(call), "the list of nodes");
}
