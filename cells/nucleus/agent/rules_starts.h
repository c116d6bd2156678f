/* Tells engines which starts may migrate a table: ops_starts.proto. */
#pragma once

#include "../nucleus.h"

extern const struct ops_table_starts_handlers starts_handlers;
