#include "majority.h"

#include "agent/holding.h"
#include "agent/instances.h"
#include "local.h"

#include "kv.cell.h"
#include "locator.cell.h"
#include "majority.cell.h"
#include "ops.cell.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/text.h>

#define ASK_MS 2000
/* consensus refuses at once without a majority. So only an election can take this long. */
#define READ_MS   60000
#define CELLS_MAX 1024
/* After so long without a check, the majority may have been back meanwhile. */
#define GAP_MS 60000

/* A walk through the cells of a question, and all that they may call. */
struct search {
	struct nucleus *nucleus;
	struct cell_call *call;
	struct locator_stores stores;
	const char **cells;
	size_t n_cells;
	const char **stream_users;
	size_t n_stream_users;
	const char *needed_by;
	bool awaits_celldb; /* the need is assumed, since celldb does not run */
};

/* The cell's name is the first word of TEXT, without a node. USER calls it, or is NULL. */
static int search_add(struct search *search, const char *user, const char *text)
{
	struct cell_arena *arena = cell_arena(search->call);
	const char *cell = cell_arena_strndup(arena, text, strcspn(text, " @"));

	if (!cell)
		return no_memory(cell_error_slot(search->call), "a name");
	if (user && strcmp(cell, "stream") == 0 &&
	    cell_append(search->call, search->n_stream_users, search->stream_users, user))
		return -ENOMEM;
	if (search->n_cells == CELLS_MAX || !cell_name_is_valid(cell) ||
	    strings_have(search->cells, search->n_cells, cell))
		return 0;
	return cell_append(search->call, search->n_cells, search->cells, cell);
}

static bool has_raft_table(const struct ops_declarations *all, struct cell_arena *arena)
{
	for (size_t i = 0; all && i < all->n_items; i++) {
		const struct ops_declaration *item = &all->items[i];
		struct table_table table;

		if (strcmp(item->ns, "db") != 0 || !starts_with(item->name, "table ") ||
		    table_table_type.decode(&table, item->body, item->n_body, 0, arena,
					    NULL) < 0)
			continue;
		if (table_mode_of(&table) == TABLE_RAFT ||
		    table_mode_of(&table) == TABLE_SHARDED)
			return true;
	}
	return false;
}

/* Only a majority can start another instance. */
static bool lacks_instance(const struct search *search, const struct holding *holding)
{
	const struct nucleus_query query = {
		.cell = holding->cell, .node = "", .passing = true, .limit = 1
	};
	struct nucleus_entry *entries;
	size_t n;

	if (holding->wanted.count == 0 && !holding->wanted.scaling)
		return false;
	return directory_find(search->nucleus->directory, &query, cell_arena(search->call),
			      &entries, &n) == 0 &&
	       n == 0;
}

/* These cells also work without raft tables. The name is the first word of TEXT. */
static bool has_optional_tables(const char *text)
{
	const char *rest = text_after(text, "blob") ?: text_after(text, "ml");

	return rest && strcspn(rest, " @") == 0;
}

/* This node may have neither the manifest of a deployed cell, nor a copy of its tables. */
static int release_visit(struct search *search, const struct holding *holding)
{
	int err = 0;

	if (lacks_instance(search, holding))
		search->needed_by = holding->cell;
	for (size_t i = 0; !err && i < holding->wanted.n_revisions; i++) {
		const struct deploy_allowed *version =
			holding_allowed(holding, holding->wanted.revisions[i].bundle);

		if (!version)
			continue;
		if (has_raft_table(version->declarations, cell_arena(search->call)))
			search->needed_by = holding->cell;
		for (size_t k = 0; !err && k < version->n_rights; k++) {
			const char *used = text_after(version->rights[k], "uses ");

			if (!used)
				continue;
			/* Only the node of an instance knows whether it has them. */
			if (has_optional_tables(used) && holding->wanted.count > 0 &&
			    !local_ready(search->nucleus, holding->cell))
				search->needed_by = holding->cell;
			err = search_add(search, holding->cell, used);
		}
	}
	return err;
}

/* While the node starts, these two cannot tell yet whether they have replicated data. */
static bool is_need_unknown(const struct search *search, const char *cell,
			    const struct core_cell_info *info)
{
	if (strcmp(cell, "celldb") != 0 && strcmp(cell, "stream") != 0)
		return false;
	return !search->nucleus->has_seen_majority && info->name &&
	       info->state != CORE_INSTANCE_STATE_GONE && !local_ready(search->nucleus, cell);
}

/* auth starts with its first request. Until then, its tables count as replicated. */
static bool is_auth_unknown(const struct search *search, const char *cell)
{
	const uint64_t instance = local_ready(search->nucleus, cell);
	struct ops_health_report report;

	if (!instance)
		return true;
	if (!local_ready(search->nucleus, "celldb"))
		return false;
	/* celldb may have had no chance to copy them. */
	return ops_health(cell_within_ms(cell_to(search->call, cell, instance), ASK_MS),
			  &report) < 0 ||
	       !report.healthy;
}

static bool uses_celldb(const struct core_cell_info *info)
{
	for (size_t i = 0; i < info->n_uses; i++)
		if (starts_with(info->uses[i], "celldb"))
			return strcmp(info->name, "celldb") != 0;
	return false;
}

/* A shipped cell's own tables are raft tables. */
static bool needs_own_tables(const char *cell)
{
	return facts_get(facts_shipped(cell), "cell", "tables") && !has_optional_tables(cell);
}

