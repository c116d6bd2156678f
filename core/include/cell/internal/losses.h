/* What the callers of one version of a cell would lose with the next. Pure. */
#pragma once

#include "ops.cell.h"

#include <cell/internal/strbuf.h>

struct schema_method;

/* Finds the methods that callers reach by something else than their names. */
struct losses_matcher {
	/* Whether the callers of WAS will call IS in its place. */
	bool (*is_successor)(const struct schema_method *was, const struct schema_method *is,
			     void *userdata);
	/*
	 * Whether requests for METHOD wait in a store, and so outlive their callers. Nobody
	 * calls such a method by its name, so it is no loss if it has no successor.
	 */
	bool (*is_stored)(const struct schema_method *method, void *userdata);
	/* Whether nobody calls METHOD by its name, though its requests are not stored. */
	bool (*may_go)(const struct schema_method *method, void *userdata);
	/* Whether another check counts the stored requests of METHOD that lose a field; or NULL. */
	bool (*may_lose_field)(const struct schema_method *method, void *userdata);
	void *userdata;
};

/*
 * Add a line to LOSSES for each method, field or enum value of BEFORE that AFTER lacks or
 * sends in another way. A method or field that is only gone, and that no stored request
 * needs, goes to GONE instead, which may be LOSSES. A field with another number goes to
 * MISREADS if it is stored, or if its old number has another field now. Returns 0, or an error
 * if a schema cannot be read.
 */
int losses_list(const struct ops_schema_report *before, const struct ops_schema_report *after,
		struct losses_matcher matcher, struct strbuf *losses, struct strbuf *gone,
		struct strbuf *misreads, struct cell_error *err);
