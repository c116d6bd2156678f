/*
 * Several nodes may repair one table at the same time. They rank the nodes for a content in
 * the same order, so they ask for the same copy.
 */
#include "repair.h"

#include "copies.h"
#include "disk.h"
#include "names.h"
#include "s3/s3.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>

#define COPIES         2
#define LOST_NAMES_MAX 100

struct repairer {
	struct blob *blob;
	bool only_counts;
	struct peers nodes;             /* this one, and those that are up */
	struct blob_presence *presence; /* for each of them: the contents of the page */
	struct blob_repaired report;
	const char *lost_names[LOST_NAMES_MAX];
	struct cell_arena *arena; /* of those names */
	struct cell_error failure;
};

int presence_ask(struct blob *blob, struct cell_call *call, const char *node,
		 const struct page *page, struct blob_presence *ret_presence)
{
	struct blob_content_list list = { 0 };
	int err = 0;

	for (size_t i = 0; !err && i < page->n; i++)
		err = cell_append(call, list.n_contents, list.contents,
				  row_content(&page->at[i]));
	if (err)
		return err;
	if (strcmp(node, blob->node) == 0)
		return disk_has_each(blob, call, &list, ret_presence);
	err = blob_peer_has(peer_call(call, node, PEER_TIMEOUT_MS), &list, ret_presence);
	if (!err && ret_presence->n_has != page->n)
		return cell_refuse(call, CELL_INTERNAL, "%s has sent a wrong list", node);
	return err;
}

/* Ask the nodes that LACK the content, until it has enough copies. Returns their count. */
static size_t copies_add(struct repairer *it, struct cell_call *call,
			 const struct blob_content *content, struct peers *lack)
{
	size_t n_copies = it->nodes.n - lack->n;

	if (it->only_counts)
		return n_copies;
	peers_sort(lack, content->id);
	/* Even without a whole copy, the damaged ones may have all blocks between them. */
	for (size_t i = 0; i < lack->n && n_copies < COPIES; i++) {
		if (copy_make(it->blob, call, content, lack->at[i].node) == 0) {
			n_copies++;
			it->report.copied++;
		} else if (n_copies) {
			it->failure = *cell_error(call);
		} else {
			break;
		}
	}
	return n_copies;
}

static int loss_note(struct repairer *it, struct cell_call *call, const struct page *page,
		     const struct blob_row *row)
{
	struct blob_row now;
	const char *name;
	int err = cell_table_get(call, page->rows.table, 0, row, &now);

	/* It was deleted and collected since the page was read. */
	if (err == CELL_NOT_FOUND || (!err && strcmp(now.id, row->id) != 0))
		return 0;
	if (err || ++it->report.lost > LOST_NAMES_MAX)
		return err;
	name = cell_arena_printf(it->arena, "%s/%s/%s", page->program.name,
				 row_bucket_name(call, &page->rows, row),
				 row_object_name(call, row));
	if (!name)
		return no_memory(cell_error_slot(call), "a name");
	it->lost_names[it->report.n_lost_names++] = name;
	return 0;
}

static int object_repair(struct repairer *it, struct cell_call *call, const struct page *page,
			 size_t i)
{
	const struct blob_content content = row_content(&page->at[i]);
	struct peers lack = { 0 };
	size_t n_copies;
	int err = 0;

	it->report.objects++;
	if (strcmp(content.store, s3_store.name) == 0 && s3_is_lost(it->blob, content.id))
		return loss_note(it, call, page, &page->at[i]);
	if (strcmp(content.store, disk_store.name) != 0)
		return 0;
	for (size_t k = 0; !err && k < it->nodes.n; k++)
		if (!it->presence[k].has[i])
			err = cell_append(call, lack.n, lack.at, it->nodes.at[k]);
	if (err)
		return err;
	n_copies = copies_add(it, call, &content, &lack);
	if (!n_copies)
		return loss_note(it, call, page, &page->at[i]);
	if (n_copies == 1)
		it->report.single++;
	return 0;
}

static int page_repair(struct cell_call *call, const struct page *page, void *repairer)
{
	struct repairer *it = repairer;
	int err = 0;

	for (size_t i = 0; !err && i < it->nodes.n; i++)
		err = presence_ask(it->blob, call, it->nodes.at[i].node, page,
				   &it->presence[i]);
	for (size_t i = 0; !err && i < page->n; i++)
		err = object_repair(it, call, page, i);
	/* Health must not wait for the end of a long count. */
	if (it->nodes.n > 1 && it->report.single > it->blob->n_single) {
		it->blob->n_single = it->report.single;
		it->blob->has_peers = true;
	}
	return err;
}

int repair(struct blob *blob, struct cell_call *call, const struct peers *peers,
	   bool only_counts, struct blob_repaired *report)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct repairer it = { .blob = blob, .only_counts = only_counts, .arena = &arena };
	int err;

	it.report.lost_names = it.lost_names;
	it.nodes.at = cell_arena_calloc(&arena, peers->n + 1, sizeof *it.nodes.at);
	it.presence = cell_arena_calloc(&arena, peers->n + 1, sizeof *it.presence);
	if (!it.nodes.at || !it.presence)
		return no_memory(cell_error_slot(call), "a list of nodes");
	it.nodes.at[it.nodes.n++] = (struct peer){ .node = blob->node, .is_up = true };
	for (size_t i = 0; i < peers->n; i++)
		if (peers->at[i].is_up)
			it.nodes.at[it.nodes.n++] = peers->at[i];
	err = names_walk_all(blob, call, ROW_OBJECT, page_repair, &it);
	if (err)
		return err;
	if (it.report.copied)
		cell_log(CELL_LOG_INFO, "repair", "copies_made", "count=%" PRIu64,
			 it.report.copied);
	blob->n_objects = it.report.objects;
	blob->n_single = it.report.single;
	blob->n_lost = it.report.lost;
	blob->has_peers = peers->n;
	blob->awaits_count = false;
	if (!only_counts || !it.report.single)
		blob->copy_failure = it.failure;
	return message_copy(cell_arena(call), &blob_repaired_type, &it.report, report,
			    cell_error_slot(call));
}
