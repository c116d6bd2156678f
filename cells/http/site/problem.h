/* Why an order has failed, from what the CA and the ACME client have said. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define PROBLEM_REASON_SIZE 512

enum problem_kind {
	PROBLEM_OTHER,
	PROBLEM_NONCE,   /* try again at once */
	PROBLEM_ACCOUNT, /* the CA has forgotten our account */
	PROBLEM_LIMIT,
};

struct problem {
	enum problem_kind kind;
	uint64_t retry_after_ms;          /* 0: the CA names no time */
	char reason[PROBLEM_REASON_SIZE]; /* one line of ASCII; never "" */
};

/*
 * DOCUMENT is the CA's problem (RFC 8555, 6.7), and HEADERS are those of its reply. LOG has
 * the client's errors. Each may be "".
 */
struct problem problem_read(const char *document, const char *headers, const char *log,
			    uint64_t now_ms);
