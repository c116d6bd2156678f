#include "transport.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *transport_name(enum transport_kind kind)
{
	static const char *const names[] = { "ring", "stream", "gateway", "other" };

	return names[kind];
}

struct transport *transport_get(struct transport **list, enum transport_kind kind,
				const char *node)
{
	struct transport *transport;

	if (kind != TRANSPORT_GATEWAY)
		node = "";
	for (transport = *list; transport; transport = transport->next)
		if (transport->kind == kind && strcmp(transport->node, node) == 0)
			return transport;
	transport = calloc(1, sizeof *transport);
	if (!transport)
		return NULL;
	transport->kind = kind;
	(void)snprintf(transport->node, sizeof transport->node, "%s", node);
	transport->next = *list;
	*list = transport;
	return transport;
}

void transports_free(struct transport **list)
{
	while (*list) {
		struct transport *transport = *list;

		*list = transport->next;
		free(transport);
	}
}

void transport_end(struct transport *transport, int status, uint64_t took_ns)
{
	transport->errors += status < 0;
	if (!took_ns)
		return;
	latency_add(&transport->latency, took_ns);
	if (transport->calls >= TRANSPORT_TIMED)
		transport->untimed = TRANSPORT_TIMED - 1;
}
