/*
 * What the writing thread lets the reading one know, without a lock.
 */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Changes of tables that are remembered. A catalog that is further behind is loaded anew. */
#define PULSE_ALTERED 1024

struct pulse {
	_Atomic uint64_t commits; /* of the store: who reads begins anew if it has moved */
	_Atomic uint64_t catalog; /* odd while a changed catalog is being committed */
	_Atomic uint64_t seal;    /* moves when there is a new key for encrypted columns */
	_Atomic uint64_t demands; /* for a first key; see shared_key_demand() */
	_Atomic uint64_t altered[PULSE_ALTERED]; /* by generation: its low half, then a table's id */
};

/* GENERATION of the catalog changes TABLE. The writer says so before it commits. */
static inline void pulse_alter(struct pulse *pulse, uint64_t generation, uint32_t table)
{
	atomic_store(&pulse->altered[generation % PULSE_ALTERED], generation << 32 | table);
}

/* The table that GENERATION changed; 0 if it is forgotten. */
static inline uint32_t pulse_altered(const struct pulse *pulse, uint64_t generation)
{
	uint64_t entry = atomic_load(&pulse->altered[generation % PULSE_ALTERED]);

	return entry >> 32 == (uint32_t)generation ? (uint32_t)entry : 0;
}
