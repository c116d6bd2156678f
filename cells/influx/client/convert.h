/* Between a program's struct and a point. Texts are not copied. */
#pragma once

#include "influx.h"
#include "point.h"

/* N zeroed items in CALL; or NULL, with CELL_RESOURCE_EXHAUSTED in CALL. */
void *cell_influx_calloc(struct cell_call *call, size_t n, size_t size);

/* Both fill a zeroed result. They return 0, or an error in CALL that names the member. */
int cell_influx_from_struct(struct cell_call *call, const struct cell_influx_layout *layout,
			    const char *from, struct influx_point *point);
int cell_influx_to_struct(struct cell_call *call, const struct cell_influx_layout *layout,
			  const struct influx_point *point, char *to);
