#include "head.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/driver/driver.h>
#include <sodium.h>

/* See cell-formats(5). */
#define FORMAT 1

#define LOCK_WAIT_MS 10000
#define PAUSE_MAX_MS 8
/* A transaction that runs no command for so long has lost its instance. */
#define ORPHAN_MS 1500

static int head_parse(struct link *link, const bson_t *reply, const char *path,
		      struct head *ret)
{
	bson_iter_t at;
	bson_t doc;

	*ret = (struct head){ 0 };
	if (!doc_find(reply, path, &at) || !doc_open(&at, &doc))
		return 0;
	if (doc_integer(&doc, "format") != FORMAT)
		return cell_refuse(
			link->call, CELL_FAILED_PRECONDITION,
			"a newer Cell has written this database: upgrade this node");
	*ret = (struct head){ .at = (uint64_t)doc_integer(&doc, "at"),
			      .pruned = (uint64_t)doc_integer(&doc, "pruned"),
			      .generation = doc_integer(&doc, "generation") };
	return 0;
}

int head_read(struct link *link, struct head *ret)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	int r = link_run(link, LINK_READ, BCON_NEW("find", OWN_HEAD), &reply);

	return r ?: head_parse(link, reply, FIRST_DOC, ret);
}

int head_update(struct link *link, bson_t *update, struct head *ret)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	int r = link_run(link, LINK_WRITE,
			 BCON_NEW("findAndModify", OWN_HEAD, "query", "{", "_id", "head", "}",
				  "update", BCON_DOCUMENT(update), "new", BCON_BOOL(true)),
			 &reply);

	bson_destroy(update);
	if (r || !ret)
		return r;
	return head_parse(link, reply, "value", ret);
}

static int index_create(struct link *link, const char *collection, bson_t *index)
{
	bson_t *command = BCON_NEW("createIndexes", BCON_UTF8(collection), "indexes", "[",
				   BCON_DOCUMENT(index), "]");

	bson_destroy(index);
	return link_run(link, LINK_WRITE, command, NULL);
}

int head_create(struct link *link)
{
	int r = index_create(link, OWN_TABLES,
			     BCON_NEW("name", "name", "key", "{", "store", BCON_INT32(1),
				      "name", BCON_INT32(1), "}", "unique", BCON_BOOL(true)));

	if (!r)
		r = index_create(link, OWN_REPLIES,
				 BCON_NEW("name", "made", "key", "{", "made", BCON_INT32(1),
					  "}", "expireAfterSeconds",
					  BCON_INT32(DRIVER_REPLIES_KEPT_S)));
	if (!r)
		r = index_create(link, OWN_CHANGES,
				 BCON_NEW("name", "order", "key", "{", "table", BCON_INT32(1),
					  "at", BCON_INT32(1), "n", BCON_INT32(1), "}"));
	if (r)
		return r;
	r = link_run(link, LINK_WRITE,
		     BCON_NEW("insert", OWN_HEAD, "documents", "[", "{", "_id", "head",
			      "format", BCON_INT32(FORMAT), "generation", BCON_INT64(1), "}",
			      "]"),
		     NULL);
	return r == CELL_ALREADY_EXISTS ? 0 : r;
}

/* ---- the lock ---- */

/* The oldest idle transaction of any instance. Each of its commands changes the answer. */
static bson_t *idle_command(const struct link *link)
{
	/* clang-format off */
	return BCON_NEW("aggregate", BCON_INT32(1), "cursor", "{", "}", "pipeline", "[",
		"{", "$currentOp", "{", "idleSessions", BCON_BOOL(true), "}", "}",
		"{", "$match", "{", "type", "idleSession",
			"appName", BCON_UTF8(mongoc_uri_get_appname(link->uri)), "}", "}",
		"{", "$sort", "{", "transaction.timeOpenMicros", BCON_INT32(-1), "}", "}",
		"{", "$limit", BCON_INT32(1), "}",
		"{", "$project", "{", "id", "$lsid.id",
			"number", "$transaction.parameters.txnNumber",
			"active", "$transaction.timeActiveMicros", "}", "}", "]");
	/* clang-format on */
}

/*
 * The server keeps the transaction of a dead instance for a minute. End it, if it has done
 * nothing since it was *SEEN. A mistake is safe: a live instance runs it again.
 */
static void orphan_end(struct link *link, bson_t **seen)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL, *before = cell_steal(seen);
	struct cell_bytes id;
	bson_iter_t at;
	bson_t idle;

	if (link_run(link, LINK_ADMIN, idle_command(link), &reply) ||
	    !doc_find(reply, FIRST_DOC, &at) || !doc_open(&at, &idle))
		return;
	*seen = bson_copy(&idle);
	id = doc_bytes(&idle, "id");
	if (!before || !bson_equal(before, &idle) || !id.at)
		return;
	if (link_run(link, LINK_ADMIN,
		     BCON_NEW("killSessions", "[", "{", "id",
			      BCON_BIN(BSON_SUBTYPE_UUID, id.at, (uint32_t)id.len), "}", "]"),
		     NULL) == 0)
		cell_log(CELL_LOG_WARN, "commit", "orphan_ended", "idle_ms=%d", ORPHAN_MS);
}

int head_lock(struct link *link, size_t n, struct head *ret)
{
	cell_cleanup(doc_freep) bson_t *seen = NULL;
	uint64_t start_ms = clock_ms(CLOCK_MONOTONIC), look_ms = 100, pause_ms = 0;

	for (;;) {
		uint64_t waited_ms = clock_ms(CLOCK_MONOTONIC) - start_ms;
		int r;

		link_begin(link);
		r = head_update(link,
				BCON_NEW("$inc", "{", "at", BCON_INT64((int64_t)n), "}"),
				ret);
		if (r)
			link_abort(link);
		if (r != CELL_ABORTED)
			return r;
		if (waited_ms > LOCK_WAIT_MS)
			return cell_refuse(
				link->call, CELL_UNAVAILABLE,
				"another transaction, such as a migration, has held "
				"MongoDB's " OWN_HEAD " for %d s",
				LOCK_WAIT_MS / 1000);
		if (waited_ms >= look_ms) {
			orphan_end(link, &seen);
			look_ms = clock_ms(CLOCK_MONOTONIC) - start_ms + ORPHAN_MS;
		}
		pause_ms = backoff_next(pause_ms, 2, PAUSE_MAX_MS);
		r = cell_sleep_ms(link->call, backoff_jitter(pause_ms, randombytes_random()));
		if (r)
			return r;
	}
}
