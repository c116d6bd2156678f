#include "claim.h"

#include "collection.h"

#include <cell/internal/clock.h>

int claim_add(struct link *link, const char *collection)
{
	/* clang-format off */
	return link_run(link, LINK_WRITE, BCON_NEW("update", OWN_CLAIMS, "updates", "[", "{",
		"q", "{", "_id", BCON_UTF8(collection), "}",
		"u", "{", "since", BCON_INT64((int64_t)clock_ms(CLOCK_REALTIME)), "}",
		"upsert", BCON_BOOL(true), "}", "]"), NULL);
	/* clang-format on */
}

static int remove_if_older(struct link *link, const char *collection, int64_t time_ms)
{
	/* clang-format off */
	return link_run(link, LINK_WRITE, BCON_NEW("delete", OWN_CLAIMS, "deletes", "[", "{",
		"q", "{", "_id", BCON_UTF8(collection), "since", "{", "$lt", BCON_INT64(time_ms), "}", "}",
		"limit", BCON_INT32(1), "}", "]"), NULL);
	/* clang-format on */
}

int claim_remove(struct link *link, const char *collection)
{
	return remove_if_older(link, collection, INT64_MAX);
}

/* A claim that has left nothing behind is removed, unless a build has just renewed it. */
static const char *overdue_trouble(struct link *link, const struct catalog *catalog,
				   const char *collection, int64_t overdue_ms)
{
	struct own_indexes indexes = { 0 };

	if (!catalog_owner(catalog, collection) &&
	    collection_indexes(link, collection, &indexes))
		return NULL;
	if (indexes.n)
		return cell_arena_printf(
			cell_arena(link->call),
			"an adoption of collection %s has not finished: build or deploy its "
			"program again, or drop its indexes whose names begin with '" INDEX_PREFIX
			"'",
			collection);
	(void)remove_if_older(link, collection, overdue_ms);
	return NULL;
}

const char *claim_trouble(struct cell_call *call, struct mongo *mongo)
{
	cell_cleanup(session_close) struct driver_session s = { .call = call,
								.driver = &mongo->driver };
	const int64_t overdue_ms = (int64_t)clock_ms(CLOCK_REALTIME) - MIGRATION_MS;
	const int64_t generation = mongo->catalog.generation;
	cell_cleanup(doc_freep) bson_t *oldest = NULL;
	struct link *link;

	if (generation == mongo->unclaimed_generation || session_link(&s, &link))
		return NULL;
	if (link_run(link, LINK_PLAIN,
		     BCON_NEW("find", OWN_CLAIMS, "sort", "{", "since", BCON_INT32(1), "}",
			      "limit", BCON_INT32(1)),
		     &oldest))
		return NULL;
	if (!bson_has_field(oldest, FIRST_DOC)) {
		mongo->unclaimed_generation = generation;
		return NULL;
	}
	if (doc_integer(oldest, FIRST_DOC ".since") >= overdue_ms)
		return NULL;
	return overdue_trouble(link, &mongo->catalog, doc_text(oldest, FIRST_DOC "._id"),
			       overdue_ms);
}
