/* What a library that keeps results must know of tables: see cell/memo.h. */
#include "tables.h"

#include <cell/cell.h>

bool cell_call_is_plain(const struct cell_call *call)
{
	return call_is_plain(call);
}

int cell_on_commit(struct cell_call *call, cell_commit_fn *fn)
{
	struct tables *all = tables_get(call);

	if (!all)
		return -ENOMEM;
	all->on_commit = fn;
	return 0;
}

void table_notice(struct cell_call *call, const struct cell_ref *ref,
		  const struct table_commit_request *request, int status, uint64_t at)
{
	const struct tables *all = call->root->rt ? call->root->rt->tables : NULL;
	bool is_open = status == CELL_UNAVAILABLE || status == CELL_DEADLINE_EXCEEDED ||
		       status == CELL_CANCELLED;

	/* A failed write counts too: it may have lost to a row that a standby lacks. */
	if (!table_database_is_default(ref))
		table_age_note(request);
	if (all && all->on_commit && (status == 0 || is_open) &&
	    (!request || request->n_writes))
		all->on_commit(call, ref->cell, request, at);
}
