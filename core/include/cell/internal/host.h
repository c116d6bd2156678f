/* The address of a gateway, as people type it. For commands. */
#pragma once

struct addrinfo;
struct command;

/* Who does not say a port means this one. */
#define HOST_PORT "7411"

/*
 * All that HOST[:PORT] stands for; freeaddrinfo() frees *ret_found. May block. Returns 0,
 * CELL_INVALID_ARGUMENT, or CELL_UNAVAILABLE if no name server answers.
 */
int host_find(struct command *command, const char *text, struct addrinfo **ret_found);
