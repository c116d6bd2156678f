/* One search in one index: from the request to its rows, marks and facets. */
#pragma once

#include "index.h"

/* TABLE is the index's table as it is now. What OUT points to lives in CALL. */
int find_rows(struct index *index, struct cell_call *call, const struct search_request *in,
	      const struct table_table *table, struct search_found *out);

/* Whether LAYOUT has all filters that IN names. */
bool find_fits(const struct layout *layout, const struct search_request *in);
