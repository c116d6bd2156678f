/*
 * Spending limits. A transaction counts when it is signed, with the most that it can cost.
 * It counts for the rest of that hour, and for 24 more. Pure.
 */
#pragma once

#include "amount.h"

#include <cell/time.h>
#include <chain_admin.cell.h>

#define LIMIT_NONE "none"

/* The contract with this name or address; or NULL. */
const struct chain_contract *contract_find(const struct chain_account *account,
					   const char *word);

/* Whether DATA calls transfer, transferFrom or approve of ERC-20. */
bool tokens_read(const char *data, struct cell_uint256 *ret_amount);

/* The value of RECORD's newest version, and all its gas at its highest fee. */
struct cell_uint256 limit_cost(const struct chain_record *record);
/* TOKEN is an address, or "" for wei. */
struct cell_uint256 limit_spent(const struct chain_account *account, const char *token,
				cell_time now);

/* CELL_PERMISSION_DENIED if the owner's settings allow no such call at all. */
int limit_permit(const struct chain_account *account, const struct chain_record *record,
		 struct cell_error *err);
/* CELL_RESOURCE_EXHAUSTED if the part of RECORD that is not counted yet does not fit. */
int limit_check(const struct chain_account *account, const struct chain_record *record,
		cell_time now, struct cell_error *err);
/* Count that part as spent AT that time. Returns 0 or -ENOMEM. */
int limit_count(struct chain_account *account, struct chain_record *record, cell_time at,
		struct cell_arena *arena, struct cell_error *err);

/*
 * A clock that was ahead has stored hours after NOW_S, in seconds since 1970. Move those to
 * the present one. ACCOUNT must be decoded, so that it owns them. Returns whether it has
 * changed.
 */
bool limit_mend(struct chain_account *account, uint64_t now_s);
