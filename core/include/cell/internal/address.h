/*
 * Where a node can be reached: "10.0.0.5:7411", "[::1]:7411", "[fe80::1%eth0]:7411".
 */
#pragma once

#include <cell/error.h>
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

socklen_t address_size(const union address *address);
void address_set_port(union address *address, unsigned port);
/*
 * Let the socket FD, which is to connect to TO, leave from FROM, unless that is of another
 * kind (all zeros, another family, of this machine alone). 0, or -1 with errno.
 */
int address_leave(int fd, const union address *from, const union address *to);
/* Does it never leave this machine? */
bool address_is_loopback(const union address *address);
/* Is it all zeros: every address of this machine? */
bool address_is_any(const union address *address);
