/* One issuer: its endpoints and keys, fetched through the cell egress when they are needed.
 */
#pragma once

#include "keyring.h"
#include "settings.h"

#include <cell/call.h>
#include <cell/internal/list.h>

struct egress_request;

struct issuer {
	const struct oidc_settings *settings;
	struct cell_call *root;
	json_t *discovery; /* the last good document, or NULL; any wait may replace it */
	struct keyring ring;
	struct cell_error trouble;        /* of the last fetch; code 0 if that worked */
	struct cell_error client_trouble; /* the same for our client-id and client-secret */
	struct cell_error claim_trouble;  /* a token lacked a claim that gives roles */
	uint64_t claim_trouble_ms;        /* when; monotonic */
	bool is_fetching;
	struct list waiters;
};

/* Begins the first fetch, so that a wrong setting shows before a user meets it. */
void issuer_init(struct issuer *issuer, const struct oidc_settings *settings,
		 struct cell_call *root);
void issuer_deinit(struct issuer *issuer);

/* Begin a fetch if the keys are old, or the last one has failed. Never waits. */
void issuer_refresh(struct issuer *issuer);

/* See that `discovery` is there. May wait. Returns 0, or CELL_UNAVAILABLE in CALL. */
int issuer_discover(struct cell_call *call, struct issuer *issuer);

/*
 * Whether ISSUER has made TOKEN for AUDIENCE, which is in CLAIM (NULL: aud). May wait.
 * Returns 0, or in CALL: CELL_UNAUTHENTICATED, or CELL_UNAVAILABLE if we lack its key and
 * cannot ask.
 */
int issuer_verify(struct cell_call *call, struct issuer *issuer,
		  const struct jose_token *token, const char *claim, const char *audience);

/* Whether TOKEN is of ISSUER, by a key that we have. It checks no other claim. Never waits.
 */
bool issuer_has_signed(const struct issuer *issuer, const struct jose_token *token);

/* CELL_UNAVAILABLE in CALL. Anybody may ask, so the reason stays in the health. */
int issuer_unavailable(struct cell_call *call, const struct issuer *issuer);

/*
 * Send REQUEST, and wait. The caller owns *ret_body, which is NULL if the body is no JSON.
 * Returns the HTTP status, or CELL_UNAVAILABLE in CALL.
 */
int issuer_ask(struct cell_call *call, struct egress_request request, json_t **ret_body);

/* The same for a GET of URL with a user's access TOKEN. */
int issuer_get(struct cell_call *call, const char *url, const char *token, json_t **ret_body);
