/*
 * A trigger or a default may give another time or random value on each run. A transaction
 * that reads behind one must commit the values that it has seen. So it gets an origin: see
 * query.proto. If the engine holds a database transaction for it, all its later reads go
 * there, and each write is sent once.
 */
#pragma once

#include "tables.h"

#include <query.cell.h>

struct txn_origin {
	uint8_t id[TABLE_ID_BYTES];
	int64_t time_us;
	struct cell_call call;
	struct cell_stream *hold;     /* or NULL */
	const struct txn_write *sent; /* the last write that the hold has, and must keep */
	bool is_in_step;              /* the hold has no later one */
	bool has_begun;               /* it has checked the earlier reads */
	uint8_t *mark;                /* of the note for the commit */
};

static inline bool txn_party_is_held(const struct txn_party *party)
{
	return party->origin && party->origin->hold;
}

/* Give PARTY its origin. TRAITS are those of one of its tables. Waits. */
int txn_origin_open(struct cell_call *call, struct txn_party *party,
		    const struct known_traits *traits);
/* End all holds. The engines roll back those that have not committed. */
void txn_origins_close(struct txn *txn);
/* The writes behind LAST, which may be NULL, are taken back. */
void txn_origins_rewind(struct txn *txn, const struct txn_write *last);

/* Let the hold make the writes so far, but for GAPS. It fails if one breaks a rule. Waits. */
int txn_origin_write(struct cell_call *call, struct txn_party *party, struct txn_gaps gaps);

/* For a read behind those writes. It has no id if PARTY has no origin. NULL without memory.
 */
struct query_origin *txn_origin_told(const struct txn_party *party, struct cell_arena *arena);
