/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

struct cell_call;
struct secrets;

int secret_checks_serve(struct cell_call *call, struct secrets *secrets);
