/* The cell's own metrics. `self` is the struct trainer. */
#pragma once

#include <ops_metrics.cell.h>

extern const struct ops_metrics_handlers metrics_handlers;
