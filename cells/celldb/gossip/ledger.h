/*
 * What a gossip table keeps beside its rows, in the same store and transaction:
 *
 *	s table KEY          the row's state, a Record; sealed if a column is encrypted
 *	o table              the last place
 *	o table place        the tag and KEY of each state, in the order in which they came
 *here x table time place   KEY of each deleted row, by the time of its last mark k table
 *writer       a Known, and when it last rose
 *
 * The functions return 0, -ENOMEM, CELL_DATA_LOSS or an error of the store. What they give is
 *in the ledger's arena.
 */
#pragma once

#include "../storage/rows.h"
#include "stamps.h"

enum ledger_part {
	LEDGER_STATES = 's',
	LEDGER_ORDER = 'o',
	LEDGER_DELETED = 'x',
	LEDGER_KNOWN = 'k',
};

#define LEDGER_PARTS "soxk"

struct ledger {
	const struct view *view;
	const struct catalog_table *table;
	uint64_t writer; /* of this table, in this run of celldb */
	uint64_t now_us;
	struct cell_arena *arena;
	struct cell_error *err;
};

static inline struct cell_store_bytes ledger_key(const struct spread_row *row)
{
	return (struct cell_store_bytes){ row->n_key ? (const void *)row->key : "",
					  row->n_key };
}

/* The beginning of all keys of PART. */
void ledger_part(struct layout_key *ret, enum ledger_part part, uint32_t table);

/* The record of KEY. If there is none, its place is 0 and its row has only the key. */
int ledger_get(const struct ledger *ledger, struct cell_store_bytes key,
	       struct spread_record *ret);
/*
 * Store RECORD instead of WAS. With place 0 it gets the next one. A row without a tag gets
 * this writer's.
 */
int ledger_put(const struct ledger *ledger, const struct spread_record *was,
	       struct spread_record *record);
int ledger_remove(const struct ledger *ledger, const struct spread_record *record);
/* Whether ROW is stored sealed. */
bool ledger_seals(const struct ledger *ledger, const struct spread_row *row);

int ledger_last(const struct ledger *ledger, uint64_t *ret_place);

/* An entry of a part. Which members are set depends on the part. */
struct ledger_entry {
	struct cell_store_bytes key; /* of the row */
	uint64_t number;             /* its place, or the time of its last mark */
	struct spread_known tag;
};

/* At most MAX entries of the states, from the key FROM on. */
int ledger_keys(const struct ledger *ledger, struct cell_store_bytes from, size_t max,
		struct ledger_entry **ret, size_t *ret_n);
/* At most MAX entries of the order or of the deleted rows, from the number FROM on. */
int ledger_list(const struct ledger *ledger, enum ledger_part part, uint64_t from, size_t max,
		struct ledger_entry **ret, size_t *ret_n);

/* What is known of WRITER; zeros if nothing is. */
int ledger_known(const struct ledger *ledger, uint64_t writer, struct spread_known *ret);
/* 1 if the state with this tag is known, else 0. */
int ledger_knows(const struct ledger *ledger, const struct spread_known *tag);
/* All that rose at or after SINCE_US, by writer. */
int ledger_all_known(const struct ledger *ledger, uint64_t since_us,
		     const struct spread_known **ret, size_t *ret_n);
/* Raise what is known to KNOWN. 1 if that changed something. */
int ledger_learn(const struct ledger *ledger, const struct spread_known *known);
