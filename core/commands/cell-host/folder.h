/*
 * The private folder that holds the program's sockets. It is the program's $CELL_RUNDIR.
 */
#pragma once

#include <cell/error.h>

/* Not in $TMPDIR: the path of a socket must be short. */
#define FOLDER_TEMPLATE "/tmp/cell-host.XXXXXX"

struct socket_folder {
	char path[sizeof FOLDER_TEMPLATE]; /* "" if there is none */
	char host_socket[sizeof FOLDER_TEMPLATE "/host.sock"];
	char connect_socket[sizeof FOLDER_TEMPLATE "/connect.sock"];
	char loan_socket[sizeof FOLDER_TEMPLATE "/loans.sock"];
	/* A second run directory, whose only cell is the host. */
	char assist[sizeof FOLDER_TEMPLATE "/assist"];
	char assist_cells[sizeof FOLDER_TEMPLATE "/assist/cells"];
	char assist_socket[sizeof FOLDER_TEMPLATE "/assist/cells/host.sock"];
};

/* Create the folder, and name the sockets. Returns 0 or -errno. */
int socket_folder_open(struct socket_folder *folder, struct cell_error *err);

/* Remove the sockets and the folder. Accepts a zeroed one. */
void socket_folder_close(struct socket_folder *folder);
