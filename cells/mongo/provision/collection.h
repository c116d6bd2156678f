/* The work of provisioning on one collection. Errors have their text in the link's call. */
#pragma once

#include "../mongo.h"

/* ---- collection.c: outside of a transaction ---- */

/* Whether the collection has documents. An error if it, or one of the first, does not fit. */
int collection_inspect(struct link *link, const struct layout *layout,
		       bool *ret_has_documents);
/* Create the collection and the indexes that it lacks. */
int collection_build(struct link *link, const struct layout *layout);
/* Drop our indexes that LAYOUT does not need. NULL needs none. */
int collection_trim(struct link *link, const char *collection, const struct layout *layout);

struct own_indexes {
	size_t n;
	bool is_building; /* the server still works on one of them */
};

/* Count our indexes of COLLECTION. */
int collection_indexes(struct link *link, const char *collection, struct own_indexes *ret);

/* ---- dependents.c ---- */

/*
 * Refuse to rename, encrypt or drop a field that another's index, validator or view uses.
 * DECLARED is what TO becomes after its rollout.
 */
int dependents_check(struct link *link, const struct layout *from, const struct layout *to,
		     const struct table_table *declared);

/* ---- rewrite.c ---- */

/* Whether a column of FROM is dropped in TO, or has another field or form there. */
bool rewrite_moves_fields(const struct layout *from, const struct layout *to);
/* Convert each document from one bound view to the other, in the open transaction. */
int rewrite_documents(struct driver_session *s, const struct driver_view *from,
		      const struct driver_view *to);

/* Its entry of listCollections is the FIRST_DOC of the reply, if it exists. */
int collection_find(struct link *link, const char *collection, bson_t **ret_reply);
/* Why the collection of that REPLY cannot be a table; or NULL. */
const char *collection_fault(const bson_t *reply);
