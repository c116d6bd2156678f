/*
 * The three other jobs of cell-host: see cell-host(8). Each returns a status as of waitpid(),
 * and has printed its errors.
 */
#pragma once

#include <cell/error.h>
#include <signal.h>
#include <stddef.h>

/* launch.c: process 1 of an instance. It starts ARGV with its secrets, and is its proxy. */
int launch_instance(char *const *argv);

/* command.c: process 1 of a command's sandbox. Its other end is exec_run(). */
int launch_command(char *const *argv);

/* exec.c: for the node's owner, outside. Run ARGV in the sandbox of the manifest at PATH. */
int exec_run(const char *path, char *const *argv);

/*
 * A command is no instance. Its $CELL_CONTROL_FD leads to exec_run(), with these packets:
 *  1. to the sandbox: VARIABLE=VALUE for each secret, and then LAUNCH_END. That carries a
 *     control socket, if the manifest has [uses] and cellcore knows AdmitCommand;
 *  2. from it: each socket of uses.h if it got no control socket, then each of the proxy, and
 *     then LAUNCH_END without one;
 *  3. to it, at any time: one byte, which is a signal for the command.
 */
#define LAUNCH_END       "."
#define CONTROL_VARIABLE "CELL_CONTROL_FD"
/* A variable's name, and the longest secret. */
#define LAUNCH_PACKET_MAX (256 + 65536)

/* ---- inherit.c ---- */

/* Take the list in VARIABLE out of the environment. *RET_WORDS lives in ARENA. */
struct cell_arena;
int launch_list_take(const char *variable, struct cell_arena *arena, const char ***ret_words,
		     size_t *ret_n, struct cell_error *err);

/* The same for the proxy's sockets, which no child inherits from now on. */
int launch_sockets_take(struct cell_arena *arena, int **ret_fds, size_t *ret_n,
			struct cell_error *err);

/* Join the node by a socket of our own, and leave CONTROL as it is. */
struct cell_call;
int launch_node_join(struct cell_call *call, int control);

/* Block SIGCHLD and the signals that are passed on. Returns a signalfd for them, or -errno.
 */
int launch_signals_open(struct cell_error *err);

/* The next signal of that descriptor, or 0. */
int launch_signal_read(int fd);
