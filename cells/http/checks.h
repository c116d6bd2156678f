/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

struct cell_call;
struct door;

int http_checks_serve(struct cell_call *call, struct door *door);
