/* A charter with fixed keys: acme, bolt and cogs have 100 credits each. */
#pragma once

#include "bft/ledger/transaction.h"

#include <cell/cell.h>

enum { ACME, BOLT, COGS, N_MEMBERS };

static struct cell_arena memory;
static struct keys keys[N_MEMBERS];
static uint64_t credits[N_MEMBERS] = { 100, 100, 100 };
static struct bft_card cards[N_MEMBERS] = {
	{ .name = "acme", .address = "192.0.2.1:1" },
	{ .name = "bolt", .address = "[2001:db8::1]:2" },
	{ .name = "cogs", .address = "cogs.example:3" },
};
static struct bft_charter charter = {
	.name = "trade",
	.heartbeat_ms = 1000,
	.cards = cards,
	.n_cards = N_MEMBERS,
	.credits = credits,
	.n_credits = N_MEMBERS,
};

static void members_make(void)
{
	for (int i = 0; i < N_MEMBERS; i++) {
		identity_from_seed(&keys[i].member,
				   (uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)i, 1 });
		identity_from_seed(&keys[i].validator,
				   (uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)i, 2 });
		identity_from_seed(&keys[i].peer,
				   (uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)i, 3 });
		cell_assert(card_sign(&cards[i], &keys[i], &memory, NULL) == 0);
	}
}
