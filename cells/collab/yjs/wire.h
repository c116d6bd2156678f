/* The numbers and messages of the y-websocket protocol. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/bytes.h>
#include <cell/codec.h>

#define WIRE_NUMBER_SIZE 8 /* the most bytes of a number */

enum wire_type {
	WIRE_VECTOR,     /* sync step 1: the sender's state vector */
	WIRE_DIFFERENCE, /* sync step 2: the update that answers it */
	WIRE_UPDATE,
	WIRE_PRESENCE,
	WIRE_DENIED,
	WIRE_PRESENCE_QUERY,
	WIRE_UNKNOWN,
};

struct wire_message {
	enum wire_type type;
	struct cell_bytes body;
};

/* A number of at most 53 bits. All of these set READER's `failed`, and then give nothing. */
uint64_t wire_read_number(struct cell_reader *reader);
/* The number of the items that follow. Each needs at least ITEM_BYTES. */
size_t wire_read_count(struct cell_reader *reader, size_t item_bytes);
struct cell_bytes wire_read_bytes(struct cell_reader *reader);

void wire_write_number(struct cell_writer *writer, uint64_t number);
void wire_write_bytes(struct cell_writer *writer, struct cell_bytes bytes);

/* Read a client's message, but not its body, which stays in BYTES. False if it is broken. */
bool wire_decode(struct cell_bytes bytes, struct wire_message *ret_message);
/* A message up to WIRE_DENIED, in ARENA. `at` is NULL without memory, or if that of BODY is.
 */
struct cell_bytes wire_encode(struct cell_arena *arena, enum wire_type type,
			      struct cell_bytes body);
