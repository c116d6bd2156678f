/* The instances of this node: their state from cellcore, their tags, and their health. */
#pragma once

#include "nucleus.h"

/* From now on the directory follows what runs here. Waits. 0 or a status in CALL. */
int local_start(struct nucleus *nucleus, struct cell_call *call);
void local_deinit(struct nucleus *nucleus);

/* Ask cellcore for everything again, unless that was done less than AGE_MS ago. */
int local_refill(struct nucleus *nucleus, struct cell_call *call, uint64_t age_ms);

/*
 * Add TAGS to those in INSTANCE's manifest, for LEASE_MS (0: as long as it runs). Takes TAGS
 * over, and may bring `lease_due_ms` forward. CELL_NOT_FOUND: there is no such instance;
 * CELL_INVALID_ARGUMENT: there are too many tags in all.
 */
int local_register(struct nucleus *nucleus, uint64_t instance, struct tags *tags,
		   uint64_t lease_ms, struct cell_error *err);

/* Forget registrations whose lease is over; `lease_due_ms` says when to call again. */
void local_tick(struct nucleus *nucleus, uint64_t now_ms);

/* An instance of CELL that is ready here; 0: none. */
uint64_t local_ready(const struct nucleus *nucleus, const char *cell);

/* Give CELL's instances here the label PICK_BUSY_LABEL, or take it away. */
void local_set_busy(struct nucleus *nucleus, const char *cell, bool is_busy);
