/*
 * A gossip table has three copies, also if its program runs on fewer nodes. A node that sees
 * too few offers the declaration to another, which makes the table and then pulls its rows.
 */
#include "inside.h"

#include "../celldb.h"
#include "../directory.h"
#include "../dispatch.h"
#include "../peers.h"
#include "../storage/reader.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/former.h>
#include <replica.cell.h>
#include <sodium.h>

#define COPIES    3
#define OFFER_MS  10000
#define GLANCE_MS 3000
/* The owner has so long to drop a table on all nodes, before they make up for the copies. */
#define DROP_MS 600000

/* ---- what programs of this node have declared ---- */

static struct declared *declared_find(const struct gossip *gossip, uint64_t version)
{
	for (size_t i = 0; i < gossip->n_declared; i++)
		if (gossip->declared[i].version == version)
			return &gossip->declared[i];
	return NULL;
}

void gossip_note_declared(struct gossip *gossip, const struct macro_declared *declared)
{
	uint8_t digest[LAYOUT_DIGEST];
	struct declared *known;

	(void)crypto_generichash(digest, sizeof digest, declared->body, declared->n_body,
				 NULL, 0);
	known = declared_find(gossip, cell_load_u64(digest));
	if (!known &&
	    array_reserve(gossip->declared, gossip->declared_room, gossip->n_declared + 1))
		known = &gossip->declared[gossip->n_declared++];
	if (known)
		*known = (struct declared){ .version = cell_load_u64(digest),
					    .at_ms = clock_ms(CLOCK_MONOTONIC) };
	cell_event_set(&gossip->review);
}

/* ---- offering ---- */

void copies_note_page(struct puller *puller, const struct spread_wish *request,
		      const struct spread_page *page)
{
	const enum copy_state before = puller->copy;

	if (page->writer) {
		puller->copy = COPY_THERE;
		health_clear(&puller->gossip->context->health, &puller->declined);
	} else if (request->is_prompt) {
		puller->copy = COPY_ABSENT;
		if (puller->session.writer)
			puller->table->dropped_ms = clock_ms(CLOCK_MONOTONIC);
	}
	if (puller->copy != before)
		cell_event_set(&puller->gossip->review);
}

static bool is_being_dropped(const struct pulled *table, const struct declared *declared)
{
	if (!table->dropped_ms || (declared && declared->at_ms > table->dropped_ms))
		return false;
	return clock_ms(CLOCK_MONOTONIC) < table->dropped_ms + DROP_MS;
}

/* False also while a node has yet to answer for the first time. */
static bool lacks_copies(const struct gossip *gossip, const struct pulled *table)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct puller *puller;
	unsigned n = 1;

	list_walk(puller, &gossip->pullers, struct puller, link) {
		if (puller->table != table || !puller->is_wanted)
			continue;
		if (puller->copy == COPY_UNKNOWN && !puller->failed_ms)
			return false;
		n += puller->copy == COPY_THERE &&
		     (!puller->failed_ms || now_ms < puller->failed_ms + GOSSIP_GONE_MS);
	}
	return n < COPIES;
}

static bool needs_offer(const struct puller *puller, const struct catalog_table *table)
{
	const struct declared *declared =
		declared_find(puller->gossip, table->schema->version);

	if (table->mark || is_being_dropped(puller->table, declared))
		return false;
	/* A copy without a program must hear of migrations. */
	if (puller->copy == COPY_THERE)
		return declared && puller->offered != table->schema->version;
	return puller->copy == COPY_ABSENT && lacks_copies(puller->gossip, puller->table);
}

/*
 * A table from another store was local on its way, so its rows have new stamps. A node that
 * took its old copy for it would count each sum twice. So a new copy learns no former store.
 */
static struct cell_bytes offer_encode(const struct puller *puller, struct table_table table,
				      struct cell_arena *arena)
{
	if (puller->copy == COPY_ABSENT && *former_path(&table)) {
		const size_t at = former_n_unguarded(&table) - 1;
		const char **list =
			array_copy(arena, table.dropped, table.n_dropped, 0, sizeof *list);

		if (!list)
			return (struct cell_bytes){ 0 };
		list[at] = list[--table.n_dropped];
		table.dropped = list;
	}
	return message_encode(arena, &table_table_type, &table);
}

