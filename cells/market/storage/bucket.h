/* The bucket market/rented of the cell blob, which has the rented objects. */
#pragma once

#include <cell/cell.h>

int bucket_declare(struct cell_call *call);
int bucket_put(struct cell_call *call, const char *name, struct cell_bytes bytes);
/* The bytes live in CALL. CELL_NOT_FOUND, or CELL_DATA_LOSS. */
int bucket_get(struct cell_call *call, const char *name, struct cell_bytes *ret_bytes);
/* A missing object is no error. */
int bucket_delete(struct cell_call *call, const char *name);
