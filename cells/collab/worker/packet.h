/* Messages on the socket of a worker. CALL waits for FD; it is NULL if FD blocks. */
#pragma once

#include <cell/call.h>

/* Both return 0, CELL_ABORTED if the peer has ended, or another error. */
int packet_send(struct cell_call *call, int fd, struct cell_arena *arena,
		const struct cell_message_type *type, const void *message);
int packet_receive(struct cell_call *call, int fd, struct cell_arena *arena,
		   const struct cell_message_type *type, void *ret_message);
