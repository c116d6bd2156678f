/* The breakers of resilience::, which instances add to the reply of Ops.Stats. */
#pragma once

#include "core.cell.h"
#include "ops.cell.h"
#include "resilience.cell.h"

#include <cell/internal/out.h>
#include <jansson.h>

struct stats_reply {
	struct ops_stats_report report;
	struct resilience_report more;
};

/* As ops_stats_start(). cell_invoke_wait() fills a struct stats_reply. */
struct cell_future stats_reply_start(struct cell_call *call);

struct breaker_row {
	uint64_t instance;
	const char *cell;
	const struct resilience_breaker *breaker;
};

/* Those of one look at all instances. Zero it at first. */
struct breakers {
	struct cell_arena arena;
	struct breaker_row *rows;
	size_t n, n_open; /* half-open counts as open */
};

/* Forget all, and free their memory. */
void breakers_clear(struct breakers *breakers);
/* Copy those of REPLY, as far as there is memory. */
void breakers_add(struct breakers *breakers, const struct core_instance_info *instance,
		  const struct stats_reply *reply);

/* Row I as a line of 80 columns, or the titles if I is their number. */
void breakers_line(const struct breakers *breakers, size_t i, char *line, size_t size);
/* Those of INSTANCE, as a new array. */
json_t *breakers_json(const struct breakers *breakers, uint64_t instance);
