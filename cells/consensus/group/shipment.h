/* A snapshot on its way to another member. A group's owner fills it: see group.h. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* An owner sends about so much at a time. */
#define SHIPMENT_PIECE_BYTES ((size_t)16 << 10)

struct shipment;

/* First: the snapshot has all entries up to INDEX. Returns 0, or why it cannot go on. */
int shipment_begin(struct shipment *shipment, uint64_t index);
/* Its next bytes. Waits, so that calls go on meanwhile. Returns the same. */
int shipment_write(struct shipment *shipment, const void *data, size_t len);
