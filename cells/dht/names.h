/*
 * The host names of bootstrap nodes, and their addresses. Each name is looked up by a task of
 * its own, so it holds up neither the loop nor another name.
 */
#pragma once

#include "conf.h"

#include <cell/internal/condition.h>

/* Threads that may ask the resolver at once. dht.cell allows for them. */
#define NAMES_BUSY_MAX 8
/* Those of dht.conf, of `joined` and of one request; and dropped ones that are still busy. */
#define NAMES_MAX          (3 * CONF_BOOTSTRAP_MAX + NAMES_BUSY_MAX)
#define NAME_ADDRESSES_MAX 8

struct name {
	struct names *names;
	struct conf_name name;
	struct endpoint found[NAME_ADDRESSES_MAX]; /* by the last lookup that has worked */
	unsigned n_found;
	char failure[CELL_ERROR_TEXT_MAX]; /* of the last lookup; "" = none */
	bool is_wanted, is_busy;
	bool is_new; /* its first lookup has not ended */
	uint64_t asked_us, backoff_us;
};

/* Zeroed, it is ready for use. It must outlive the root call. */
struct names {
	struct name all[NAMES_MAX];
	unsigned n, n_busy;
	bool has_changed; /* the addresses of a name; its user clears this */
	struct condition answered;
};

/* From now on, look up just the names of these N lists, at most three. */
void names_set(struct names *names, const struct conf_seeds *const *lists, unsigned n);
/* Treat the names of SEEDS, which were set, as new. */
void names_renew(struct names *names, const struct conf_seeds *seeds);

/*
 * Start the lookups that are due, as tasks of CALL. A name is due each PERIOD_US; with 0,
 * after pauses that grow to 30 s. Returns when to call it again, or KAD_NEVER.
 */
uint64_t names_run(struct names *names, struct cell_call *call, uint64_t now_us,
		   uint64_t period_us);

enum { NAMES_PENDING = 1 };

/* Wait until no name of SEEDS is new. Returns 0, NAMES_PENDING after MS, or CALL's error. */
int names_wait(struct names *names, struct cell_call *call, const struct conf_seeds *seeds,
	       uint64_t ms);

/* NULL if NAME was not set. */
struct name *names_find(const struct names *names, const struct conf_name *name);
/* Whether any name is new. */
bool names_are_new(const struct names *names);
/* The Ith failure, which names its host; NULL after the last. */
const char *names_failure(const struct names *names, unsigned i);
