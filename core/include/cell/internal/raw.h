/*
 * Bytes that are an encoded message already, as a message type of their own: what tools send
 * that know only the schema.
 */
#pragma once

#include <cell/message.h>

struct cell_raw {
	const uint8_t *bytes;
	size_t len;
};
extern const struct cell_message_type cell_raw_type;
