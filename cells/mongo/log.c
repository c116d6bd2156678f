/* The replies of commits, for requests that come again; and their changes, for watches. */
#include "mongo.h"
#include "server/bulk.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/fnv.h>
#include <cell/internal/memory.h>
#include <endian.h>
#include <reader.cell.h>

static int64_t table_of(const struct driver_view *view)
{
	const struct layout *layout = view->now->own;

	return layout->table;
}

/* ---- writing ---- */

static void bytes_append(bson_t *doc, const char *key, struct cell_bytes bytes)
{
	if (bytes.at)
		(void)BSON_APPEND_BINARY(doc, key, BSON_SUBTYPE_BINARY, bytes.at,
					 (uint32_t)bytes.len);
}

static int reply_add(struct bulk *replies, const struct driver_commit *commit)
{
	struct cell_bytes reply;
	bson_t *doc;

	if (driver_commit_reply(commit, &reply))
		return no_memory(cell_error_slot(replies->link->call), "a reply");
	doc = BCON_NEW("_id", BCON_BIN(BSON_SUBTYPE_BINARY, commit->in->id, DRIVER_ID_SIZE),
		       "at", BCON_INT64((int64_t)commit->version), "made",
		       BCON_DATE_TIME((int64_t)clock_ms(CLOCK_REALTIME)));
	bytes_append(doc, "reply", reply);
	return bulk_add(replies, BULK_INSERT, doc);
}

static int change_add(struct bulk *changes, const struct driver_commit *commit, size_t i)
{
	const struct driver_change *change = &commit->changes[i];
	const struct driver_view *view = change->view;
	bson_t *doc =
		BCON_NEW("table", BCON_INT64(table_of(view)), "at",
			 BCON_INT64((int64_t)commit->version), "n", BCON_INT32((int32_t)i));

	bytes_append(doc, "before", change->before);
	bytes_append(doc, "after", change->after);
	/* Sealed rows are bound to these names. */
	if (view->has_encrypted)
		BCON_APPEND(doc, "store", BCON_UTF8(view->store), "name",
			    BCON_UTF8(view->name));
	return bulk_add(changes, BULK_INSERT, doc);
}

int log_append(struct link *link, struct driver_commit *const *commits, size_t n)
{
	cell_cleanup(bulk_deinit) struct bulk replies = { .link = link,
							  .collection = OWN_REPLIES };
	cell_cleanup(bulk_deinit) struct bulk changes = { .link = link,
							  .collection = OWN_CHANGES };

	for (size_t c = 0; c < n; c++) {
		int r = reply_add(&replies, commits[c]);

		for (size_t i = 0; !r && i < commits[c]->n_changes; i++)
			r = change_add(&changes, commits[c], i);
		if (r)
			return r;
	}
	return bulk_send(&replies) ?: bulk_send(&changes);
}

/* ---- reading ---- */

static int session_run(struct driver_session *s, enum link_mode mode, bson_t *command,
		       bson_t **ret_reply)
{
	struct link *link;
	int r = session_link(s, &link);

	if (!r)
		return link_run(link, mode, command, ret_reply);
	bson_destroy(command);
	return r;
}

/* False without memory. */
static bool bytes_keep(struct cell_arena *arena, struct cell_bytes bytes,
		       struct cell_bytes *ret)
{
	if (!bytes.at)
		return true;
	*ret = (struct cell_bytes){ .at = arena_copy(arena, bytes.at, bytes.len),
				    .len = bytes.len };
	return ret->at != NULL;
}

int log_replied(struct driver_session *s, const struct driver_commit *commit,
		struct cell_bytes *ret_reply, uint64_t *ret_version)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	int r = session_run(
		s, LINK_READ,
		BCON_NEW("find", OWN_REPLIES, "filter", "{", "_id",
			 BCON_BIN(BSON_SUBTYPE_BINARY, commit->in->id, DRIVER_ID_SIZE), "}"),
		&reply);

	if (r || !bson_has_field(reply, FIRST_DOC))
		return r;
	*ret_version = (uint64_t)doc_integer(reply, FIRST_DOC ".at");
	if (!bytes_keep(cell_arena(s->call), doc_bytes(reply, FIRST_DOC ".reply"), ret_reply))
		return no_memory(cell_error_slot(s->call), "a reply");
	return 0;
}

int log_bounds(struct driver_session *s, const struct driver_view *, uint64_t *ret_now,
	       uint64_t *ret_pruned)
{
	struct head head = { 0 };
	struct link *link;
	int r = session_link(s, &link) ?: head_read(link, &head);

	*ret_now = head.at;
	*ret_pruned = head.pruned;
	return r;
}

struct reading {
	struct cell_arena *arena;
	struct driver_logged *all;
	size_t n;
};

