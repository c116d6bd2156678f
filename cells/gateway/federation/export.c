#include "export.h"

#include "foreign_link.h"
#include "envelope.h"
#include "state.h"
#include "partner.h"

#include "core.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/clock.h>
#include <stdlib.h>

/* For cellcore and nucleus, which are on this node. */
#define ANSWER_MS 5000

struct query {
	struct list link;
	uint64_t serial; /* of its link */
	size_t len;
	uint8_t bytes[];
};

/* An answer that is being made; its strings live in the call. */
struct draft {
	const char *node;
	char mesh[ROSTER_NAME_SIZE];
	size_t n_offers;
	struct mesh_offer offers[ENVELOPE_OFFERS_MAX];
};

void exports_init(struct exports *exports)
{
	*exports = (struct exports){ 0 };
	list_init(&exports->queries);
}

void exports_deinit(struct exports *exports)
{
	struct query *query;

	list_walk(query, &exports->queries, struct query, link)
		free(query);
}

static int get_export(struct cell_call *call, const struct draft *draft, const char *cell,
		      struct core_cell_info *ret_info)
{
	return core_get_export(call,
			       &(struct core_export_request){ .cell = cell,
							      .mesh = draft->mesh },
			       ret_info);
}

/* Without a nucleus nobody knows of another node. */
static bool runs_elsewhere(struct cell_call *call, const char *cell)
{
	struct nucleus_discover_cursor found =
		nucleus_discover(call, &(struct nucleus_query){
					       .cell = cell, .node = "", .passing = true });
	bool is_found = false;

	while (nucleus_discover_next(&found))
		is_found = true;
	(void)nucleus_discover_end(&found);
	return is_found;
}

/* One offer, if a connection would find an instance here, or start one. */
static int offer_cell(struct cell_call *call, struct draft *draft, const char *cell)
{
	struct core_cell_info info;
	int r = get_export(call, draft, cell, &info);

	if (r < 0)
		return r == CELL_NOT_FOUND ? 0 : r;
	if (!info.instances &&
	    (info.passive || (info.singleton && runs_elsewhere(call, cell))))
		return 0;
	draft->offers[draft->n_offers++] = (struct mesh_offer){
		.cell = cell, .ready = info.state == CORE_INSTANCE_STATE_READY, .node = ""
	};
	return 0;
}

/* A stream's item is gone with the next one, so the offer gets copies. */
static int offer_instance(struct cell_call *call, struct draft *draft,
			  const struct nucleus_entry *entry)
{
	struct mesh_offer offer = { .cell = entry->cell,
				    .instance = entry->instance,
				    .ready = entry->health <= NUCLEUS_HEALTH_PASSING,
				    .n_capabilities = entry->n_capabilities,
				    .capabilities = entry->capabilities,
				    .node = "" };
	struct core_cell_info info;
	int r = get_export(call, draft, entry->cell, &info);

	if (r < 0)
		return r == CELL_NOT_FOUND ? 0 : r;
	if (!envelope_keep_offer(&offer, cell_arena(call)))
		return -ENOMEM;
	draft->offers[draft->n_offers++] = offer;
	return 0;
}

static int offer_instances(struct cell_call *call, struct draft *draft,
			   const struct mesh_filter *filter)
{
	const struct nucleus_query query = { .cell = filter->cell,
					     .node = draft->node,
					     .n_capabilities = filter->n_capabilities,
					     .capabilities = filter->capabilities };
	struct nucleus_discover_cursor found = nucleus_discover(call, &query);
	const struct nucleus_entry *entry;
	int r = 0, end;

	while ((entry = nucleus_discover_next(&found)))
		if (r == 0 && draft->n_offers < ENVELOPE_OFFERS_MAX)
			r = offer_instance(call, draft, entry);
	end = nucleus_discover_end(&found);
	return r < 0 ? r : end;
}

static void send_answer(struct trunk *trunk, struct mesh_answer *answer)
{
	const struct mesh_envelope envelope = { .answer = answer };

	while (!envelope_fits(&envelope))
		answer->n_offers--;
	/* The asker's deadline covers an answer that the link has no room for. */
	(void)foreign_link_send(trunk, &envelope);
}

static void answer_query(struct partner *partner, struct cell_call *call,
			 const struct query *query)
{
	const struct gateway *gateway = partner->federation->gateway;
	struct cell_call *within = cell_within_ms(call, ANSWER_MS);
	struct draft draft = { .node = gateway->node };
	struct mesh_envelope envelope;
	const struct mesh_filter *filter;
	struct trunk *trunk;
	int r;

	if (!foreign_link_find(gateway, query->serial) ||
	    envelope_decode(&envelope, query->bytes, query->len, cell_arena(call), NULL) < 0)
		return;
	memcpy(draft.mesh, partner->peer.name, sizeof draft.mesh);
	filter = envelope.query->filter;
	r = filter->to_connect ? offer_cell(within, &draft, filter->cell)
			       : offer_instances(within, &draft, filter);
	trunk = foreign_link_find(gateway, query->serial);
	if (trunk)
		send_answer(trunk, &(struct mesh_answer){ .id = envelope.query->id,
							  .n_offers = draft.n_offers,
							  .offers = draft.offers,
							  .failed = r < 0 });
}

static void export_task(struct cell_call *call, void *userdata)
{
	struct partner *partner = userdata;
	struct exports *exports = &partner->exports;
	struct query *query;

	while (!cell_call_is_cancelled(call) &&
	       (query = list_first(&exports->queries, struct query, link))) {
		struct cell_arena_mark mark = cell_mark(call);

		list_unlink(&query->link);
		exports->bytes -= sizeof *query + query->len;
		answer_query(partner, call, query);
		free(query);
		cell_rewind(call, mark);
	}
	exports->is_running = false;
}

void export_ask(struct trunk *trunk, uint64_t id, const uint8_t *bytes, size_t len)
{
	struct partner *partner = trunk->foreign.partner;
	struct exports *exports = &partner->exports;
	struct query *query = NULL;

	(void)peer_worked(&partner->peer, PEER_CLIENT_NS, clock_ns(CLOCK_MONOTONIC));
	if (!exports->is_running)
		exports->is_running =
			cell_spawn_task(trunk->gateway->call, export_task, partner) == 0;
	if (exports->is_running && exports->bytes + sizeof *query + len <= EXPORTS_BYTES_MAX)
		query = malloc(sizeof *query + len);
	if (!query) {
		send_answer(trunk, &(struct mesh_answer){ .id = id, .failed = true });
		return;
	}
	*query = (struct query){ .serial = trunk->foreign.serial, .len = len };
	memcpy(query->bytes, bytes, len);
	list_append(&exports->queries, &query->link);
	exports->bytes += sizeof *query + len;
}
