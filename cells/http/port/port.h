/* Requests for a program that listens on a port pass unchanged. See cell-services(7). */
#pragma once

#include <cell/call.h>

struct door;
struct visitor;

/* Answer the visitor's request, whose route is a ROUTE_PORT. */
void port_serve(struct cell_call *call, struct visitor *visitor, const struct door *door);
