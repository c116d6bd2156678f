/* The metrics of the nodes of the mesh. */
#pragma once

extern const struct ops_metrics_handlers metrics_handlers;
