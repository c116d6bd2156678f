/*
 * The code of cache:: attributes calls these. That code declares all of this again, so that a
 * source needs no header. Locks keep it, so nothing here may change.
 */
#pragma once

#include <cell/call.h>
#include <cell/row.h>

/* How a parameter stands in the list ARGUMENTS. */
enum cell_cache_kind {
	CELL_CACHE_STATE,   /* the pointer itself; no part of the key */
	CELL_CACHE_NUMBER,  /* a pointer to `size` bytes */
	CELL_CACHE_TEXT,    /* the text, or NULL */
	CELL_CACHE_MESSAGE, /* a pointer to a `type` */
};

struct cell_cache_parameter {
	unsigned kind;
	size_t size;
	const struct cell_message_type *type;
};

/* A function with cache::memoize. It is static: its address is part of each key. */
struct cell_cache_function {
	const char *name;
	int (*run)(struct cell_call *call, const void *const *arguments);
	size_t n_inputs;
	uint64_t ttl_ms, stale_ms;
	bool is_shared;                           /* by all users */
	struct cell_cache_parameter parameters[]; /* the inputs, and then the result */
};

/* Whether this process has a fresh result. It is then in the last of ARGUMENTS. */
bool cell_cache_hit(struct cell_call *call, const void *function,
		    const void *const *arguments);

/*
 * Get the result from elsewhere, or run FUNCTION. FORMAT makes the names of `until`, with
 * commas between them; NULL if there are none. IS_EARLY: a stale result does not do. Returns
 * 0, what FUNCTION returns, or why CALL's wait has ended.
 */
int cell_cache_miss(struct cell_call *call, const void *function,
		    const void *const *arguments, bool is_early, const char *format, ...)
	__attribute__((format(printf, 5, 6)));

/*
 * Drop the results that depend on the tag that FORMAT makes; in a transaction, when that has
 * ended. May wait. Returns ERR, and keeps CALL's error.
 */
int cell_cache_invalidate(struct cell_call *call, int err, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* A table with cache::table. */
struct cell_cache_table {
	struct cell_table_getter getter;
	uint64_t ttl_ms;
};

/* The `get` of that getter. */
int cell_cache_get(struct cell_call *call, const void *record, const void *row, void *ret_row,
		   uint64_t *ret_version);
/* Its `skip`. A memoized function that makes such a get would miss a change of the row. */
void cell_cache_skip(struct cell_call *call);

/*
 * A get of TABLE that lends its result to CALL. Only the key of ROW is read, and all of it may
 * be overwritten. Returns as cell_table_get().
 */
int cell_cache_borrow(struct cell_call *call, const struct cell_table *table, void *row,
		      const void **ret_row);

/*
 * Around a handler with cache::cdn. FORMAT makes the names of `until`. The first may wait,
 * and may point *CALL to another. The second sets the headers of the reply, and returns ERR.
 */
int cell_cache_cdn_begin(struct cell_call **call, void **state, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
int cell_cache_cdn_end(struct cell_call *call, void **state, int err, uint64_t ttl_s);
/* From the start of the program to its stop, purge the changes of that FORMAT. Both wait. */
int cell_cache_cdn_start(struct cell_call *call, const char *format);
int cell_cache_cdn_stop(struct cell_call *call, void *self);

#define CELL_CACHE_INPUTS_MAX 64

/* One cache::preload. */
struct cell_cache_preload {
	const char *topic, *name;
	/* The cached table; or with `run`, only the size and the columns of its INPUTS. */
	const struct cell_table *inputs;
	int (*run)(struct cell_call *call, void *self, const void *inputs);
};

/* Follow the topic of RECORD, as long as CALL's loop runs. SELF is for its `run`. Waits. */
int cell_cache_preload_start(struct cell_call *call, const void *record, void *self);

/* What proto/stream.proto calls the KIND of an input. */
static inline const char *cell_cache_input_kind(enum cell_column_kind kind)
{
	static const char *const names[CELL_COLUMN_MESSAGE + 1] = {
		[CELL_COLUMN_BOOL] = "bool",     [CELL_COLUMN_INT32] = "int32",
		[CELL_COLUMN_UINT32] = "uint32", [CELL_COLUMN_INT64] = "int64",
		[CELL_COLUMN_UINT64] = "uint64", [CELL_COLUMN_TEXT] = "string",
		[CELL_COLUMN_CHARS] = "string",  [CELL_COLUMN_BYTES] = "bytes",
		[CELL_COLUMN_BLOCK] = "bytes",
	};

	return names[kind];
}
