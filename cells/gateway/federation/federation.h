/*
 * Federation: calls between this mesh and those that its owner has accepted. The rest of the
 * gateway includes only this header. Until the mesh has a key, nothing here has a task or a
 * timer.
 */
#pragma once

#include "../gateway.h"
#include "envelope.h"

struct carried;

/* Read the file in FOLDER. Sets gateway->federation. */
int federation_start(struct gateway *gateway, const char *folder, struct cell_error *err);
/* Before the links are closed, and after the tasks have ended. Both accept NULL. */
void federation_stop(struct federation *federation);
void federation_free(struct federation *federation);

/* Members or their addresses have changed. Accepts NULL. */
void federation_roster_changed(struct federation *federation);
/* A member has rotated its key from FORMER to KEY. Accepts NULL. */
void federation_key_follow(struct federation *federation,
			   const uint8_t former[IDENTITY_KEY_SIZE],
			   const uint8_t key[IDENTITY_KEY_SIZE]);

/* The methods of proto/mesh.proto. */
extern const struct mesh_handlers federation_handlers;

/* ---- the events of links and clients: border.c ----------------------------- */

/* Whether a stranger with KEY may connect, to show a certificate. */
bool federation_admits(const struct gateway *gateway, const uint8_t key[IDENTITY_KEY_SIZE]);
/* A mesh record has come over a link to another mesh, or from a guest. */
void federation_take_record(struct trunk *trunk, const uint8_t *bytes, size_t len);
/* For a link to another mesh: every MUX_TICK_NS, and at its end. */
void federation_link_tick(struct trunk *trunk, uint64_t now_ns);
void federation_link_down(struct trunk *trunk, const struct cell_error *why);
/* For a member's link: it is up; a parcel with ENVELOPE_TOPIC has come over it. */
void federation_member_linked(struct trunk *trunk);
void federation_take_parcel(struct trunk *trunk, const uint8_t *bytes, size_t len);
/* A client of this node wants a cell of another mesh. carry_go() follows. */
void federation_carry(struct carried *carried);
