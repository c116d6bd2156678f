/*
 * The program's stdout and stderr, copied to the cell's log.
 *
 * A cell's log is a non-blocking pipe. When it is full, print() raises in Python and println!
 * panics in Rust. So the program gets an ordinary pipe, and the host drops and counts the
 * lines that the log has no room for.
 */
#pragma once

#include <cell/error.h>
#include <ev.h>
#include <stddef.h>

struct runtime;

struct output {
	struct runtime *rt;
	ev_io io;
	size_t len; /* of the unfinished line in TEXT */
	char text[16 * 1024];
};

/* *ret_fd is the end to write to; the caller closes it. Returns 0 or -errno. */
int output_open(struct output *output, struct runtime *rt, int *ret_fd,
		struct cell_error *err);

/* Copy what is left, and stop. Accepts an output that is zeroed or closed already. */
void output_close(struct output *output);
