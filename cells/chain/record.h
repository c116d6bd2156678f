/* The states and the fees of one transaction. Pure. */
#pragma once

#include "answer.h"

#include <cell/time.h>
#include <chain_admin.cell.h>

/* Only the holder of the key can tell a reference from its id. NULL without memory. */
const char *record_id(const struct chain_account *account, const char *reference,
		      struct cell_arena *arena);
struct chain_record record_new(const struct chain_account *account, const char *id,
			       cell_time now);
bool record_is_same_call(const struct chain_record *a, const struct chain_record *b);
/* RECORD as it is signed: a cancellation sends nothing to the account itself. */
struct chain_record record_payload(const struct chain_account *account,
				   const struct chain_record *record);
/* End RECORD in STATE. Health reports it unless it is a refusal that a caller hears of. */
void record_fail(struct chain_record *record, enum chain_state state, const char *reason);
/* Its run has given it up. One that is signed goes on, and gets an alert once mined. */
void record_withdraw(struct chain_record *record);
/* A caller has heard that it is signed. That ends the alert of an unclaimed record. */
void record_claim(struct chain_record *record);

/* ---- fees, in wei for each unit of gas ---- */

struct prices {
	uint64_t base_fee, tip; /* of the chain */
	uint64_t max_fee;       /* of the account */
};

/* ESTIMATE with a margin, as the contract's state may change until the call is mined. */
uint64_t record_gas(uint64_t estimate, uint64_t block_gas_limit);
/* Set the fees of RECORD's first or next version. False if `max_fee` of PRICES is too low. */
bool record_price(struct chain_record *record, struct prices prices);

/* ---- a nonce is confirmed ---- */

struct settlement {
	uint64_t nonce;
	struct sighting seen;
	struct outcome outcome;
	struct chain_record owner; /* the record that SEEN belongs to; it may be new */
	bool is_owner_new;
	const struct chain_record *holder; /* the pending record with this nonce; or NULL */

	struct chain_record changes[3]; /* the first is that of SEEN */
	size_t n_changes;
};

/* Fill in the changes of SETTLEMENT. */
void record_settle(const struct chain_account *account, struct settlement *settlement,
		   cell_time now);
/* A reorganisation has undone the confirmed RECORD. It keeps its nonce. */
void record_reopen(struct chain_record *record, cell_time now);
