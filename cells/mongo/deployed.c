/* The collection cell-deployed, for struct rules_marks. An `_id` is "STORE/NAME". */
#include "mongo.h"

#include <cell/internal/memory.h>
#include <cell/internal/table/rules.h>

/* Take the link of S, and make the `_id` of TABLE. */
static int mark_begin(struct driver_session *s, const struct table_table *table,
		      struct link **ret_link, const char **ret_id)
{
	*ret_id = cell_arena_printf(cell_arena(s->call), "%s/%s", table->store, table->name);
	if (!*ret_id)
		return no_memory(cell_error_slot(s->call), "a name");
	return session_link(s, ret_link);
}

static int mark_put(struct cell_call *call, void *self, const struct table_table *table,
		    const char *node)
{
	cell_cleanup(session_close) struct driver_session s = { .call = call,
								.driver = self };
	struct link *link = NULL;
	const char *id;
	int r = mark_begin(&s, table, &link, &id);

	if (r)
		return r;
	/* clang-format off */
	return link_run(link, LINK_WRITE, BCON_NEW("update", OWN_DEPLOYED, "updates", "[", "{",
		"q", "{", "_id", BCON_UTF8(id), "}",
		"u", "{", "node", BCON_UTF8(node), "}",
		"upsert", BCON_BOOL(true), "}", "]"), NULL);
	/* clang-format on */
}

static int mark_get(struct cell_call *call, void *self, const struct table_table *table,
		    const char **ret_node)
{
	cell_cleanup(session_close) struct driver_session s = { .call = call,
								.driver = self };
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	struct link *link = NULL;
	const char *id;
	int r = mark_begin(&s, table, &link, &id);

	if (r)
		return r;
	r = link_run(link, LINK_PLAIN,
		     BCON_NEW("find", OWN_DEPLOYED, "filter", "{", "_id", BCON_UTF8(id), "}"),
		     &reply);
	if (r || !bson_has_field(reply, FIRST_DOC))
		return r;
	*ret_node = cell_arena_strdup(cell_arena(call), doc_text(reply, FIRST_DOC ".node"));
	return *ret_node ? 0 : no_memory(cell_error_slot(call), "a name");
}

const struct rules_marks mongo_marks = {
	.put = mark_put,
	.get = mark_get,
	.clear_statement = "db['" OWN_DEPLOYED "'].deleteMany({})",
};
