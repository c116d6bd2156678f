/*
 * `NAME = tcp:PORT` under [uses]. The launcher listens at NAME's address on the private
 * loopback, and carries each connection to that cell. See cell-services(7).
 */
#pragma once

#include <cell/call.h>

struct tcp_use {
	const char *cell;
	int fd; /* it listens */
};

/* Listen for each such line, in the manifest's order. *RET_USES lives in ARENA. */
int tcp_uses_open(struct cell_arena *arena, struct tcp_use **ret_uses, size_t *ret_n,
		  struct cell_error *err);

/* Carry the connections of USE for as long as CALL, the root call, lasts. 0 or -ENOMEM. */
int tcp_use_carry(struct cell_call *call, struct tcp_use use);

/* Do both for all lines. */
int tcp_uses_carry(struct cell_call *call);
