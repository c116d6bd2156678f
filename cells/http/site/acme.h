/* One order at a CA. The program dehydrated speaks ACME; no other file knows of it. */
#pragma once

#include "plan.h"
#include "problem.h"

#include <cell/internal/http/server.h>

/* Let every door answer with CHALLENGE, which is "TOKEN.THUMBPRINT". May wait. */
typedef int acme_challenge_fn(struct cell_call *call, void *userdata, const char *challenge);

struct acme_order {
	const struct site_spec *spec;
	const char *folder; /* it exists, and only this order uses it now; has the accounts */
	acme_challenge_fn *on_challenge;
	void *userdata;

	/* The outcome: one of these two. PEM lives in the call. */
	struct http_pem pem;
	struct problem problem;
};

/* Waits, at most until CALL ends. Returns whether there is a certificate. */
bool acme_run(struct cell_call *call, struct acme_order *order);
