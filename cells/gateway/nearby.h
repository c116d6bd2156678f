/*
 * Other nodes on the local network: this one announces itself to them, if it is discoverable,
 * and hears their announcements (discovery/announce.h). A member that has moved is dialled at
 * its new address.
 */
#pragma once

#include "discovery/announce.h"
#include "gateway.h"

/* A node that is asked answers within this time: at a random moment of it, or as soon as it
 * may. */
#define NEARBY_ANSWER_MS ANNOUNCE_AT_MOST_MS

struct nearby;

/* Nothing happens before nearby_changed(). NULL without memory. */
struct nearby *nearby_new(struct gateway *gateway);
/* Accepts NULL. */
void nearby_free(struct nearby *nearby);

/* This node listens elsewhere, or whether it is discoverable has changed: say so. */
void nearby_changed(struct nearby *nearby);

/* Ask who is there. Answers take up to NEARBY_ANSWER_MS. 0 or CELL_UNAVAILABLE. */
int nearby_ask(struct nearby *nearby, struct cell_error *err);

/* How many announcements were ignored: forged, old, nonsense, or too many. */
uint64_t nearby_ignored(const struct nearby *nearby);
