/* A terminal of its own for a command, so that the sandbox never holds the user's. */
#pragma once

#include <cell/call.h>
#include <termios.h>

/* It begins with both descriptors at -1. */
struct terminal {
	int master, slave;
	struct termios before; /* of the user's terminal */
};

/* Make one if stdin and stdout are terminals, and relay it in tasks of CALL. 0 or -errno. */
int terminal_open(struct terminal *terminal, struct cell_call *call);

/* Give it the size of the user's. */
void terminal_resize(const struct terminal *terminal);

/* Show the last output, and give the user's terminal its settings back. */
void terminal_finish(struct terminal *terminal);
