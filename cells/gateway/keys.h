/* Keys of nodes that end: those of lost servers, and those that are rotated. */
#pragma once

#include "gateway.h"
#include "gateway_keys.cell.h"

/* Read the proof of this node's last rotation from FOLDER. Before the roster is read. */
void keys_load_proof(struct gateway *gateway, const char *folder);
/* After the roster is read: take the place of the former key, if it still has one. */
void keys_take_over(struct gateway *gateway);

/* The other end of LINK has KEY. If that is a member's new key, follow. */
void keys_follow(struct gateway *gateway, const struct link *link,
		 const uint8_t key[IDENTITY_KEY_SIZE]);

/* If the other end of TRUNK was given up, tell it so. */
void keys_tell_lost(struct trunk *trunk);

extern const struct gateway_keys_handlers keys_handlers;
