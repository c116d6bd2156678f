/*
 * The private folder that holds the program's sockets. It is the program's $CELL_RUNDIR.
 */
#pragma once

#include <cell/error.h>

/* The path of a socket must be short. */
#define FOLDER_PATH_MAX 64

struct socket_folder {
	char path[FOLDER_PATH_MAX]; /* "" if there is none */
	char host_socket[FOLDER_PATH_MAX + sizeof "/host.sock"];
	char connect_socket[FOLDER_PATH_MAX + sizeof "/connect.sock"];
	char core_socket[FOLDER_PATH_MAX + sizeof "/core.sock"]; /* only for a command */
	char loan_socket[FOLDER_PATH_MAX + sizeof "/loans.sock"];
	/* A second run directory, whose only cell is the host. */
	char assist[FOLDER_PATH_MAX + sizeof "/assist"];
	char assist_cells[FOLDER_PATH_MAX + sizeof "/assist/cells"];
	char assist_socket[FOLDER_PATH_MAX + sizeof "/assist/cells/host.sock"];
};

/* Create the folder, and name the sockets. Returns 0 or -errno. */
int socket_folder_open(struct socket_folder *folder, struct cell_error *err);

/* Remove the sockets and the folder. Accepts a zeroed one. */
void socket_folder_close(struct socket_folder *folder);
