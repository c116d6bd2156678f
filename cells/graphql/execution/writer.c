/* Errors as JSON, and the nulls that they leave. */
#include "writer.h"

static const char *code_of(const struct gql_failure *failure)
{
	return cell_status_name(cell_status_from_wire(cell_status_to_wire(failure->status)));
}

static void error_begin(struct strbuf *json, const struct gql_failure *failure, bool is_first)
{
	strbuf_put(json, "%s{\"message\":", is_first ? "" : ",");
	json_out_mended(json, failure->message ?: code_of(failure));
}

/* The location I of N. */
static void location_add(struct strbuf *json, struct gql_location location, size_t i,
			 size_t n)
{
	strbuf_put(json, ",%s{\"line\":%u,\"column\":%u}%s", i ? "" : "\"locations\":[",
		   location.line, location.column, i + 1 < n ? "" : "]");
}

static void error_end(struct strbuf *json, const struct gql_failure *failure)
{
	strbuf_put(json, ",\"extensions\":{\"code\":\"%s\"", code_of(failure));
	if (failure->extensions && *failure->extensions)
		strbuf_put(json, ",%s", failure->extensions);
	strbuf_put(json, "}}");
}

const char *gql_errors_json(const struct gql_errors *errors, int status)
{
	struct strbuf json = { .arena = errors->arena };

	strbuf_put(&json, "[");
	for (size_t i = 0; i < errors->n; i++) {
		const struct gql_failure failure = { .status = status,
						     .message = errors->items[i].message };

		error_begin(&json, &failure, i == 0);
		if (errors->items[i].location.line)
			location_add(&json, errors->items[i].location, 0, 1);
		error_end(&json, &failure);
	}
	strbuf_put(&json, "]");
	return strbuf_text(&json);
}

static void path_add(struct strbuf *json, const struct gql_path *path)
{
	if (path->up->up) {
		path_add(json, path->up);
		strbuf_put(json, ",");
	}
	if (path->is_item)
		strbuf_put(json, "%zu", path->index);
	else
		json_out_mended(json, path->node->key);
}

bool gql_writer_fail(struct gql_writer *w, const struct gql_path *path,
		     const struct gql_failure *failure)
{
	const struct gql_node *node = path->node;

	if (w->is_bubbling || w->n_errors == GQL_FIELD_ERRORS_MAX)
		return false;
	w->is_bubbling = true;
	error_begin(&w->errors, failure, w->n_errors++ == 0);
	for (size_t i = 0; i < node->n_selections; i++)
		location_add(&w->errors, node->selections[i]->location, i,
			     node->n_selections);
	if (path->up) {
		strbuf_put(&w->errors, ",\"path\":[");
		path_add(&w->errors, path);
		strbuf_put(&w->errors, "]");
	}
	error_end(&w->errors, failure);
	return false;
}

bool gql_writer_refuse(struct gql_writer *w, const struct gql_path *path, const char *message)
{
	return gql_writer_fail(w, path,
			       &(struct gql_failure){ .status = CELL_INTERNAL,
						      .message = message });
}

bool gql_writer_recover(struct gql_writer *w, const struct gql_type *type, size_t start,
			bool was_bubbling)
{
	if (type->kind == GQL_NON_NULL)
		return false;
	w->is_bubbling = was_bubbling;
	w->dropped_bytes += w->data.len - start;
	w->data.len = start;
	gql_write_word(w, "null");
	return true;
}

bool gql_empty_write(struct gql_writer *w, const struct gql_path *path)
{
	static const struct gql_failure null_condition = {
		.status = CELL_INVALID_ARGUMENT,
		.message = "the condition of @skip or @include must not be null"
	};

	if (path->node->has_null_condition)
		return gql_writer_fail(w, path, &null_condition);
	gql_write_word(w, "{}");
	return true;
}
