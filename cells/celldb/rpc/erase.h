/* The service Eraser of proto/ops_erase.proto. */
#pragma once

struct cell_call;
struct celldb;

int celldb_erase_serve(struct cell_call *call, struct celldb *celldb);
