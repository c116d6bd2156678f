#include <cell/internal/table/grant.h>

#include <cell/facts.h>
#include <cell/internal/facts.h>

bool grants_exclude_caller(const struct cell_call *call)
{
	return cell_caller_is_namesake(call) &&
	       facts_have(facts_shipped(cell_call_peer(call)->cell), "cell", "reserved",
			  "grants");
}

enum grant grant_of_cell(const struct table_table *table, const char *cell)
{
	const enum grant grant = grant_of(table, cell);

	if (!grant && facts_have(facts_shipped(cell), "cell", "reads", table->name))
		return GRANT_READ;
	return grant;
}

enum grant grant_of_caller(const struct table_table *table, const struct cell_call *call)
{
	if (grants_exclude_caller(call))
		return GRANT_NONE;
	return grant_of_cell(table, cell_call_peer(call)->cell);
}
