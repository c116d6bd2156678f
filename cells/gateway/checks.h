/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

struct cell_call;
struct gateway;

int gateway_checks_serve(struct cell_call *call, struct gateway *gateway);
