/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

struct cell_call;
struct nucleus;

int nucleus_checks_serve(struct cell_call *call, struct nucleus *nucleus);