static int changes_take(void *userdata, const bson_t *docs, size_t n)
{
	struct reading *reading = userdata;
	struct cell_arena *arena = reading->arena;

	for (const bson_t *doc = docs; doc < docs + n; doc++) {
		struct driver_logged *one = array_push(arena, reading->all, reading->n);

		if (!one || !bytes_keep(arena, doc_bytes(doc, "before"), &one->before) ||
		    !bytes_keep(arena, doc_bytes(doc, "after"), &one->after))
			return -ENOMEM;
		one->at = (uint64_t)doc_integer(doc, "at");
		if (!bson_has_field(doc, "store"))
			continue;
		one->store = cell_arena_strdup(arena, doc_text(doc, "store"));
		one->name = cell_arena_strdup(arena, doc_text(doc, "name"));
		if (!one->store || !one->name)
			return -ENOMEM;
	}
	return 0;
}

/* The first LIMIT changes above AFTER; with the DIRECTION -1, the last ones. */
static bson_t *changes_command(const struct driver_view *view, uint64_t after, size_t limit,
			       int direction)
{
	return BCON_NEW("find", OWN_CHANGES, "filter", "{", "table",
			BCON_INT64(table_of(view)), "at", "{", "$gt",
			BCON_INT64(after > INT64_MAX ? INT64_MAX : (int64_t)after), "}", "}",
			"sort", "{", "at", BCON_INT32(direction), "n", BCON_INT32(direction),
			"}", "limit", BCON_INT64((int64_t)limit));
}

int log_read(struct driver_session *s, const struct driver_view *view, uint64_t after,
	     size_t limit, struct driver_logged **ret, size_t *ret_n)
{
	struct reading reading = { .arena = cell_arena(s->call) };
	struct link *link;
	int r = session_link(s, &link);

	if (!r)
		r = link_each(link, LINK_READ, changes_command(view, after, limit, 1),
			      changes_take, &reading);
	*ret = reading.all;
	*ret_n = reading.n;
	return r;
}

/* A restored collection has another UUID, and a migration may have rewritten the rows. */
static int history_read(struct driver_session *s, const struct layout *layout, uint64_t *ret)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	struct cell_bytes uuid;
	int r = session_run(s, LINK_PLAIN,
			    BCON_NEW("listCollections", BCON_INT32(1), "filter", "{", "name",
				     BCON_UTF8(layout->collection), "}"),
			    &reply);

	if (r)
		return r;
	uuid = doc_bytes(reply, FIRST_DOC ".info.uuid");
	*ret = fnv64(layout->schema->version, uuid.at, uuid.len) ?: 1;
	return 0;
}

int log_look(struct driver_session *s, const struct driver_view *view, uint64_t after,
	     struct reader_looked *out)
{
	cell_cleanup(doc_freep) bson_t *last = NULL, *count = NULL;
	int r = history_read(s, view->now->own, &out->history);

	if (!r)
		r = session_run(s, LINK_READ, changes_command(view, after, 1, -1), &last);
	if (r || !bson_has_field(last, FIRST_DOC))
		return r;
	out->last = (uint64_t)doc_integer(last, FIRST_DOC ".at");
	r = session_run(s, LINK_PLAIN,
			BCON_NEW("count", OWN_CHANGES, "query", "{", "table",
				 BCON_INT64(table_of(view)), "at",
				 BCON_INT64((int64_t)out->last), "}"),
			&count);
	if (!r)
		out->changes = (uint64_t)doc_integer(count, "n");
	return r;
}

/* The server's ids begin with their time. It deletes old replies by itself. */
int log_prune(struct driver_session *s)
{
	uint32_t time =
		htobe32((uint32_t)(clock_ms(CLOCK_REALTIME) / 1000 - DRIVER_CHANGES_KEPT_S));
	cell_cleanup(doc_freep) bson_t *reply = NULL, *old = NULL;
	bson_oid_t oldest = { 0 };
	int64_t at;
	int r;

	if (!mongo_of(s)->catalog.generation)
		return 0;
	memcpy(oldest.bytes, &time, sizeof time);
	old = BCON_NEW("_id", "{", "$lt", BCON_OID(&oldest), "}");
	r = session_run(s, LINK_READ,
			BCON_NEW("find", OWN_CHANGES, "filter", BCON_DOCUMENT(old), "sort",
				 "{", "_id", BCON_INT32(-1), "}", "limit", BCON_INT32(1)),
			&reply);
	if (r || !bson_has_field(reply, FIRST_DOC))
		return r;
	at = doc_integer(reply, FIRST_DOC ".at");
	r = head_update(s->connection, BCON_NEW("$max", "{", "pruned", BCON_INT64(at), "}"),
			NULL);
	if (r)
		return r;
	BCON_APPEND(old, "at", "{", "$lte", BCON_INT64(at), "}");
	return session_run(s, LINK_WRITE,
			   BCON_NEW("delete", OWN_CHANGES, "deletes", "[", "{", "q",
				    BCON_DOCUMENT(old), "limit", BCON_INT32(0), "}", "]"),
			   NULL);
}
