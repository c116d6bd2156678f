/*
 * An UPDATE of one row by its key: see by_key_read.h. It needs only one get, and its commit
 * adds to the row as it is then. So such statements never make each other run again.
 */
#pragma once

#include <cell/internal/driver/driver.h>
#include <cell/internal/table/token.h>
#include <query.cell.h>

enum { BY_KEY_OTHER = 1 };

/*
 * Answer IN, which has SYNTAX, with a patch. BY_KEY_OTHER: it must run as a query, which also
 * explains any error. Waits.
 */
int by_key_run(struct cell_call *call, struct driver *driver, enum sql_syntax syntax,
	       const struct query_request *in, struct query_item_sink *out);

/*
 * As row_increment(), but also for such a patch. CELL_ABORTED: the statement would no longer
 * give that patch.
 */
int by_key_increment(const struct driver_env *env, const struct driver_write *write,
		     struct value *values);
