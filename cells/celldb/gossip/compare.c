/* Checks that this node's copy of a table has all that another node's copy has. */
#include "inside.h"

#include "../peers.h"
#include "../storage/reader.h"

#include <cell/cell.h>

#define ANSWER_MS 20000

static int request_make(struct gossip *gossip, struct cell_call *call,
			const struct table_table *ours, const struct session *session,
			struct spread_wish *ret)
{
	const struct catalog_table *table;
	const struct view *view;
	struct ledger ledger;
	int r = reader_view(gossip->db->reader, &view, cell_error_slot(call));

	if (r < 0)
		return r;
	table = catalog_by_name(view->catalog, ours->shared, ours->store, ours->name);
	if (!table)
		return cell_refuse(call, CELL_NOT_FOUND, "%s/%s is gone", ours->store,
				   ours->name);
	ledger = gossip_ledger(gossip, call, view, table);
	return session_ask(session, &ledger, ret);
}

static bool has_column(const struct table_table *table, uint32_t number)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (table->columns[i].number == number)
			return true;
	return false;
}

static int page_check(struct cell_call *call, const char *node,
		      const struct table_table *ours, const struct spread_wish *request,
		      const struct spread_page *page)
{
	const struct table_table *theirs = page->declaration;

	/* The values of such a column are in this node's states, but not in its rows. */
	for (size_t i = 0; theirs && i < theirs->n_columns; i++)
		if (!has_column(ours, theirs->columns[i].number))
			return cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"%s has the column '%s' in the gossip table %s/%s, and this node has not; first run the newest version of %s on both",
				node, theirs->columns[i].name, ours->store, ours->name,
				ours->store);
	if (exchange_has_missed(request, page))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s has changes of the gossip table %s/%s that have not come here; stop its writers, and try again; `cell health celldb` names any obstacle",
			node, ours->store, ours->name);
	return 0;
}

int gossip_compare(struct gossip *gossip, struct cell_call *call, const char *node,
		   const struct table_table *ours)
{
	struct session session = { 0 };
	struct spread_wish request;
	struct spread_page page;
	struct cell_call *to;
	int r = peers_to(gossip->context->peers, call, node, &to);

	if (r < 0)
		return r;
	do {
		r = request_make(gossip, call, ours, &session, &request);
		if (r == 0)
			r = spread_pull(cell_within_ms(to, ANSWER_MS), &request, &page);
		if (r == 0)
			r = page_check(call, node, ours, &request, &page);
		if (r < 0)
			return r;
		session.writer = page.writer;
		session.after = page.after;
	} while (page.after < page.last);
	return 0;
}
