/* The log in a store of our own. Each topic has one partition. raft.c builds on it. */
#pragma once

#include "log.h"
#include "queue.h"
#include "store.h"

#include <cell/bytes.h>
#include <cell/internal/condition.h>

#define NOTE_NAME_SIZE 320

struct embedded {
	struct log log;
	struct store store;
	/* A full disk refuses only the first of these. */
	struct queue appends, upkeep;
	struct condition changed;
	/* Wait until the store has all that was written anywhere. NULL: it always has. */
	int (*catch_up)(struct embedded *, struct cell_call *);
};

extern const struct log_ops embedded_ops;

int embedded_open(struct embedded *embedded, const char *folder, uint64_t max_bytes,
		  struct cell_error *err);

/* Store a note durably. An empty VALUE removes it. */
int embedded_note(struct embedded *embedded, struct cell_call *call, const char *name,
		  struct cell_bytes value);

/* The name of the note with a group's position. Returns OUT. */
char *position_name(char out[static NOTE_NAME_SIZE], const char *topic, const char *group,
		    uint32_t partition);
/* The value of such a note; 0 if there is none. */
static inline uint64_t note_number(struct cell_bytes value)
{
	return value.len == sizeof(uint64_t) ? cell_load_u64(value.at) : 0;
}

/* A group's position, as STORE has it now. Never waits. */
int embedded_position(struct store *store, struct cell_call *call, const char *topic,
		      const char *group, uint32_t partition, uint64_t *ret_offset);