/* A shipped cell lists all that it could use, as celldb lists consensus. */
static bool shipped_has_need(struct search *search, const char *cell,
			     const struct core_cell_info *info)
{
	/* These need a majority although they have no table. */
	static const char *const agreeing[] = { CLUSTER_CELL, "coord", "security" };

	if (strings_have(agreeing, sizeof agreeing / sizeof *agreeing, cell) ||
	    needs_own_tables(cell) || is_need_unknown(search, cell, info))
		return true;
	if (info->name && facts_have_role(facts_shipped(cell), ROLE_TICKET_ISSUER))
		return is_auth_unknown(search, cell);
	search->awaits_celldb = uses_celldb(info) && !local_ready(search->nucleus, "celldb");
	return search->awaits_celldb;
}

static int cell_visit(struct search *search, const char *cell)
{
	const struct holding *holding = holding_find(&search->nucleus->agent, cell);
	struct core_cell_info info;
	const char *node;
	int err;

	if (strings_have(search->stores.names, search->stores.n_names, cell)) {
		search->needed_by = cell;
		return 0;
	}
	if (holding && holding_is_active(holding))
		return release_visit(search, holding);
	err = cell_look_up(search->call, cell, &info);
	if (err)
		return err;
	if (facts_shipped(cell) && !info.of_user) {
		if (shipped_has_need(search, cell, &info))
			search->needed_by = cell;
		return 0;
	}
	if (!info.name && directory_resolve(search->nucleus->directory, cell, &node, NULL) ==
				  CELL_UNAVAILABLE)
		search->needed_by = cell;
	for (size_t i = 0; !err && i < info.n_uses; i++)
		err = search_add(search, cell, info.uses[i]);
	return err;
}

/* This starts no celldb. Without its answer, only the releases tell of tables. */
static struct locator_stores stores_ask(struct nucleus *nucleus, struct cell_call *call)
{
	const uint64_t instance = local_ready(nucleus, "celldb");
	struct locator_stores stores;

	if (!instance ||
	    locator_list_stores(cell_within_ms(cell_to(call, "celldb", instance), ASK_MS),
				&(struct locator_stores_request){ 0 }, &stores) < 0)
		return (struct locator_stores){ 0 };
	return stores;
}

/* This starts no stream. One that has a topic runs from the node's start. */
static void stream_ask(struct search *search)
{
	const uint64_t instance = local_ready(search->nucleus, "stream");
	const struct majority_question question = { .cells = search->stream_users,
						    .n_cells = search->n_stream_users };
	struct majority_answer answer;

	if (instance && question.n_cells &&
	    majority_check(cell_within_ms(cell_to(search->call, "stream", instance), ASK_MS),
			   &question, &answer) == 0 &&
	    *answer.needed_by)
		search->needed_by = answer.needed_by;
}

/* For a door that has restarted. */
static void lack_measure(struct nucleus *nucleus, struct majority_answer *answer,
			 uint64_t now_ms)
{
	if (!answer->is_lacking) {
		nucleus->lacking_since_ms = 0;
		return;
	}
	if (!nucleus->has_seen_majority) {
		answer->lacking_ms = UINT64_MAX;
		return;
	}
	if (!nucleus->lacking_since_ms || now_ms - nucleus->lacking_until_ms > GAP_MS)
		nucleus->lacking_since_ms = now_ms;
	nucleus->lacking_until_ms = now_ms;
	answer->lacking_ms = now_ms - nucleus->lacking_since_ms;
}

/* A majority confirms each read, also of a key that is not there. */
static bool is_in_reach(struct cell_call *call)
{
	const struct kv_range_request read = { .key = (const uint8_t *)"?",
					       .n_key = 1,
					       .keys_only = true };
	const struct cell_bytes request =
		message_encode(cell_arena(call), &kv_range_request_type, &read);
	struct cell_bytes reply;
	/* The stub would link the code of all messages of its service. */
	const int err = cell_invoke_bytes(cell_within_ms(call, READ_MS), &kv_key_value_ref,
					  CELL_CHANNEL_APP, "cell.kv.v1.KeyValue/Range",
					  request.at, request.len, &reply.at, &reply.len);

	return err != CELL_ABORTED && err != CELL_UNAVAILABLE &&
	       err != CELL_DEADLINE_EXCEEDED;
}

static int check(struct cell_call *call, void *self, const struct majority_question *in,
		 struct majority_answer *out)
{
	struct search search = { .nucleus = self, .call = call };
	int err = 0;

	if (!search.nucleus->cluster.is_known)
		return 0;
	search.stores = stores_ask(search.nucleus, call);
	for (size_t i = 0; !err && i < in->n_cells && i < CELLS_MAX; i++)
		err = search_add(&search, NULL, in->cells[i]);
	for (size_t i = 0; !err && !search.needed_by && i < search.n_cells; i++)
		err = cell_visit(&search, search.cells[i]);
	if (err)
		return err;
	if (!search.needed_by)
		stream_ask(&search);
	if (search.needed_by) {
		out->needed_by = search.needed_by;
		cell_idle_begin(call);
		out->is_lacking = !is_in_reach(call);
		search.nucleus->has_seen_majority |= !out->is_lacking;
		cell_idle_end(call);
	}
	/* Only now does its answer matter. This starts it for the next check. */
	if (out->is_lacking && search.awaits_celldb)
		(void)locator_list_stores(cell_within_ms(cell_to(call, "celldb", 0), ASK_MS),
					  &(struct locator_stores_request){ 0 },
					  &search.stores);
	lack_measure(search.nucleus, out, clock_ms(CLOCK_MONOTONIC));
	return 0;
}

const struct majority_handlers majority_handlers = { .check = check };
