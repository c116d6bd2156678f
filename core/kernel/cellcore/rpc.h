/* The orders of the control protocol (proto/core.proto): one small handler for each. */
#pragma once

#include "process.h"

/* The bytes of items that a page of a list may hold, so that it fits in a packet. */
#define PAGE_BYTES (CELL_CONTROL_BODY_MAX - 64)
/* The bytes that ITEM adds to its page: its own, its tag and its length. */
#define PAGE_ITEM_BYTES(type, item) ((type).bound(item) + 4)

/* The answer follows later. */
enum order_outcome { ORDER_LATER = 1 };

/* The right that a caller needs for an order. */
enum order_right {
	ORDER_STRANGER,
	ORDER_WELCOME,
	ORDER_SPAWNED,
	ORDER_RESOLVER,
	ORDER_OWNER,
	ORDER_OWNER_OR_RESOLVER
};

struct order_call {
	struct daemon *daemon;
	struct process *process;
	const struct frame *frame;
	const void *in;
	void *out;
	struct cell_error *err;
};

struct order {
	const char *name; /* NULL ends a table */
	/* 0 with the answer in OUT, ORDER_LATER, or an error. -EPROTO drops the asker. */
	int (*run)(struct order_call *call);
	enum order_right right;
};

extern const struct order kernel_orders[];

/* Answer CALL once an instance of CELL is ready. Returns ORDER_LATER or -ENOMEM. */
int rpc_spawn(struct order_call *call, const char *cell, bool only_if_none);
