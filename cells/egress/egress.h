/* The state of the cell. */
#pragma once

#include "web.h"

#include "egress_tcp.cell.h"

#include <cell/macro.h>

struct egress {
	struct web *web;
	struct caller *callers;
};

extern const struct egress_handlers egress_handlers;
extern const struct egress_tcp_handlers egress_tcp_handlers;
extern const struct cell_macro_provider egress_provider;

void egress_deinit(struct egress *egress);
