/* Checks of the hosts that a caller asks for, and of its requests. Pure. */
#pragma once

#include "egress.cell.h"

#include <cell/internal/host_rule.h>

struct rules {
	bool allow_all;           /* for the node's owner */
	const char *const *words; /* of `[sandbox] hosts` */
	size_t n;
};

enum access {
	ACCESS_DENIED,
	ACCESS_IF_PUBLIC, /* only a star allows it */
	ACCESS_LISTED
};

/* SERVER is a name or an address, with its scheme and port. */
enum access rules_access(const struct rules *rules, const struct host_rule *server);

/*
 * Whether a connection for SERVER may go to ADDRESS. That must be public, unless the server
 * is listed and a word has the address. A name that tcp:// lists may have a private one.
 */
bool rules_allow_address(const struct rules *rules, const struct host_rule *server,
			 const uint8_t address[16]);

/* Whether SERVER needs no proxy: it is this machine, or one of the N WORDS has its host. */
bool server_is_direct(const struct host_rule *server, const char *const *words, size_t n);

/* Check the method, the path and the headers. 0 or CELL_INVALID_ARGUMENT. */
int request_check(const struct egress_request *request, struct cell_error *err);

/* Whether a request keeps this header after a redirect to another server. */
bool header_is_harmless(const char *name);

/* Whether a redirect with STATUS turns METHOD into a GET, as in browsers. */
bool redirect_drops_body(unsigned status, const char *method);
