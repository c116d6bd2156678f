/* The cells that keep tables start a program when entries wait in its outbox. Pure. */
#pragma once

#include <stdbool.h>
#include <string.h>

/* They ping it with this data. cellcore gives them the channel ops of every cell for that. */
#define OUTBOX_WAKE "outbox"

static inline bool is_table_keeper(const char *cell)
{
	return strcmp(cell, "celldb") == 0 || strcmp(cell, "postgres") == 0;
}
