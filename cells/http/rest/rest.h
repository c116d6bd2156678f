/* Routes at run time: a request becomes a call, and its reply becomes the response. */
#pragma once

#include <cell/call.h>

struct exchange;
struct match;

/* Answer EXCHANGE by the route of MATCH, which is a ROUTE_REST. Waits. */
void rest_serve(struct cell_call *call, struct exchange *exchange, const struct match *match);
