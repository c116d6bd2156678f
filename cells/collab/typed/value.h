/* The JSON of a browser's values, as the values of members. Pure. */
#pragma once

#include <collab.cell.h>
#include <jansson.h>

/* NULL if TEXT is NULL, or jansson cannot read it. */
json_t *value_parse(const char *text);

/*
 * JSON as the content of a member, in ARENA. JSON may be NULL, or have any type. A NUL in a
 * text becomes U+FFFD. Returns 0 or -ENOMEM.
 */
int content_of_json(const json_t *json, enum collab_shape shape, struct cell_arena *arena,
		    struct collab_content *ret_content);

/* The members of QUERY in one client's PRESENCE, in ARENA. Returns 0 or -ENOMEM. */
int state_of_presence(const struct collab_presence *presence,
		      const struct collab_query *query, struct cell_arena *arena,
		      struct collab_state *ret_state);
