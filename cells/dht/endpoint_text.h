/* Endpoints as the system and people spell them. */
#pragma once

#include "kad/endpoint.h"

#include <cell/internal/address.h>

struct kad_endpoint endpoint_of_address(const union address *address);
/* With AS_V6, an IPv4 endpoint becomes a mapped address. */
union address endpoint_address(const struct kad_endpoint *at, bool as_v6);

/* Any address and port. 0 or CELL_INVALID_ARGUMENT. */
int endpoint_parse(struct kad_endpoint *ret_at, const char *text, struct cell_error *err);
/* The same for one that a node can have. */
int endpoint_parse_peer(struct kad_endpoint *ret_at, const char *text,
			struct cell_error *err);
/* Returns OUT. */
char *endpoint_print(char out[ADDRESS_TEXT_SIZE], const struct kad_endpoint *at);
