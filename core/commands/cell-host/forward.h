/*
 * Passes calls to the program, and its answers back. It never changes a message.
 */
#pragma once

#include <cell/message.h>

struct cell_peer;
struct host;

/* The handler of all the program's methods. SELF is the host. */
cell_invoke_fn forward_call;
/* The same for a method of validation.h. Its calls never use a lent ring. */
cell_invoke_fn forward_checked;

/*
 * What a handler returns after its call to the program gave STATUS. If the program is lost,
 * this waits for the host's end. Callers repeat a call only if it had no answer.
 */
int forward_result(struct host *host, struct cell_call *call, int status);

/* The caller's record: instance, uid, flags, a length and two names. */
#define CALLER_MAX (8 + 4 + 1 + 1 + 2 * 64)

/* Write that record for PEER, and return its length. */
size_t caller_encode(const struct cell_peer *peer, uint8_t out[static CALLER_MAX]);
