/* Static files. */
#pragma once

#include "answer.h"
#include "copies.h"

struct door;
struct exchange;

/* Answer a request whose route is ROUTE_FILES. */
void files_serve(struct cell_call *call, struct exchange *exchange, const struct match *match,
		 struct door *door);

/* Answer with one of certbot's files in STATE/webroot. False if it has none for this request.
 */
bool files_serve_challenge(struct cell_call *call, struct exchange *exchange,
			   const char *state);

/* Choose the answer by the request's conditions and range, and add its headers. ETAG must last. */
struct answer files_answer(struct cell_call *call, struct exchange *exchange,
			   const char *etag, int64_t modified_s, uint64_t size);
