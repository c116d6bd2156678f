#include <cell/internal/error_mark.h>

#include <errno.h>

static bool blames_client(int status)
{
	switch (cell_status_from_wire(cell_status_to_wire(status))) {
	case CELL_INVALID_ARGUMENT:
	case CELL_NOT_FOUND:
	case CELL_ALREADY_EXISTS:
	case CELL_PERMISSION_DENIED:
	case CELL_RESOURCE_EXHAUSTED:
	case CELL_FAILED_PRECONDITION:
	case CELL_ABORTED:
	case CELL_OUT_OF_RANGE:
	case CELL_UNAUTHENTICATED: return true;
	default: return false;
	}
}

/* These need no mark until they leave the process, and become a status. */
static bool is_machine_fault(int status)
{
	return status == -ENOMEM || status == -ENOSPC || status == -EDQUOT ||
	       status == -EMFILE || status == -ENFILE || status == -ENOBUFS ||
	       status == -EROFS;
}

int error_blame_server(struct cell_call *call, int status)
{
	if (status < 0 && blames_client(status) && cell_error(call)->code == status &&
	    !error_has_mark(call, MARK_SERVER_FAULT))
		(void)cell_error_add_detail_bytes(call, MARK_SERVER_FAULT, "", 0);
	return status;
}

int error_web_status(struct cell_call *call, int status)
{
	if (is_machine_fault(status))
		return CELL_UNAVAILABLE;
	if (!blames_client(status) || cell_error(call)->code != status ||
	    !error_has_mark(call, MARK_SERVER_FAULT))
		return status;
	return status == CELL_RESOURCE_EXHAUSTED ? CELL_UNAVAILABLE : CELL_INTERNAL;
}
