/*
 * The places and terms of one group's entries. It takes 24 bytes for each run, which is about
 * a block of entries.
 */
#pragma once

#include "record.h"

/* N entries from INDEX on lie in order within the BYTES at PLACE, between other records. */
struct wal_run {
	uint64_t index;
	uint64_t place;
	uint32_t n;
	uint32_t bytes;
};

struct wal_term {
	uint64_t from; /* the first entry of this term */
	uint64_t term;
};

struct wal_index {
	uint64_t first, last;
	uint64_t before_term;
	struct wal_run *runs; /* by their index */
	size_t n_runs, room_runs;
	struct wal_term *terms;
	size_t n_terms, room_terms;
	uint64_t closed; /* runs before this place take no more entries: dead ones follow them
			  */
	uint64_t bytes;  /* of all runs */
	uint64_t needs;  /* as wal_index_needs(); 0 = not known */
};

void wal_index_deinit(struct wal_index *index);

/* Add the next entry. 0 or -ENOMEM. */
int wal_index_add(struct wal_index *index, uint64_t term, struct wal_spot spot);
/* ENTRY, from first to last, has moved to SPOT. 0 or -ENOMEM. */
int wal_index_carry(struct wal_index *index, uint64_t entry, uint64_t term,
		    struct wal_spot spot);
/* Drop the entries from FROM on. The log ends at PLACE now. */
void wal_index_truncate(struct wal_index *index, uint64_t from, uint64_t place);
/* Drop the entries before FIRST, which is at most last + 1. The last one has BEFORE_TERM. */
void wal_index_compact(struct wal_index *index, uint64_t first, uint64_t before_term);
/* Drop all entries, and go on after LAST, of TERM. */
void wal_index_reset(struct wal_index *index, uint64_t last, uint64_t term);

/* The run that has ENTRY, or NULL. */
const struct wal_run *wal_index_find(const struct wal_index *index, uint64_t entry);
/* The first run in FILE that starts after the entry AFTER, or NULL. */
const struct wal_run *wal_index_in_file(const struct wal_index *index, uint64_t file,
					uint64_t after);
/* 0 = not known. */
uint64_t wal_index_term(const struct wal_index *index, uint64_t entry);
/* The oldest file that has an entry; UINT64_MAX = none. */
uint64_t wal_index_needs(struct wal_index *index);
/* Whether every entry from the first to the last has a place. */
bool wal_index_is_whole(const struct wal_index *index);
