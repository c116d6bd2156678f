#include "request.h"

#include "link.h"
#include "pulse.h"

#include <cell/internal/namesake.h>
#include <errno.h>

void request_finish(struct kernel *kernel, struct kernel_request *request,
		    enum kernel_outcome outcome)
{
	list_unlink(&request->in_wait);
	kernel_not_due(kernel, request->deadline_ns);
	if (request->is_pending)
		quota_release(request->quota, QUOTA_PENDING, 1);
	request->is_pending = false;
	request->outcome = outcome;
	list_move(&kernel->outcomes, &request->in_outcomes);
}

void request_fail(struct kernel *kernel, struct kernel_request *request)
{
	kernel->refused += request->order == KERNEL_CONNECT;
	request_finish(kernel, request, KERNEL_REFUSED);
}

void request_refuse(struct kernel *kernel, struct kernel_request *request, int code,
		    const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)cell_failv(&request->err, code, format, args);
	va_end(args);
	request_fail(kernel, request);
}

void request_wait(struct kernel *kernel, struct kernel_request *request, struct list *list,
		  uint64_t deadline_ns)
{
	if (!request->is_pending &&
	    quota_charge(request->quota, QUOTA_PENDING, 1, &request->err) < 0) {
		request_fail(kernel, request);
		return;
	}
	request->is_pending = true;
	if (deadline_ns && (!request->deadline_ns || deadline_ns < request->deadline_ns))
		request->deadline_ns = deadline_ns;
	kernel_due(kernel, request->deadline_ns);
	list_move(list, &request->in_wait);
}

bool request_wants_stream(const struct kernel_request *request)
{
	return request->stream >= 0 || request->no_rings || kernel_request_crosses(request);
}

bool request_seeks_namesake(const struct kernel *kernel, const struct kernel_request *request)
{
	const struct kernel_cell *cell = kernel_cell_find(kernel, request->cell_name);

	if (request->wants_shipped || request->has_no_namesake || request->node[0] ||
	    (cell && cell->has_deployment))
		return false;
	if (!cell || !kernel_cell_is_known(cell) || cell->origin.is_user)
		return namesake_gets_calls(facts_shipped(request->cell_name));
	/* An accepted socket is the shipped cell's own. */
	return cell->origin.yields && request->stream < 0;
}

void request_grant(struct kernel *kernel, struct kernel_request *request,
		   struct kernel_instance *server, uint64_t now_ns)
{
	bool is_stream = request_wants_stream(request) || server->no_rings;
	struct kernel_asker *client = request->asker->is_stream ? NULL : request->asker;

	if (quota_check(request->quota, QUOTA_CONNECTIONS, 1, &request->err) < 0 ||
	    (!is_stream && quota_check(request->quota, QUOTA_RING_BYTES,
				       CELL_RING_CHARGE_BYTES, &request->err) < 0)) {
		request_fail(kernel, request);
		return;
	}
	request->link = link_add(kernel, kernel->next_link++, client, server, request->quota,
				 is_stream);
	if (!request->link) {
		request_refuse(kernel, request, -ENOMEM, "no memory for a connection");
		return;
	}
	request->link_id = request->link->id;
	server->granted = ++kernel->granted;
	pulse_expect(kernel, server, now_ns);
	request_finish(kernel, request, KERNEL_GRANTED);
}

bool request_is_due(const struct kernel_request *request, uint64_t now_ns)
{
	return request->deadline_ns && now_ns >= request->deadline_ns;
}
