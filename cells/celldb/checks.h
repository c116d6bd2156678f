/* What this cell tells `cell health --mesh --redundancy`. */
#pragma once

struct cell_call;
struct celldb;

int celldb_checks_serve(struct cell_call *call, struct celldb *db);
