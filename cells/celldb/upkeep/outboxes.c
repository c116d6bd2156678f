/* Each copy looks at the outboxes that it has: their programs may be on any node. */
#include "../directory.h"
#include "../peers.h"
#include "../storage/reader.h"
#include "upkeep.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/table/outbox.h>

#define ASK_MS 2000

struct found {
	struct database *db; /* referenced */
	const char *store;
};

static int get(struct cell_call *call, void *db, const struct table_get_request *in,
	       struct table_get_reply *out)
{
	return database_serve(db, call,
			      &(struct request){ .op = OP_GET,
						 .peer = REQUEST_OWNER,
						 .in = in,
						 .out = out });
}

static int count(struct cell_call *call, void *db, const struct table_scan_request *in,
		 struct table_counted *out)
{
	return database_serve(db, call,
			      &(struct request){ .op = OP_COUNT,
						 .peer = REQUEST_OWNER,
						 .in = in,
						 .out = out });
}

static const struct catalog_table *outbox_next(struct database *db,
					       const struct catalog_table *after)
{
	const struct view *view;

	return db->is_retired || reader_view(db->reader, &view, NULL) < 0
		       ? NULL
		       : catalog_next_named(view->catalog, "", OUTBOX_TABLE, after);
}

static void outboxes_find(struct celldb *celldb, struct cell_arena *arena, struct found **all,
			  size_t *n)
{
	struct database *db;

	list_walk(db, &celldb->context.databases, struct database, link)
		for (const struct catalog_table *table = NULL;
		     (table = outbox_next(db, table));) {
			const char *store = cell_arena_strdup(arena, table->store);
			struct found *found = store ? array_push(arena, *all, *n) : NULL;

			if (found)
				*found = (struct found){ database_ref(db), store };
		}
}

static void look_task(struct cell_call *call, void *userdata)
{
	struct celldb *celldb = userdata;
	const char *first = NULL;
	struct found *all = NULL;
	size_t n = 0;

	celldb->outboxes.is_quiet = true;
	outboxes_find(celldb, cell_arena(call), &all, &n);
	for (size_t i = 0; i < n; i++) {
		const struct outbox_reader reader = { get, count, all[i].db };
		const char *trouble = outbox_look(call, &reader, all[i].store);

		first = first ?: trouble;
		if (outbox_has_waiting(call, &reader, all[i].store))
			celldb->outboxes.is_quiet = false;
		database_unref(all[i].db);
	}
	if (first)
		health_set(&celldb->context.health, &celldb->outboxes.trouble, "%s", first);
	else
		health_clear(&celldb->context.health, &celldb->outboxes.trouble);
	celldb->outboxes.is_looking = false;
}

bool outboxes_look(struct celldb *celldb)
{
	bool has_any = *celldb->outboxes.trouble.text;
	struct database *db;

	if (celldb->outboxes.is_quiet)
		return celldb->outboxes.is_looking;
	list_walk(db, &celldb->context.databases, struct database, link)
		has_any = has_any || outbox_next(db, NULL);
	if (has_any && !celldb->outboxes.is_looking)
		celldb->outboxes.is_looking =
			cell_spawn_task(celldb->context.call, look_task, celldb) == 0;
	return has_any;
}

/* A node that does not answer passes: an outage is when the owner needs a hold most. */
int outboxes_check_hold(struct celldb *celldb, struct cell_call *call,
			const struct table_commit_request *in)
{
	const struct table_table_ref *held = outbox_of_commit(in, OUTBOX_HOLD);
	struct peers *peers = celldb->context.peers;
	const char *const *nodes;
	enum table_mode mode;
	size_t n = 0;
	int r;

	if (!held)
		return 0;
	r = directory_find(celldb, call, held, &mode);
	if (r < 0 || mode == TABLE_LOCAL)
		return r;
	r = peers_list(peers, call, &nodes, &n);
	for (size_t i = 0; r == 0 && i < n; i++) {
		struct upkeep_report report;
		struct cell_call *to;

		r = peers_to(peers, call, nodes[i], &to);
		if (r == 0 && upkeep_survey(cell_within_ms(to, ASK_MS), &report) == 0 &&
		    !report.holds_outboxes)
			return cell_refuse(call, CELL_FAILED_PRECONDITION,
					   "%s would go on sending; upgrade Cell there first",
					   nodes[i]);
	}
	return r;
}
