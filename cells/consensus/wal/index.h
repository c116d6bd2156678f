/*
 * Where the entries of one group are, and of which terms. Memory does not grow with the
 * number of entries, but with the bytes: a run is about a block of them. Pure.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * N entries from INDEX on: in this order within the BYTES at PLACE, between records of other
 * groups, and behind entries of this group that count no more, or are of the run before.
 */
struct wal_run {
	uint64_t index;
	uint64_t place; /* as wal_place() */
	uint32_t n;
	uint32_t bytes;
};

struct wal_term {
	uint64_t from; /* and all up to the next */
	uint64_t term;
};

struct wal_index {
	uint64_t first, last;
	uint64_t before_term;
	struct wal_run *runs;
	size_t n_runs, room_runs;
	struct wal_term *terms;
	size_t n_terms, room_terms;
	uint64_t closed; /* what begins before this place takes no more entries */
	uint64_t bytes;  /* of all runs */
};

void wal_index_deinit(struct wal_index *index);

/*
 * The next entry, of TERM, is a record of BYTES at PLACE. Runs from before FROM take no more
 * entries. 0 or -ENOMEM.
 */
int wal_index_add(struct wal_index *index, uint64_t term, uint64_t place, uint32_t bytes,
		  uint64_t from);
/* ENTRY has another place. 0, also if it is gone, or -ENOMEM. */
int wal_index_carry(struct wal_index *index, uint64_t entry, uint64_t term, uint64_t place,
		    uint32_t bytes, uint64_t from);
/* FROM and all behind it are gone. Everything that is added comes behind PLACE. */
void wal_index_truncate(struct wal_index *index, uint64_t from, uint64_t place);
/* All before FIRST are gone; the last of these was of BEFORE_TERM. */
void wal_index_compact(struct wal_index *index, uint64_t first, uint64_t before_term);

/* All are gone, and the last was LAST, of TERM. Everything that is added comes behind PLACE. */
void wal_index_reset(struct wal_index *index, uint64_t last, uint64_t term, uint64_t place);

/* The run that has ENTRY, or NULL. The one behind it goes on where it ends. */
const struct wal_run *wal_index_find(const struct wal_index *index, uint64_t entry);
/* 0 = not known. */
uint64_t wal_index_term(const struct wal_index *index, uint64_t entry);
/* The oldest file that has an entry; UINT64_MAX = none. */
uint64_t wal_index_needs(const struct wal_index *index);
/* Whether every entry from the first to the last has a place and a term. */
bool wal_index_is_whole(const struct wal_index *index);
