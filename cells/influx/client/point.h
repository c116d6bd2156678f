/* The rules for points. Programs check them before a commit, and the cell does again. Pure.
 */
#pragma once

#include "influx.cell.h"

#define INFLUX_CELL "influx"
#define NS_PER_US   1000
/* The start of the year 2200. Nanoseconds fit 64 bits until 2262. */
#define POINT_END_US      INT64_C(7258118400000000)
#define POINT_MEMBERS_MAX 128 /* tags and fields */
#define BATCH_BYTES_MAX   ((size_t)512 << 10)
#define READ_MAX          10000 /* points or windows of one reply */
#define RETENTION_MAX_S   (INT64_C(36500) * 86400)

/* These return 0, or CELL_INVALID_ARGUMENT with the name of the tag or field. */
int cell_influx_check_name(const char *name, struct cell_error *err);
int cell_influx_check_tag(const struct influx_tag *tag, struct cell_error *err);
/* All but its time. */
int cell_influx_check_members(const struct influx_point *point, struct cell_error *err);
int cell_influx_check_point(const struct influx_point *point, struct cell_error *err);

/* For qsort(3): by time, and then by tags. Both points have the same tag names. */
int cell_influx_compare(const void *a, const void *b);

/* NULL if POINT has none of this name. */
const struct influx_tag *cell_influx_tag(const struct influx_point *point, const char *name);
const struct influx_field *cell_influx_field(const struct influx_point *point,
					     const char *name);

static inline bool field_is_number(const struct influx_field *field)
{
	return field->kind == INFLUX_KIND_FLOAT || field->kind == INFLUX_KIND_INTEGER;
}
