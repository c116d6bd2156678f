#include <cell/cell.h>
int f(struct cell_call *);
[[telemetry::span("a"), telemetry::counter("a"), telemetry::counter("a", labels = ["x:{1, 2}"]), telemetry::counter("cells", help = "{id}")]] int f(struct cell_call *) { return 0; }
