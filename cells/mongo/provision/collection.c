#include "collection.h"

#include <cell/internal/text.h>

/* Adoption checks so many documents. A later one that does not fit fails when it is read. */
#define SAMPLE_DOCS 1000

int collection_find(struct link *link, const char *collection, bson_t **ret_reply)
{
	return link_run(link, LINK_PLAIN,
			BCON_NEW("listCollections", BCON_INT32(1), "filter", "{", "name",
				 BCON_UTF8(collection), "}"),
			ret_reply);
}

const char *collection_fault(const bson_t *reply)
{
	if (strcmp(doc_text(reply, FIRST_DOC ".type"), "collection") != 0)
		return "is a view or a time series";
	if (doc_integer(reply, FIRST_DOC ".options.capped"))
		return "is capped";
	if (bson_has_field(reply, FIRST_DOC ".options.collation"))
		return "has a collation";
	return NULL;
}

struct sample {
	struct driver_sink sink;
	size_t n;
};

static int sample_take(struct driver_sink *sink, const struct driver_row *, size_t n)
{
	cell_container_of(sink, struct sample, sink)->n += n;
	return 0;
}

int collection_inspect(struct link *link, const struct layout *layout,
		       bool *ret_has_documents)
{
	cell_cleanup(doc_freep) bson_t *reply = NULL;
	struct sample sample = { .sink.take = sample_take };
	int r = collection_find(link, layout->collection, &reply);

	*ret_has_documents = false;
	if (r || !bson_has_field(reply, FIRST_DOC))
		return r;
	if (collection_fault(reply))
		return cell_refuse(
			link->call, CELL_FAILED_PRECONDITION,
			"%s %s: copy its documents to a plain collection, or give the "
			"table another name",
			layout->collection, collection_fault(reply));
	r = rows_find(link, layout,
		      BCON_NEW("find", BCON_UTF8(layout->collection), "limit",
			       BCON_INT32(SAMPLE_DOCS)),
		      &sample.sink);
	if (r == CELL_FAILED_PRECONDITION)
		return cell_wrap(cell_error_slot(link->call), r,
				 "cannot adopt, see mongo-macros(7)");
	*ret_has_documents = sample.n > 0;
	return r;
}

/* By default a build waits for all members, also for a dead one. */
static int indexes_create(struct link *link, const char *collection, const bson_t *list)
{
	return link_run(link, LINK_WRITE,
			BCON_NEW("createIndexes", BCON_UTF8(collection), "indexes",
				 BCON_ARRAY(list), "commitQuorum", "majority"),
			NULL);
}

/* Another program may have written 1.0 for 1. */
static bool keys_are_same(const bson_t *a, const bson_t *b)
{
	bson_iter_t left, right;

	if (!bson_iter_init(&left, a) || !bson_iter_init(&right, b))
		return false;
	while (bson_iter_next(&left))
		if (!bson_iter_next(&right) ||
		    strcmp(bson_iter_key(&left), bson_iter_key(&right)) != 0 ||
		    bson_iter_as_int64(&left) != bson_iter_as_int64(&right))
			return false;
	return !bson_iter_next(&right);
}

struct twin {
	bson_t key;
	bool is_hidden;
};

static int twin_take(void *userdata, const bson_t *indexes, size_t n)
{
	struct twin *twin = userdata;
	bson_iter_t at;
	bson_t key;

	for (size_t i = 0; i < n; i++)
		if (doc_integer(&indexes[i], "hidden") && doc_find(&indexes[i], "key", &at) &&
		    doc_open(&at, &key))
			twin->is_hidden |= keys_are_same(&key, &twin->key);
	return 0;
}

/*
 * The collection has INDEX under another name, and the server takes no second one. If the
 * owner has hidden it, ours gets one more field, which no document has.
 */
static int index_double(struct link *link, const char *collection, const bson_t *index)
{
	cell_cleanup(doc_freep) bson_t *key = NULL, *list = NULL;
	struct twin twin = { .is_hidden =
				     link->fault.code == FAULT_INDEX_KEY_SPECS_CONFLICT };
	bson_iter_t at;
	int r;

	if (!doc_find(index, "key", &at) || !doc_open(&at, &twin.key))
		return -EPROTO;
	r = link_each(link, LINK_PLAIN, BCON_NEW("listIndexes", BCON_UTF8(collection)),
		      twin_take, &twin);
	if (r || !twin.is_hidden)
		return r;
	key = bson_copy(&twin.key);
	(void)BSON_APPEND_INT32(key, INDEX_PREFIX, 1);
	list = BCON_NEW("0", "{", "key", BCON_DOCUMENT(key), "name",
			BCON_UTF8(doc_text(index, "name")), "}");
	return indexes_create(link, collection, list);
}

