/* The state that the routes of one program on a port share. */
#pragma once

#include "http_port.cell.h"
#include "pin.h"

struct route_port {
	struct http_port_mark mark;
	bool has_all_paths;   /* one of its prefixes is "/" */
	struct route_pin pin; /* only if it is sticky */
};
