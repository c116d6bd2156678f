/*
 * Grants: the key's holder gives each member a certificate and the list of accepted meshes.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct federation;
struct trunk;

void grants_init(struct federation *federation);

/* To every member: now, or when its link is up. A node without a key ends its grants so. */
void grants_send(struct federation *federation);

/* TRUNK, a member's, is up. */
void grant_linked(struct trunk *trunk);
/* A member has sent a parcel with ENVELOPE_TOPIC. True: the policy has changed. */
bool grant_take(struct trunk *trunk, const uint8_t *bytes, size_t len);
