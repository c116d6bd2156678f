/* The file of a store, for a backup that lets the cell go on. */
#pragma once

#include "topics_backup.cell.h"

#include <cell/store.h>

/* Send MAP as of a moment before the first item. Keep it open meanwhile. Waits. */
int backup_store_send(struct cell_store *map, struct cell_call *call,
		      struct topics_backup_bytes_sink *out);
