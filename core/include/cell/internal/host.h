/* The address of a gateway, as people type it. For commands. */
#pragma once

#include <stdbool.h>

struct addrinfo;
struct command;

/* Who does not say a port means this one. */
#define HOST_PORT      "7411"
#define HOST_TEXT_SIZE 272

/* HOST[:PORT] as HOST:PORT or [ADDRESS]:PORT. False if TEXT has another shape. */
bool host_with_port(const char *text, char out[HOST_TEXT_SIZE]);

/*
 * The form in which a gateway should keep TEXT, which stands for ADDRESS now. A DNS name stays
 * one, so that the gateway can follow it. The result is ADDRESS, or lives as long as COMMAND.
 */
const char *host_lasting(struct command *command, const char *text, const char *address);

/* Warn that the running gateway has refused NAME, because it is of release 0.1.0. */
void host_note_not_kept(struct command *command, const char *name);

/*
 * All that HOST[:PORT] stands for; freeaddrinfo() frees *ret_found. May block. Returns 0,
 * CELL_INVALID_ARGUMENT, or CELL_UNAVAILABLE if no name server answers.
 */
int host_find(struct command *command, const char *text, struct addrinfo **ret_found);
