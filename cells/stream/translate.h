/*
 * Turns a record's value into a subscriber's request. Fields and enumerators are matched by
 * their names, also by former ones. Pure.
 */
#pragma once

#include "names.h"

#include <cell/codec.h>

struct translation {
	const struct stream_topic *topic;
	struct names from;        /* the topic's message, if a publisher has declared it */
	struct names to;          /* the subscriber's */
	bool is_one_program;      /* it has declared both, so one lock has numbered them */
	struct cell_arena *arena; /* gets the result */
	struct cell_error *err;
};

/*
 * Both return 0, -ENOMEM, or another error if VALUE is malformed or has an enumerator that
 * the subscriber would misread. The first needs the topic's message.
 */
int translate_protobuf(const struct translation *it, struct cell_bytes value,
		       struct cell_bytes *ret_request);
int translate_json(const struct translation *it, struct cell_bytes value,
		   struct cell_bytes *ret_request);

/*
 * Put those of the sealed MEMBERS that the subscriber reads before *REQUEST. So it never
 * opens the others. Returns as above.
 */
int translate_sealed(const struct translation *it, struct cell_bytes members,
		     struct cell_bytes *request);
