/* The topic of the stories. ORDERS has further arguments of stream::topic. */
#pragma once

#include <cell/cell.h>

enum mood { CALM, FAILS, CRASHES, HANGS, SLOW };

struct [[cell::message]] item {
	const char *name;
	uint32_t count;
};

struct [[cell::message, stream::topic("orders", key = customer ORDERS)]] placed {
	uint64_t id, customer;
	enum mood mood;
	size_t n_items;
	const struct item *items;
	cell_time at;
};
