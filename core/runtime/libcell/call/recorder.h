/*
 * What one runtime has measured with cell/measure.h. measure.c writes the records, and
 * recorder.c gets them to the collector.
 */
#pragma once

#include "callstate.h"

#include <cell/internal/records.h>

/* A table remembers three quarters of so many addresses. Further ones take the slow way. */
#define ADDRESSES_SIZE 1024

/* What is known of the address of a site or a name. */
struct known {
	const void *address;
	unsigned needs; /* of a site: enum flag of measure.c */
	/* Of a site whose only work is to count: the counter's name, while IS_SHARED. */
	const char *counter;
	struct records_entry *entry; /* of that counter, or of a name */
};

/* Open addressing; nothing is ever removed. */
struct addresses {
	struct known places[ADDRESSES_SIZE];
	size_t n;
};

struct recorder {
	struct addresses sites, names[RECORDS_KINDS];

	struct records *records;
	int fd;           /* of RECORDS; negative if they cannot be shared */
	bool is_shared;   /* the collector reads RECORDS */
	uint64_t woke_at; /* the last wake_at of RECORDS that the collector has heard of */

	uint64_t random[2];
	uint64_t choice, salt;  /* for traces that are not sampled */
	uint64_t wall_ahead_ns; /* of the wall time before clock_fast_ns() */
	uint64_t wall_until_ns; /* then it is read again */

	struct runtime *rt;
	struct cell_method record;
	/* To the collector, once it has taken or refused RECORDS; else NULL. Not referenced.
	 */
	struct connection *conn;
	bool is_connecting, has_failed;
	struct condition connected; /* or has failed to */
	uint64_t next_try_ns;
};

/* The recorder of RT, made if need be. NULL without memory. */
struct recorder *recorder_of(struct runtime *rt, const struct cell_method *record);

/* Call it after a record while not IS_SHARED. Waits for 20 ms at most, once a second. */
void recorder_deliver(struct recorder *recorder);

/* Tell the collector that the tail has reached WAKE_AT. Only if IS_SHARED. Never waits. */
void recorder_wake(struct recorder *recorder, uint64_t wake_at);
