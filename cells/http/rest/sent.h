/*
 * Tells a handler which members a request has. A message alone cannot: in protobuf, null,
 * false and [] look like no value. Pure.
 */
#pragma once

#include "plan.h"

/* A mask repeats the names of outer members in each path, so it could dwarf its body. */
#define SENT_PATHS_MAX 1000

/*
 * Set the members of http::sent and http::sent_null. SENT is an object with members of the
 * request. Both functions return as json_add_value() does.
 */
int sent_add_flags(struct json_encoder *e, const struct rest_plan *plan, const json_t *sent);

/* Fill the plan's field mask, if it has one and the client has not filled it. */
int sent_add_mask(struct json_encoder *e, const struct rest_plan *plan, const json_t *sent);

/* Add a form's NAME, of a member of TYPE, to the object SENT. False without memory. */
bool sent_note(json_t *sent, const struct schema_message *type, const char *name,
	       bool is_null);
