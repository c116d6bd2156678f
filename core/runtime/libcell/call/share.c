/* The descriptor travels as that of a payload does, but the memory stays writable. */
#include "share.h"

#include "client.h"
#include "invoke.h"
#include "payload.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <common.cell.h>

#define SEALS (F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL)

int share_create(size_t size)
{
	int fd = memfd_create("cell-shared", MFD_CLOEXEC | MFD_ALLOW_SEALING), r;

	if (fd < 0)
		return -errno;
	if (ftruncate(fd, (off_t)size) == 0 && fcntl(fd, F_ADD_SEALS, SEALS) == 0)
		return fd;
	r = -errno;
	fd_close(&fd);
	return r;
}

int share_offer(struct connection *conn, struct cell_call *call,
		const struct cell_method *method, int fd, size_t size)
{
	struct cell_payload *payload;
	struct pending pending;
	int r;

	if (conn->carrier.kind != CARRIER_RING || conn->theirs.payload_max < size)
		return call_refuse(call, CELL_UNIMPLEMENTED,
				   "the connection to %s cannot share memory",
				   conn->peer_cell);
	payload = payload_of_descriptor(fd, size);
	if (!payload)
		return call_refuse(call, -errno, "sharing memory: %s", strerror(errno));
	payload_list(call->root, payload);
	pending_init(&pending, method, payload, true);
	r = pending_start(&pending, call, conn, NULL, call_deadline(call));
	pending.payload = NULL;
	if (r < 0)
		return r;
	r = pending_wait(&pending) ?: pending.status;
	if (r < 0)
		return pending_explain(call, &pending, r);
	return pending_decode(call, &pending, &(struct common_empty){ 0 });
}

int share_accept(struct cell_call *call, size_t size,
		 void (*on_end)(void *userdata, const char *reason), void *userdata,
		 void **ret_memory)
{
	struct served *served = cell_container_of(call->root, struct served, root);
	struct connection *conn = served->conn;
	const int fd = served->n_fds == 1 ? served->fds[0] : -1;
	const int seals = fcntl(fd, F_GET_SEALS);
	struct stat info;
	void *memory;

	if (conn->on_broken)
		return call_refuse(call, CELL_ALREADY_EXISTS,
				   "this connection shares memory");
	if (conn->is_broken || seals < 0 || (seals & SEALS) != SEALS ||
	    fstat(fd, &info) < 0 || (uint64_t)info.st_size != size)
		return call_refuse(call, CELL_INVALID_ARGUMENT,
				   "the request brings no sealed memfd of %zu bytes", size);
	memory = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (memory == MAP_FAILED)
		return call_refuse(call, -errno, "mapping shared memory: %s",
				   strerror(errno));
	conn->on_broken = on_end;
	conn->userdata = userdata;
	*ret_memory = memory;
	return 0;
}
