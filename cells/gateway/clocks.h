/* Reads the clocks of linked members, for health and for proto/clocks.proto. */
#pragma once

#include "clock_jump.h"

#include <cell/error.h>
#include <cell/internal/condition.h>
#include <ev.h>

/* The topic of these parcels. No cell can have this name. */
#define CLOCKS_TOPIC ":clock"

struct clocks_handlers;
struct gateway;
struct trunk;

/* Of one member, while it is linked. */
struct clock_reading {
	int64_t asked_us;  /* by CLOCK_BOOTTIME */
	int64_t offset_us; /* as in skew.h; 0 = it has not answered */
	bool is_mute;      /* it has let a question pass, as an older gateway does */
};

/* Of the mesh, as last told to the watchers. */
struct clocks {
	bool is_known;
	int64_t offset_us;
	uint64_t revision;
	struct condition changed;
	struct cell_error fault; /* a clock disagrees */
	struct clock_jump jump;
	ev_io clock_set; /* a gateway without links has no tick */
};

/* Compare now, and each time that this machine's clock is set. */
int clocks_start(struct gateway *gateway, struct cell_error *err);
/* Ask the member at the end of TRUNK for its time. */
void clocks_ask(struct trunk *trunk);
/* A parcel of CLOCKS_TOPIC came over TRUNK, a member's. */
void clocks_take(struct trunk *trunk, const uint8_t *bytes, size_t len);
/* Ask the members that are due, and compare again. */
void clocks_tick(struct gateway *gateway);
/* Compare again: links or members have changed. */
void clocks_review(struct gateway *gateway);

/* SELF is the gateway. */
extern const struct clocks_handlers gateway_clocks_handlers;
