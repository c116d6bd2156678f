/* db:: has what all databases have, and its own query. */
#include "macros.h"

#include "query/query.h"
#include "rpc/inventory.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/rules.h>
#include <cell/internal/table/signature.h>

static const char *const namespaces[] = { "db", NULL };

static const struct cell_macro own[] = {
	TABLE_QUERY_MACRO,
	{ 0 },
};

static int describe(struct cell_call *call, void *self,
		    const struct query_describe_request *in, struct query_description *out)
{
	return query_describe(&((struct celldb *)self)->context, call, in, out);
}

int macros_provide(struct celldb *db, struct cell_call *call)
{
	static struct cell_macro_provider provider = {
		.namespaces = namespaces,
		.states = celldb_states,
		.query = table_answer,
		.provision = celldb_provision,
	};
	const struct rules_engine engine = { .tables = &db->provider,
					     .macros = &provider,
					     .self = db,
					     .count = celldb_table_count,
					     .drop = celldb_table_drop,
					     .list = celldb_table_list };

	db->provider = (struct table_provider){ .ns = "db",
						.cell = "celldb",
						.live = celldb_live,
						.describe = describe,
						.past = celldb_past,
						.replicated = celldb_past_of };
	if (!provider.macros)
		provider.macros = table_macros(own);
	if (!provider.macros)
		return no_memory(cell_error_slot(call), "the macros of db");
	return rules_serve(call, &engine) ?: cell_provide_macros(call, &provider, db);
}
