/* Time series. See influx-macros(7). */
#pragma once

#include <cell/call.h>
#include <cell/time.h>

#ifdef __cplusplus
extern "C" {
#endif

/* One field in one window. */
struct cell_influx_summary {
	uint64_t count;
	double mean, min, max;
};

/* --- what generated code calls --- */

enum cell_influx_type {
	CELL_INFLUX_TAG,
	CELL_INFLUX_TIME,
	CELL_INFLUX_BOOL,
	CELL_INFLUX_INT32,
	CELL_INFLUX_UINT32,
	CELL_INFLUX_INT64,
	CELL_INFLUX_UINT64,
	CELL_INFLUX_FLOAT,
	CELL_INFLUX_DOUBLE,
	CELL_INFLUX_TEXT
};

struct cell_influx_member {
	const char *name;
	enum cell_influx_type type;
	size_t offset;
};

struct cell_influx_layout {
	const char *name;
	uint64_t retention_s;
	size_t size; /* of the struct */
	const struct cell_influx_member *members;
	size_t n_members;
};

/* Each struct NAME_range has this layout. */
struct cell_influx_range {
	cell_time from, to;
	uint32_t limit;
	bool newest_first;
	/* A `const char *` for each tag follows. */
};

/* These wait. Results live in CALL. RANGE may be NULL. */
int cell_influx_write(struct cell_call *call, const struct cell_influx_layout *layout,
		      const void *structs, size_t n);
int cell_influx_flush(struct cell_call *call);
int cell_influx_read(struct cell_call *call, const struct cell_influx_layout *layout,
		     const void *range, size_t *ret_n, void *ret_structs);
/* A window is a cell_time, and a summary for each number. */
int cell_influx_windows(struct cell_call *call, const struct cell_influx_layout *layout,
			const void *range, cell_time every, size_t *ret_n, void *ret_windows);

#ifdef __cplusplus
}
#endif
