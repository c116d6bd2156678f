/* How far this process's cell_time_now() is ahead of the machine: see cell/test_node.h. */
#pragma once

#include <stdint.h>

/* It never goes back. Any thread may call this. */
void time_set_ahead(uint64_t ahead_us);
