/* A process on a test's node: see cell/test_node.h and proto/test_node.proto. */
#pragma once

#include "callstate.h"

#include <cell/time.h>
#include <test_node.cell.h>

/* Of cell_on_advance(). */
typedef int settle_fn(struct cell_call *, void *, cell_time *);

enum { TEST_NODE_MOVE_CLOCK, TEST_NODE_SETTLE };

/* Settle as instances serve it, on the channel ops. */
struct cell_method test_node_settle_method(void);

/* After the welcome of a development node on CONN: ask whether it is a test's. */
int test_node_join(struct runtime *rt, struct cell_call *call, struct connection *conn,
		   uint64_t deadline_ns);
