/* Stripe's webhooks. Pure. Functions with an error return 0 or CELL_INVALID_ARGUMENT. */
#pragma once

#include "protocol.h"

/* HEADER is Stripe-Signature. It must sign BODY with SECRET, within five minutes of NOW. */
int webhook_verify(const char *header, struct cell_bytes body, const char *secret,
		   cell_time now, struct cell_error *err);

/* *RET_EVENT lives in ARENA, and lacks account and reference. An unknown type is NULL. */
int webhook_read(struct cell_bytes body, struct cell_arena *arena,
		 struct payment_event *ret_event, struct cell_error *err);
/* The same for an item of Stripe's list of events. */
int webhook_read_event(const json_t *event, struct cell_arena *arena,
		       struct payment_event *ret_event, struct cell_error *err);

/* The Ith of Stripe's types of events that may change a payment, or NULL after the last. */
const char *webhook_type(size_t i);
