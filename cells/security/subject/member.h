/* The sealed members of messages, in bytes whose schema is unknown. Pure. */
#pragma once

#include <cell/personal_message.h>
#include <jansson.h>

/* Set `rest` to the bytes. A message may lie anywhere in them. */
struct member_search {
	const char *subject; /* NULL: any */
	struct cell_bytes rest, members;
};

/* The subject's next member. False at the end. */
bool member_next(struct member_search *search, struct cell_personal_member *ret_member);

/* The opened VALUE of a field of TYPE. Bytes that are no text become base64. The caller's. */
json_t *member_to_json(uint32_t type, struct cell_bytes value);
