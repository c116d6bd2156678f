/* Checks of the hosts that a caller asks for, and of its requests. Pure. */
#pragma once

#include "egress.cell.h"

#include <cell/internal/host_rule.h>

struct rules {
	bool allow_all;           /* for the node's owner */
	const char *const *words; /* of `[sandbox] hosts` */
	size_t n;
};

/* Whether a word names SERVER, which is a name or an address, with its scheme and port. */
bool rules_allow_server(const struct rules *rules, const struct host_rule *server);

/* Whether a connection may go to ADDRESS and PORT: it is public, or a word has it. */
bool rules_allow_address(const struct rules *rules, const uint8_t address[16], uint16_t port);

/* Check the method, the path and the headers. 0 or CELL_INVALID_ARGUMENT. */
int request_check(const struct egress_request *request, struct cell_error *err);

/* Whether a request keeps this header after a redirect to another server. */
bool header_is_harmless(const char *name);

/* Whether a redirect with STATUS turns METHOD into a GET, as in browsers. */
bool redirect_drops_body(unsigned status, const char *method);
