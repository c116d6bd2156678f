/* The table of Sample(int24 tick, bool is_open, string[] notes). */
#pragma once

#include "chain/client/abi.h"

struct sample {
	int32_t tick;
	bool is_open;
	struct abi_list notes;
};

#define MEMBER(name) sizeof(((struct sample *)0)->name), offsetof(struct sample, name), false

static const struct cell_abi_type sample_types[] = {
	{ CELL_ABI_TUPLE, "", 3, 5, 0, sizeof(struct sample), 0, false },
	{ CELL_ABI_INT, "tick", 3, 1, 1, MEMBER(tick) },
	{ CELL_ABI_BOOL, "is_open", 1, 1, 1, MEMBER(is_open) },
	{ CELL_ABI_LIST, "notes", 0, 2, 0, MEMBER(notes) },
	{ CELL_ABI_STRING, "", 0, 1, 0, sizeof(char *), 0, false },
};
static const struct cell_abi_entry sample_entry = { .name = "Sample",
						    .selector = "abcd",
						    .inputs = sample_types };
static const struct cell_abi_entry *const sample_errors[] = { &sample_entry, NULL };
