/* `cell init --server`: the first server of a mesh. See cell-servers(7). */
#pragma once

#include <cell/internal/address.h>
#include <cell/internal/command.h>
#include <cell/internal/command_setup.h>

/* The first address of this machine that HOST[:PORT] stands for, in numbers. May block. */
int server_address(struct command *command, const char *text,
		   char ret_address[ADDRESS_TEXT_SIZE]);

/*
 * A node that runs becomes a server now. Any other does when it starts. TEXT is what the owner
 * has typed for ADDRESS.
 */
int server_make(struct command *command, const struct setup *setup, const char *text,
		const char *address, bool *ret_is_running);
