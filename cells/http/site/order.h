/*
 * What the doors of a mesh share of a host, and ordering its certificate in turn.
 *
 * Both records are secrets of the cell `secret`, which copies them to all servers and to no
 * other node. They are two, so that an attempt can never overwrite a certificate.
 * Each function waits.
 */
#pragma once

#include "plan.h"

#include <cell/call.h>

#define ORDER_NAME_SIZE 48

/* A certificate that can serve its host. */
struct issued {
	struct http_issued pem;
	int64_t not_before_s, not_after_s;
};

/* The name of the secret with the certificate ID. Returns OUT. */
const char *order_secret_name(char out[ORDER_NAME_SIZE], uint64_t id);

/* CELL_NOT_FOUND: there is none that can be used. The result lives in CALL. */
int order_read_issued(struct cell_call *call, const struct site_spec *spec,
		      struct issued *ret_issued);

/* The last attempt since the certificate ID was issued. Its number is 0 if there is none. */
int order_read_attempt(struct cell_call *call, uint64_t id, struct http_attempt *ret_attempt);

struct order {
	struct site_spec spec;
	const char *state, *node;
	bool is_shared; /* there are other servers */
	bool is_forced; /* order now, unless the CA's rate limit forbids it */
};

/*
 * Order the certificate, if it is still due once no other door orders it.
 * CELL_ALREADY_EXISTS: another door does. CELL_ABORTED: the attempt has failed, and its
 * record says why. After any other error there is no such record.
 */
int order_run(struct cell_call *call, const struct order *order);
