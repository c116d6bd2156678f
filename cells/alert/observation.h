/* The faults of one round, from the JSON of `cell health`. Pure. */
#pragma once

#include "alert.cell.h"

#include <cell/arena.h>
#include <jansson.h>

/* A mesh has at most so many faults at once. The last one stands for all further ones. */
#define FAULTS_MAX 100

struct observation {
	const struct alert_fault *faults;
	size_t n_faults;
	const char **silent; /* the nodes whose faults are not all known */
	size_t n_silent;
	bool is_server_down, is_saving;
	bool is_partial; /* any fault may be missing */
};

struct health_reports {
	const json_t *mesh;       /* of `cell health --mesh` */
	const json_t *redundancy; /* with --redundancy */
	const char *const *servers;
	size_t n_servers;
	const char *const *unheard; /* of those; see cell/internal/unheard.h */
	size_t n_unheard;
	bool is_saving; /* a backup runs */
};

/* *RET points into REPORTS and ARENA. Returns 0 or -ENOMEM. */
int observation_make(struct observation *ret, const struct health_reports *reports,
		     struct cell_arena *arena);

/* Add FAULT, unless one has its name. Its texts become single lines. Returns 0 or -ENOMEM. */
int observation_add(struct observation *seen, struct alert_fault fault,
		    struct cell_arena *arena);

/* Whether FAULT may go on, though SEEN lacks it. */
bool observation_hides(const struct observation *seen, const struct alert_fault *fault);

/* The one with NAME, or NULL. */
const struct alert_fault *faults_find(const struct alert_fault *faults, size_t n,
				      const char *name);

/* The string at KEY of OBJECT, or "". */
static inline const char *json_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key)) ?: "";
}

/* A copy of TEXT as a short line of UTF-8, without control characters. NULL without memory.
 */
const char *line_make(const char *text, struct cell_arena *arena);
