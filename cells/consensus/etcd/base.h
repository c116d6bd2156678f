/*
 * The two keys that say which store etcd holds, and how far it has come. Below the prefix:
 *
 *	base      "GENERATION OFFSET"; absent = "0 0". See job.h.
 *	base.id   a random number, made once; 0 = a node has seen this store go back
 *
 * etcd's own cluster id cannot tell stores apart: it follows from the flags, and outlasts a
 * wipe. Each change puts base.id again. So its revision shows lost changes even if other
 *users of etcd have driven etcd's revision up since.
 */
#pragma once

#include "etcd.cell.h"

#define BASE_KEY    "base"
#define BASE_ID_KEY "base.id"
#define BASE_END    "base/" /* of a range with both */

struct etcd_base {
	uint64_t generation, offset;
	uint64_t modified; /* etcd's revision of the switch; 0 = there was none */
};

/* A store at one moment. The revisions are ours, with the offset. */
struct sighting {
	uint64_t id; /* 0 = none */
	uint64_t revision;
	uint64_t changed;  /* when base.id was last put; 0 = it is absent */
	uint64_t restored; /* 0 = never */
};

/* The N decimal numbers of a value that we wrote. False: it is something else. */
bool base_numbers(const uint8_t *value, size_t len, uint64_t *ret_numbers, size_t n);

/* The range of both keys, read at etcd's REVISION. False: we did not write them. */
bool base_parse(const char *prefix, const struct etcd_range_reply *reply, uint64_t revision,
		struct etcd_base *ret_base, struct sighting *ret_sighting);
/* CELL_DATA_LOSS, for keys that we did not write. */
int base_foreign(const char *prefix, struct cell_error *err);

enum sighting_verdict { SIGHTING_FOLLOWS, SIGHTING_IS_OTHER, SIGHTING_WENT_BACK };

/* Whether a store that was seen as KNOWN may later be seen as NOW. */
enum sighting_verdict sighting_judge(const struct sighting *known,
				     const struct sighting *now);
