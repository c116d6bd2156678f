#include <cell/internal/lend.h>

#include "payload.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/payload.h>
#include <common.cell.h>
#include <string.h>

int file_lend(struct cell_call *call, int fd)
{
	struct served *served = cell_container_of(call->root, struct served, root);

	if (served->conn->carrier.kind != CARRIER_RING || !served->conn->theirs.payload_max)
		return call_refuse(call, CELL_UNIMPLEMENTED,
				   "this connection cannot carry a file");
	served->reply_payload = payload_of_descriptor(fd, 0);
	if (!served->reply_payload)
		return call_refuse(call, -errno, "lending a file: %s", strerror(errno));
	payload_list(call->root, served->reply_payload);
	return 0;
}

int file_borrow(struct cell_call *call, struct cell_ref *ref,
		const struct cell_method *method, const void *in, int *ret_fd)
{
	struct list *payloads = &call->root->payloads, *newest = payloads->prev;
	int r;

	cell_assert(method->flags & METHOD_BORROWS_FILE);
	r = cell_invoke(call, ref, method, in, &(struct common_empty){ 0 });
	if (r < 0)
		return r;
	if (payloads->prev == newest)
		return call_refuse(call, CELL_INTERNAL, "%s gave no file", method->full_name);
	*ret_fd = payload_unlist_descriptor(payloads->prev);
	return 0;
}
