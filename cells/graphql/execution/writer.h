/*
 * A response that is being written. A function that writes a value returns false after a
 * field error. The nearest nullable field then replaces its text with null.
 */
#pragma once

#include "run.h"

#include <cell/internal/json/out.h>
#include <string.h>

/* A place in the response: the field NODE, or an item of its list. */
struct gql_path {
	const struct gql_path *up; /* NULL for the data itself */
	const struct gql_node *node;
	bool is_item;
	size_t index;
};

struct gql_writer {
	struct gql_run *run;
	struct strbuf data, errors;
	struct json_out out; /* writes to `data` */
	size_t n_errors;
	size_t dropped_bytes; /* of text that became null */
	bool is_bubbling; /* the value at hand will become null, so its errors do not count */
};

static inline void gql_write(struct gql_writer *w, const char *text, size_t len)
{
	if (w->data.room - w->data.len <= len) {
		strbuf_add(&w->data, text, len);
		return;
	}
	w->data.len += len;
	memcpy(w->data.text + w->data.len - len, text, len);
}

static inline void gql_write_word(struct gql_writer *w, const char *word)
{
	gql_write(w, word, strlen(word));
}

/* False if the run has ended, or ends now because the response is too large. */
static inline bool gql_writer_has_room(struct gql_writer *w)
{
	if (w->data.failed)
		gql_run_abort(w->run);
	if (w->data.len + w->dropped_bytes + w->errors.len > GQL_RESPONSE_MAX_BYTES)
		gql_run_exceed(w->run, GQL_RESPONSE_MAX_BYTES, "bytes for its response");
	return !w->run->abort_reason;
}

/* ---- writer.c ---- */

/* Note a field error. These return false. The second is for a fault of the resolver. */
bool gql_writer_fail(struct gql_writer *w, const struct gql_path *path,
		     const struct gql_failure *failure);
bool gql_writer_refuse(struct gql_writer *w, const struct gql_path *path,
		       const char *message);

/* The value of TYPE from START on has failed. Make it null, or return false if TYPE forbids.
 */
bool gql_writer_recover(struct gql_writer *w, const struct gql_type *type, size_t start,
			bool was_bubbling);

/* Write the object at PATH, of which no field was collected. */
bool gql_empty_write(struct gql_writer *w, const struct gql_path *path);

/* ---- leaf.c ---- */

/* One VALUE of the member at PATH, which is a scalar or an enum. An absent one is zero. */
bool gql_leaf_write(struct gql_writer *w, const struct gql_path *path,
		    struct gql_piece value);

/* ---- introspect.c ---- */

/* The root field __schema or __type. */
bool gql_introspect(struct gql_writer *w, const struct gql_path *path);