static int index_build(struct link *link, const char *collection, const bson_t *index)
{
	cell_cleanup(doc_freep) bson_t *list = BCON_NEW("0", BCON_DOCUMENT(index));
	int r = indexes_create(link, collection, list);

	if (r && !bson_has_field(index, "unique") &&
	    (link->fault.code == FAULT_INDEX_OPTIONS_CONFLICT ||
	     link->fault.code == FAULT_INDEX_KEY_SPECS_CONFLICT))
		r = index_double(link, collection, index);
	if (!r)
		return 0;
	return cell_wrap(cell_error_slot(link->call), r, "index %s of %s",
			 doc_text(index, "name"), collection);
}

int collection_build(struct link *link, const struct layout *layout)
{
	cell_cleanup(doc_freep) bson_t *list = index_list(layout);
	bson_iter_t at;
	bson_t index;
	int r;

	if (bson_empty(list)) {
		r = link_run(link, LINK_WRITE,
			     BCON_NEW("create", BCON_UTF8(layout->collection)), NULL);
		return link->fault.code == FAULT_NAMESPACE_EXISTS ? 0 : r;
	}
	r = indexes_create(link, layout->collection, list);
	if (!r || r == CELL_UNAVAILABLE)
		return r;
	/* Find the one that has failed. */
	(void)bson_iter_init(&at, list);
	while (bson_iter_next(&at) && doc_open(&at, &index)) {
		r = index_build(link, layout->collection, &index);
		if (r)
			return r;
	}
	return 0;
}

struct trimming {
	struct link *link;
	const char *collection;
	const bson_t *needed;
};

static int indexes_take(void *userdata, const bson_t *indexes, size_t n)
{
	const struct trimming *t = userdata;

	for (size_t i = 0; i < n; i++) {
		const char *name = doc_text(&indexes[i], "name");
		int r;

		if (!starts_with(name, INDEX_PREFIX) || index_list_has(t->needed, name))
			continue;
		r = link_run(t->link, LINK_WRITE,
			     BCON_NEW("dropIndexes", BCON_UTF8(t->collection), "index",
				      BCON_UTF8(name)),
			     NULL);
		if (r && t->link->fault.code != FAULT_INDEX_NOT_FOUND)
			return r;
	}
	return 0;
}

int collection_trim(struct link *link, const char *collection, const struct layout *layout)
{
	cell_cleanup(doc_freep) bson_t *needed = layout ? index_list(layout) : bson_new();
	struct trimming t = { .link = link, .collection = collection, .needed = needed };
	int r = link_each(link, LINK_PLAIN, BCON_NEW("listIndexes", BCON_UTF8(collection)),
			  indexes_take, &t);

	return link->fault.code == FAULT_NAMESPACE_NOT_FOUND ? 0 : r;
}

/* An unfinished index comes as { spec, buildUUID }. */
static int indexes_count(void *userdata, const bson_t *indexes, size_t n)
{
	struct own_indexes *own = userdata;

	for (size_t i = 0; i < n; i++) {
		bool is_building = bson_has_field(&indexes[i], "buildUUID");

		if (!starts_with(doc_text(&indexes[i], is_building ? "spec.name" : "name"),
				 INDEX_PREFIX))
			continue;
		own->n++;
		own->is_building |= is_building;
	}
	return 0;
}

int collection_indexes(struct link *link, const char *collection, struct own_indexes *ret)
{
	struct own_indexes own = { 0 };
	int r = link_each(link, LINK_PLAIN,
			  BCON_NEW("listIndexes", BCON_UTF8(collection), "includeBuildUUIDs",
				   BCON_BOOL(true)),
			  indexes_count, &own);

	if (r && link->fault.code != FAULT_NAMESPACE_NOT_FOUND)
		return r;
	*ret = own;
	return 0;
}
