/*
 * How a node becomes a member: the guest links to the inviter, whose key its token names, and
 * says the token's secret; the inviter vouches for the guest's key. roster/token.h has
 * the messages.
 */
#pragma once

#include "gateway.h"

#include "gateway.cell.h"

struct join;
struct trunk;

/* The handler of Join: waits. */
int join_mesh(struct cell_call *call, struct gateway *gateway,
	      const struct gateway_join_request *in, struct gateway_joined *out);

/* Guests that were admitted are members on the disk, too: tell them. */
void joins_welcome(struct gateway *gateway);

/* ---- for dispatch.c -------------------------------------------------------- */

/* The other end of TRUNK is a member now, so TRUNK may carry sessions. */
void join_link_member(struct trunk *trunk);
/* A guest said something: it becomes a member, or is told why not. */
void join_guest(struct trunk *trunk, const uint8_t *bytes, size_t len);
/* It was let in, but its link is lost before it heard. */
void join_guest_lost(struct trunk *trunk, const struct cell_error *why);
/* The inviter's answer. */
void join_answer(struct trunk *trunk, const uint8_t *bytes, size_t len);
/* The roster may have come: that is the end. */
void join_heard(struct join *join);
/* The link is lost before that. */
void join_lost(struct join *join, const struct cell_error *why);
