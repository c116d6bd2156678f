/* The collection cell-deployed, for struct driver_marks. An `_id` is a store. */
#include "mongo.h"

#include <cell/internal/memory.h>

static int mark_put(struct driver_session *s, const char *store, const char *mesh)
{
	struct link *link;
	int r = session_link(s, &link);

	if (r)
		return r;
	/* clang-format off */
	return link_run(link, LINK_WRITE, BCON_NEW("update", OWN_DEPLOYED, "updates", "[", "{",
		"q", "{", "_id", BCON_UTF8(store), "}",
		"u", "{", "mesh", BCON_UTF8(mesh), "}",
		"upsert", BCON_BOOL(true), "}", "]"), NULL);
	/* clang-format on */
}

static int mark_get(struct driver_session *s, const char *store, const char **ret_mesh)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	struct link *link;
	int r = session_link(s, &link);

	if (r)
		return r;
	r = link_run(link, LINK_PLAIN,
		     BCON_NEW("find", OWN_DEPLOYED, "filter", "{", "_id", BCON_UTF8(store),
			      "}"),
		     &reply);
	if (r || !bson_has_field(reply, FIRST_DOC))
		return r;
	*ret_mesh =
		cell_arena_strdup(cell_arena(s->call), doc_text(reply, FIRST_DOC ".mesh"));
	return *ret_mesh ? 0 : no_memory(cell_error_slot(s->call), "a name");
}

const struct driver_marks mongo_marks = {
	.put = mark_put,
	.get = mark_get,
};