/* 1 if some puller's node needs *RET_OFFER. Each is asked once in a review. */
static int offer_find(struct gossip *gossip, struct cell_call *call,
		      struct puller **ret_puller, struct spread_offer *ret_offer)
{
	const struct view *view;
	struct puller *puller;
	int r = reader_view(gossip->db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	list_walk(puller, &gossip->pullers, struct puller, link) {
		const struct catalog_table *table =
			catalog_by_id(view->catalog, puller->table->id);
		struct cell_bytes body;

		if (!table || !puller->is_wanted || puller->failed_ms ||
		    puller->offered_in == gossip->n_reviews || !needs_offer(puller, table))
			continue;
		body = offer_encode(puller, *table->schema->told, cell_arena(call));
		if (!body.at)
			return no_memory(cell_error_slot(call), "a declaration");
		*ret_offer = (struct spread_offer){
			.n_declaration = body.len,
			.declaration = body.at,
			.is_in_use = declared_find(gossip, table->schema->version),
		};
		puller->offered_in = gossip->n_reviews;
		puller->offered = table->schema->version;
		*ret_puller = puller;
		return 1;
	}
	return 0;
}

static void offer_send(struct gossip *gossip, struct cell_call *call, struct puller *puller,
		       const struct spread_offer *offer)
{
	struct cell_call *to;
	int r;

	gossip->offering = puller;
	r = peers_to(gossip->context->peers, call, puller->node, &to);
	if (r == 0)
		r = spread_keep(cell_within_ms(to, OFFER_MS), offer);
	puller = cell_steal(&gossip->offering);
	if (!puller)
		return;
	if (r == 0) {
		puller->copy = COPY_THERE;
		return;
	}
	puller->offered = 0;
	if (gossip_is_absence(r) || r == CELL_UNIMPLEMENTED || r == CELL_ALREADY_EXISTS)
		return;
	health_set(&gossip->context->health, &puller->declined,
		   "%s cannot keep a copy of gossip table %s: %s", puller->node, puller->name,
		   cell_error(call)->text);
}

void copies_offer(struct gossip *gossip, struct cell_call *call)
{
	struct spread_offer offer;
	struct puller *puller = NULL;

	gossip->n_reviews++;
	while (offer_find(gossip, call, &puller, &offer) > 0)
		offer_send(gossip, call, puller, &offer);
}

/* ---- keeping ---- */

/* One name has one mode. A gossip table does not depend on the cluster, so silence is no. */
static bool has_namesake(struct celldb *celldb, struct cell_call *call,
			 const struct table_table *declaration)
{
	const struct table_table_ref ref = { .store = declaration->store,
					     .name = declaration->name };

	call = cell_within_ms(call, GLANCE_MS);
	for (size_t i = 0; i < TABLE_MODES; i++) {
		const enum table_mode mode = directory_order[i];
		struct replica_found found = { 0 };
		const struct request request = {
			.op = OP_FIND, .peer = REQUEST_OWNER, .in = &ref, .out = &found
		};

		if (mode != TABLE_GOSSIP && modes_has(&celldb->modes, mode, call) > 0 &&
		    celldb_serve(celldb, mode, call, &request) == 0 && found.table)
			return true;
	}
	return false;
}

/* *RET_TABLE is NULL if this node lacks it. It is good until the next wait. */
static int own_find(struct gossip *gossip, struct cell_call *call,
		    const struct table_table *declaration,
		    const struct catalog_table **ret_table)
{
	const struct spread_wish request = { .store = declaration->store,
					     .name = declaration->name,
					     .former_name = former_name(declaration),
					     .shared = declaration->shared };
	const struct view *view;
	int r;

	*ret_table = NULL;
	if (!gossip->db)
		return 0;
	r = reader_view(gossip->db->reader, &view, cell_error_slot(call));
	if (r == 0)
		*ret_table = exchange_table(view, &request);
	return r;
}

static int declare(struct celldb *celldb, struct cell_call *call,
		   const struct spread_offer *in)
{
	const struct macro_declared declared = { .n_body = in->n_declaration,
						 .body = in->declaration };
	const struct macro_provision_request alter = { .n_declared = 1,
						       .declared = &declared,
						       .program = "" };
	struct replica_altered altered = { 0 };
	const struct request request = {
		.op = OP_ALTER, .peer = REQUEST_OWNER, .in = &alter, .out = &altered
	};
	int r = celldb_serve(celldb, TABLE_GOSSIP, call, &request);

	if (r == 0 && altered.status)
		return cell_refuse(call, altered.status, "%s", altered.text);
	return r;
}

int copies_keep(struct cell_call *call, void *self, const struct spread_offer *in)
{
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	const struct catalog_table *own;
	struct celldb *celldb = self;
	int r = peers_check(celldb->context.peers, call);

	if (r == 0)
		r = schema_new(&schema, in->declaration, in->n_declaration,
			       cell_error_slot(call));
	if (r < 0)
		return r;
	if (table_mode_of(schema->told) != TABLE_GOSSIP)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s is no gossip table",
				   schema->told->name);
	r = own_find(celldb->modes.gossip, call, schema->told, &own);
	if (r < 0)
		return r;
	if (!own && has_namesake(celldb, call, schema->told))
		return cell_refuse(call, CELL_ALREADY_EXISTS, "its table %s has another mode",
				   schema->told->name);
	if (!own)
		return declare(celldb, call, in);
	/* If that is refused, the copy still keeps and passes on all columns. */
	if (in->is_in_use && !declared_find(celldb->modes.gossip, own->schema->version) &&
	    declare(celldb, call, in) < 0)
		cell_log(CELL_LOG_INFO, "gossip", "copy_not_migrated", "table=%s/%s",
			 schema->told->store, schema->told->name);
	return 0;
}
