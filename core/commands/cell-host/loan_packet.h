/*
 * The packets of loans.sock: see "Loans" in cell-protocol(7).
 */
#pragma once

#include "../../runtime/libcell/call/runtime.h"

#include <cell/internal/latency.h>

/* Calls in flight in one loan. */
#define LOAN_CALLS_MAX 128u
/* Further methods stay with the host. */
#define LOAN_METHODS_MAX 256u

enum loan_kind { LOAN_LEND = 1, LOAN_RECALL, LOAN_FORGET, LOAN_FIGURES, LOAN_RETURN };

struct loan_head {
	uint64_t kind, number;
};

struct loan_terms {
	struct loan_head head;
	uint64_t tail, read, last_id;
	uint64_t calls_max, request_max, reply_max;
	uint64_t n_methods;
	uint64_t methods[LOAN_METHODS_MAX]; /* the caller's record follows the last one */
};

struct loan_figures {
	uint64_t method, bytes_in, bytes_out, sum_ns;
	struct latency latency;
	uint64_t statuses[WIRE_STATUSES];
};

struct loan_call {
	uint64_t id, method, age_ns, timeout_ns;
};

/* From the program. */
struct loan_report {
	struct loan_head head;
	union {
		struct loan_figures figures;
		struct loan_call calls[LOAN_CALLS_MAX];
	};
};
