/* What runs on this node, as cellcore, the instances themselves and their callers say. */
#pragma once

#include "nucleus.h"

/* From now on the directory follows what runs here. Waits. 0 or a status in CALL. */
int local_start(struct nucleus *nucleus, struct cell_call *call);
void local_deinit(struct nucleus *nucleus);

/* Ask cellcore for everything again, unless that was done less than AGE_MS ago. */
int local_refill(struct nucleus *nucleus, struct cell_call *call, uint64_t age_ms);

/*
 * What INSTANCE says of itself besides its manifest, for LEASE_MS (0: as long as it runs).
 * Takes TAGS over. CELL_NOT_FOUND: there is no such instance; CELL_INVALID_ARGUMENT: too much
 * together.
 */
int local_register(struct nucleus *nucleus, uint64_t instance, struct tags *tags,
		   uint64_t lease_ms, struct cell_error *err);

/* Forget registrations whose lease is over; `lease_due_ms` says when to call again. */
void local_tick(struct nucleus *nucleus, uint64_t now_ms);

/* An instance of CELL that is ready here; 0: none. */
uint64_t local_ready(const struct nucleus *nucleus, const char *cell);

/* A caller of INSTANCE had no answer in time: ask it whether it lives. */
void local_doubt(struct nucleus *nucleus, uint64_t instance);
