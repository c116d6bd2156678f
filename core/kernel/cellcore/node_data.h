/*
 * Some shipped cells keep the data of their own node: `node-data` in cell-facts(5). Another
 * node's instance would answer with other data. So calls by name stay here once the cell has
 * data here. A node without such data may borrow another's instance, and then keeps to that
 * one. Pure.
 */
#pragma once

#include "kernel.h"

/* The facts of REQUEST's cell if it is such a one, else NULL. */
const struct facts *node_data_of(const struct kernel *kernel,
				 const struct kernel_request *request);

/* Whether it is such a one, and has data on this node. */
bool node_data_is_here(const struct kernel *kernel, const struct kernel_request *request);

/* The gateway ASKER has carried an answer on the connection ID. */
void node_data_answered(struct kernel *kernel, const struct kernel_asker *asker, uint64_t id);
