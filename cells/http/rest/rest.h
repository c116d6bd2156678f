/* Routes at run time: a request becomes a call, and its reply becomes the response. */
#pragma once

#include <cell/call.h>

struct match;
struct visitor;

/* Answer VISITOR by the route of MATCH, which is a ROUTE_REST. Waits. */
void rest_serve(struct cell_call *call, struct visitor *visitor, const struct match *match);
