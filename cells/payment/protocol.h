/* Stripe's objects. Pure. */
#pragma once

#include "record.h"

#include <cell/bytes.h>
#include <jansson.h>

/* Later versions have no `payment_method_types`. */
#define STRIPE_VERSION "2026-08-26.dahlia"
/* The metadata that has the idempotency key of an intent or a refund. */
#define STRIPE_MARK "cell_key"

/* The caller's, or NULL if BYTES are no JSON. */
json_t *protocol_parse(struct cell_bytes bytes);
/* A member of OBJECT, which may be NULL. "" or 0 if it is missing or has another type. */
const char *protocol_text(const json_t *object, const char *key);
int64_t protocol_number(const json_t *object, const char *key);
/* The same, as a copy in ARENA. "" also if it is too long, or without memory. */
const char *protocol_copy(const json_t *object, const char *key, struct cell_arena *arena);
/* The bank's code of ERROR, or else Stripe's, as such a copy. */
const char *protocol_error_code(const json_t *error, struct cell_arena *arena);

/* The form that creates RECORD's intent, and does not confirm it. NULL without memory. */
const char *protocol_intent_form(const struct payment_record *record,
				 struct cell_arena *arena);
/* Returns 0, or CELL_UNAVAILABLE if OBJECT is no intent that this version understands. */
int protocol_read_intent(const json_t *object, struct cell_arena *arena,
			 struct intent *ret_intent, struct cell_error *err);

/* A payment of ACCOUNT for the intent OBJECT, without id and order. Returns 0 or -ENOMEM. */
int protocol_read_lost(const json_t *object, const char *account, struct cell_arena *arena,
		       struct payment_record *ret_record, struct cell_error *err);

/* Add OBJECT to SUMS, and update the refund of RECORD that it is. False if none is. */
bool protocol_read_refund(const json_t *object, struct payment_record *record,
			  struct refund_sums *sums);
/* Returns whether the dispute is open. */
bool protocol_read_dispute(const json_t *object, struct dispute_sums *sums);
