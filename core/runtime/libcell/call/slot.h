/* The states that libraries keep in a call or a runtime: see cell/extend.h. */
#pragma once

#include <cell/extend.h>

struct slot {
	struct slot *next; /* an older one */
	const struct cell_slot *kind;
	max_align_t state[];
};

/* End and free them, the newest first. */
void slots_end(struct slot **slots);
