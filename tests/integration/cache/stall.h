/* The messages of the cell `stall`. */
#pragma once

#include <cell/cell.h>

struct [[cell::message]] ask {
	uint64_t id;
	uint64_t ms; /* that the computation takes */
	const char *name;
	bool fails;
	uint64_t bytes;
};

struct [[cell::message]] told {
	const char *run; /* differs for each computation */
	int64_t cents;
	const char *user;
	size_t n_filler;
	const uint8_t *filler;
};
