/*
 * What two vivaldis say to each other: where the sender is, and where others said that they
 * are, so that a node has an idea of those that it never speaks to.
 *
 *	u8 kind, coordinate, u8 n, then n times: u8 length, name, u16 age in s, coordinate
 *
 * A coordinate is 8 positions and the height as floats, in ms, and the error as u16, in
 *1/10,000.
 */
#pragma once

#include "nodes.h"

enum parcel_kind {
	PARCEL_ASK = 1, /* tell me where you are, too */
	PARCEL_TELL = 2
};

#define PARCEL_COORD_SIZE 38
/* Others that one parcel tells of; it then fits into a datagram if names are not long. */
#define PARCEL_OTHERS_MAX 20
#define PARCEL_MAX                                                                           \
	(2 + PARCEL_COORD_SIZE + PARCEL_OTHERS_MAX * (3 + NODE_NAME_MAX + PARCEL_COORD_SIZE))

void parcel_write_coord(const struct coordinate *coord,
			uint8_t out[static PARCEL_COORD_SIZE]);
/* Whatever the bytes are; coordinate_is_valid() says whether it makes sense. */
struct coordinate parcel_read_coord(const uint8_t bytes[static PARCEL_COORD_SIZE]);

/* What to say to the node TO. Returns its length. */
size_t parcel_write(struct nodes *nodes, enum parcel_kind kind, const struct node *to,
		    uint64_t now_ms, uint8_t out[static PARCEL_MAX]);

/*
 * What the node FROM said. Returns its kind, or -EINVAL: it makes no sense, and nothing of it
 * was taken. Of nodes that are no members nothing is kept.
 */
int parcel_read(struct nodes *nodes, struct node *from, const uint8_t *bytes, size_t len,
		uint64_t now_ms);
