/* The order in which a node starts: log, resolver, gateway, then the boot cells. Pure. */
#pragma once

#include "kernel.h"

/* Boot cells that start at the same time. More would only make each of them late. */
#define BOOT_AT_ONCE 16

void boot_begin(struct kernel *kernel, uint64_t now_ns);
/* Start the cells that are next. Does nothing once the node is up. */
void boot_step(struct kernel *kernel, uint64_t now_ns);
