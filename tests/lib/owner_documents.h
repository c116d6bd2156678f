/* The nested structs of owner_documents.py. */
#pragma once

#include <cell/cell.h>

struct item {
	const char *sku;
	int64_t n;
	bool has_note;
	const char *note;
	size_t n_sizes;
	const double *sizes;
};

struct door {
	const char *side;
	int32_t width;
};

struct stock {
	const char *key;
	struct item value;
};

struct home {
	const char *city;
	int32_t zip;
	double area;
	bool has_floor;
	int32_t floor;
	struct door door;
	size_t n_rooms;
	const struct item *rooms;
	size_t n_stock;
	[[cell::map]] const struct stock *stock;
};
