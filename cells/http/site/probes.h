/* How often load balancers ask whether we are ready, and so how long they take to notice.
 * Pure. */
#pragma once

#include <stdint.h>

#define PROBERS_MAX          16
#define PROBES_NOTICE_MAX_MS 30000

/* A zeroed one is ready for use. */
struct probes {
	struct prober {
		uint64_t address; /* its hash */
		uint64_t last_ms;
		uint64_t gap_ms; /* 0: it has asked only once */
	} items[PROBERS_MAX];
};

void probes_note(struct probes *probes, const char *address, uint64_t now_ms);

/* The time in which all that still ask get three answers, and act. 0 if nobody asks. */
uint64_t probes_notice_ms(const struct probes *probes, uint64_t now_ms);
