/*
 * Where a node can be reached: "10.0.0.5:7411", "[::1]:7411", "[fe80::1%eth0]:7411".
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/endpoint.h>
#include <netinet/in.h>
#include <stdbool.h>

/* Text of the longest address, and the NUL. */
#define ADDRESS_TEXT_SIZE 80

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* 0, CELL_INVALID_ARGUMENT, or -EADDRNOTAVAIL: its interface is not there. Names are not
 * looked up. */
int address_parse(union address *ret_address, const char *text, struct cell_error *err);
/* An IPv4 address in an IPv6 one's clothes is printed as what it is. */
void address_print(char out[ADDRESS_TEXT_SIZE], const union address *address);

/*
 * In a list of a node's addresses, "via:203.0.113.5:7411" names a rendezvous that reaches the
 * node (cell-nat(7)). Returns the address within such a TEXT, or NULL for any other.
 */
#define ADDRESS_VIA "via:"
const char *address_via(const char *text);

socklen_t address_size(const union address *address);
unsigned address_port(const union address *address);
void address_set_port(union address *address, unsigned port);
/* Map or unmap an IPv4 address for a socket of FAMILY. False if it has no such form. */
bool address_convert(union address *address, int family);
/* Whether both are one IP address, mapped or not. Ports do not count. */
bool address_is_same_ip(const union address *a, const union address *b);
bool address_is_equal(const union address *a, const union address *b);
/* Whether both have one family, and are both loopback or both not. */
bool address_is_same_kind(const union address *a, const union address *b);
/*
 * Let the socket FD, which is to connect to TO, leave from FROM, unless that is of another
 * kind (all zeros, another family, of this machine alone). 0, or -1 with errno.
 */
int address_leave(int fd, const union address *from, const union address *to);
/* Does it never leave this machine? */
bool address_is_loopback(const union address *address);
/* Is it all zeros: every address of this machine? */
bool address_is_any(const union address *address);

/* ---- the same as endpoints, which have no interface ---- */

struct endpoint endpoint_of_address(const union address *address);
/* With AS_V6, an IPv4 endpoint becomes a mapped address. */
union address endpoint_address(const struct endpoint *at, bool as_v6);

/* Any address and port. 0 or CELL_INVALID_ARGUMENT. */
int endpoint_parse(struct endpoint *ret_at, const char *text, struct cell_error *err);
/* The same for one that another node can have: see endpoint_is_usable(). */
int endpoint_parse_peer(struct endpoint *ret_at, const char *text, struct cell_error *err);
/* Returns OUT. */
char *endpoint_print(char out[ADDRESS_TEXT_SIZE], const struct endpoint *at);
