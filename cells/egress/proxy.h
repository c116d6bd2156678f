/* The proxy that the file egress.conf names. See cell-egress(8). */
#pragma once

#include "rules.h"

struct proxy {
	const char *url; /* NULL: there is none */
	const char *user, *password_secret;
	const char **direct; /* hosts that are reached without it */
	size_t n_direct;
};

/* Read the file, which may be missing. *RET lives in CALL. 0 or CELL_FAILED_PRECONDITION. */
int proxy_read(struct cell_call *call, struct proxy *ret);

/* Ask the cell secret. Waits. *RET_PASSWORD lives in CALL, and is NULL without a user. */
int proxy_password(struct cell_call *call, const struct proxy *proxy,
		   const char **ret_password);
