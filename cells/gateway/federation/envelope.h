/*
 * Messages about federation between two gateways: `Envelope` in proto/mesh.proto. Pure.
 */
#pragma once

#include "mesh.cell.h"

#include <cell/error.h>

/* The first byte of a mesh record that holds one. */
#define ENVELOPE_RECORD 0x21
/* The topic of a parcel that holds one. No cell can have this name. */
#define ENVELOPE_TOPIC ":mesh"

/* One record, less its first byte. */
#define ENVELOPE_SIZE_MAX   (32 * 1024 - 1)
#define ENVELOPE_OFFERS_MAX 64
/* As a nucleus allows for one instance. */
#define ENVELOPE_TAGS_MAX     32
#define ENVELOPE_TAG_SIZE_MAX 127
/* Bytes of memory that decoding may take. */
#define ENVELOPE_ARENA_MAX (1024 * 1024)

bool envelope_fits(const struct mesh_envelope *envelope);
/* ENVELOPE must fit. Returns the number of bytes. */
size_t envelope_encode(const struct mesh_envelope *envelope, uint8_t out[ENVELOPE_SIZE_MAX]);

/*
 * The result lives in ARENA. Names and tags in queries and answers are checked, and a query
 * has a filter. Certificates and grants are left to their readers. 0 or -EPROTO.
 */
int envelope_decode(struct mesh_envelope *ret_envelope, const uint8_t *bytes, size_t len,
		    struct cell_arena *arena, struct cell_error *err);

/* 0, or CELL_INVALID_ARGUMENT that names the wrong part. */
int envelope_check_filter(const struct mesh_filter *filter, struct cell_error *err);

/* Point OFFER at copies of its cell and capabilities in ARENA. False without memory. */
bool envelope_keep_offer(struct mesh_offer *offer, struct cell_arena *arena);
