/* Making a connection: the ring, the doorbells, the lifeline, and who gets which end. */
#pragma once

#include "daemon.h"

/*
 * Give the server of a granted REQUEST its ends, then give the asker its own or an error. Our
 * copies are closed, so that each side sees when the other one closes. An accepted socket
 * goes to the server as it is, and an error is left in REQUEST. False if the server has
 * ended: then REQUEST was submitted again.
 */
bool connect_grant(struct daemon *daemon, struct kernel_request *request);

/* A request to connect the accepted FD of UID to CELL. NULL without memory: closes FD. */
struct kernel_request *stream_request(struct daemon *daemon, const char *cell, int fd,
				      uint32_t uid);
/* Such a request has its outcome. It is freed, or submitted again. */
void stream_outcome(struct daemon *daemon, struct kernel_request *request);
/* Tell the client at FD why it is refused: hello, then goaway with a text. */
void stream_refuse(int fd, const struct cell_error *err);
