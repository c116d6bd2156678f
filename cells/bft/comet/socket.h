/* The socket on which CometBFT calls its application. */
#pragma once

#include "../state.h"

int abci_listen(struct bft *bft, struct cell_call *call);

/* Send all LEN BYTES on a socket that does not block. Only CALL waits. */
int socket_send(struct cell_call *call, int fd, const void *bytes, size_t len);
/* Wait for up to SIZE bytes. Returns their number, 0 at the end, or an error. */
ssize_t socket_receive(struct cell_call *call, int fd, void *bytes, size_t size);
