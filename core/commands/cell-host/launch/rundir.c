#include "rundir.h"

#include "../../../runtime/libcell/call/callstate.h"
#include "../../../runtime/libcell/call/inherited.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

#define BACKLOG         64
#define ACCEPT_AGAIN_MS 100
#define FLUSH_MS        2000

/* Each accepted socket becomes a control connection, as that of a further thread would. */
static void clients_accept(struct cell_call *call, void *userdata)
{
	const struct command_rundir *rundir = userdata;

	cell_idle_begin(call);
	while (cell_wait_readable(call, rundir->listener) == 0) {
		cell_cleanup(fd_close) int fd = -1;
		const int r = sock_accept(&fd, rundir->listener, NULL);

		if (r == 0)
			(void)inherited_hand_over(rundir->control, fd, cell_error_slot(call));
		else if (r < 0)
			(void)cell_sleep_ms(call, ACCEPT_AGAIN_MS);
	}
	cell_idle_end(call);
}

int command_rundir_open(struct command_rundir *rundir, struct cell_call *call, int control)
{
	const struct socket_folder *folder = &rundir->folder;
	struct cell_error *err = cell_error_slot(call);
	int r = socket_folder_open(&rundir->folder, err);

	rundir->control = control;
	if (r == 0)
		r = sock_listen(&rundir->listener, folder->core_socket, SOCK_SEQPACKET, 0600,
				BACKLOG, err);
	if (r == 0)
		r = users_init(&rundir->users, err);
	if (r == 0)
		r = relays_open(&rundir->relays, call->root->rt, &rundir->users,
				folder->connect_socket, err);
	if (r < 0)
		return r;
	if (setenv("CELL_RUNDIR", folder->path, 1) < 0)
		return no_memory(err, "the environment");
	return cell_spawn_task(call, clients_accept, rundir);
}

void command_rundir_close(struct command_rundir *rundir, struct cell_call *call)
{
	if (rundir->relays.rt)
		relays_flush(&rundir->relays, cell_within_ms(call, FLUSH_MS));
	relays_close(&rundir->relays);
	socket_folder_close(&rundir->folder);
}
