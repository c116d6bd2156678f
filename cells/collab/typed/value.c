#include "value.h"

#include "../yjs/stand_in.h"

#include <cell/internal/strbuf.h>
#include <errno.h>
#include <string.h>

json_t *value_parse(const char *text)
{
	if (!text)
		return NULL;
	return json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL)
		       ?: stand_in_parse((struct cell_bytes){ .at = (const uint8_t *)text,
							      .len = strlen(text) });
}

static const char *text_of(const json_t *json, struct cell_arena *arena)
{
	const char *at = json_string_value(json), *end = at + json_string_length(json);
	struct strbuf text = strbuf_new(arena);

	for (size_t len; at < end; at += len + 1) {
		len = strlen(at);
		strbuf_add(&text, at, len);
		if (at + len < end)
			strbuf_put(&text, "\uFFFD");
	}
	return strbuf_text(&text);
}

/* JavaScript has one type of number, so each whole one is an integer. */
static struct collab_value number_of(double real)
{
	if (real >= -0x1p63 && real < 0x1p63 && (double)(int64_t)real == real)
		return (struct collab_value){ .has_integer = true, .integer = (int64_t)real };
	return (struct collab_value){ .has_real = true, .real = real };
}

static struct collab_value value_of(const json_t *json, struct cell_arena *arena)
{
	if (json_is_string(json))
		return (struct collab_value){ .has_text = true,
					      .text = text_of(json, arena) };
	if (json_is_integer(json))
		return (struct collab_value){ .has_integer = true,
					      .integer = json_integer_value(json) };
	if (json_is_real(json))
		return number_of(json_real_value(json));
	return (struct collab_value){ .has_flag = json_is_boolean(json),
				      .flag = json_is_true(json) };
}

int content_of_json(const json_t *json, enum collab_shape shape, struct cell_arena *arena,
		    struct collab_content *ret_content)
{
	const bool is_list = shape == COLLAB_SHAPE_LIST;
	const size_t n = is_list ? json_array_size(json) : 1;
	struct collab_value *values = cell_arena_calloc(arena, n + 1, sizeof *values);

	if (!values)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		values[i] = value_of(is_list ? json_array_get(json, i) : json, arena);
		if (values[i].has_text && !values[i].text)
			return -ENOMEM;
	}
	*ret_content = (struct collab_content){ .n_values = n, .values = values };
	return 0;
}

int state_of_presence(const struct collab_presence *presence,
		      const struct collab_query *query, struct cell_arena *arena,
		      struct collab_state *ret_state)
{
	struct collab_content *members =
		cell_arena_calloc(arena, query->n_members + 1, sizeof *members);
	json_auto_t *json = value_parse(presence->state);

	if (!members)
		return -ENOMEM;
	for (size_t i = 0; i < query->n_members; i++) {
		const struct collab_member *member = &query->members[i];

		if (member->shape == COLLAB_SHAPE_PRESENCE &&
		    content_of_json(json_object_get(json, member->name), member->shape, arena,
				    &members[i]) < 0)
			return -ENOMEM;
	}
	*ret_state = (struct collab_state){ .n_members = query->n_members,
					    .members = members,
					    .client = presence->client,
					    .user = presence->user };
	return 0;
}
