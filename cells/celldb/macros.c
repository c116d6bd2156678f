/* db:: has what all databases have, and its own query. */
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/signature.h>

static const char *const namespaces[] = { "db", NULL };

static const struct cell_macro own[] = {
	{ .name = "query",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_PROTOTYPE),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_BODY),
	  .arguments = signature_arguments,
	  .doc = "The function runs this SELECT; see db-query(7).\n"
		 "The build checks it against the tables that the file declares or includes.",
	  .plan = macro_query_plan,
	  .expand = macro_query_expand },
	{ 0 },
};

int macros_provide(struct celldb *db, struct cell_call *call)
{
	static struct cell_macro_provider provider = {
		.namespaces = namespaces,
		.states = celldb_states,
		.query = table_answer,
		.provision = celldb_provision,
	};

	db->provider = (struct table_provider){ .ns = "db",
						.cell = "celldb",
						.live = celldb_live,
						.past = celldb_past,
						.replicated = celldb_past_of };
	if (!provider.macros)
		provider.macros = table_macros(own);
	if (!provider.macros)
		return no_memory(cell_error_slot(call), "the macros of db");
	return cell_provide_macros(call, &provider, db);
}
