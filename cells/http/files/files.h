/* Static files. */
#pragma once

#include "copies.h"

struct exchange;

/* Answer a request whose route is ROUTE_FILES. */
void files_serve(struct cell_call *call, struct exchange *exchange, const struct match *match,
		 struct copies *copies);

/* Answer with one of certbot's files in STATE/webroot. False if it has none for this request.
 */
bool files_serve_challenge(struct cell_call *call, struct exchange *exchange,
			   const char *state);
