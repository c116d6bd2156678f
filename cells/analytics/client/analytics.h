/* Programs use the attribute of analytics-macros(7). */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls --- */

enum cell_analytics_kind {
	CELL_ANALYTICS_ABSENT,
	CELL_ANALYTICS_FLAG,
	CELL_ANALYTICS_SIGNED,
	CELL_ANALYTICS_UNSIGNED,
	CELL_ANALYTICS_NUMBER,
	CELL_ANALYTICS_TEXT
};

struct cell_analytics_value {
	const char *name;
	enum cell_analytics_kind kind;
	union {
		bool as_flag;
		int64_t as_signed;
		uint64_t as_unsigned;
		double as_number;
		const char *as_text;
	};
	size_t size; /* of a text that is an array; else 0 */
};

/*
 * Make the event NAME with N VALUES. In a transaction it commits with the rows, and an error
 * is the outbox's. Otherwise this waits until it is stored, logs a loss, and returns 0.
 */
int cell_analytics_track(struct cell_call *call, const char *name,
			 const struct cell_analytics_value *values, size_t n);

#ifdef __cplusplus
}
#endif
