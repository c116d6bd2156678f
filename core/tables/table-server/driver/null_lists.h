/* Tells a tool which lists without `has_x` are NULL. A program reads those as empty. */
#pragma once

#include <cell/internal/driver/view.h>

/* Add WRITE_FLAG_NULL_LIST to ROW, which encodes VALUES. */
int null_lists_add(const struct driver_env *env, const struct driver_view *view,
		   const struct value *values, struct cell_bytes *row);
/* The same, with WRITE_FLAG_LOST_NULL and WRITE_FLAG_PARTIAL. */
int tool_flags_add(const struct driver_env *env, const struct driver_view *view,
		   const struct value *values, struct cell_bytes *row);
/* ROW without the flags of null_lists_add(), which are at its end. */
struct cell_bytes null_lists_strip(struct cell_bytes row);
