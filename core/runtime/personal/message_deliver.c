/* Deliveries: the request comes sealed, and the deliverer stores the reply or the error. */
#include "../libcell/call/hooks.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/error_mark.h>
#include <cell/internal/personal_message.h>
#include <cell/origin.h>
#include <cell/permanent.h>

/* Only a damaged message is to blame. Any other failure says nothing about it. */
int personal_request_open(struct cell_call *call, struct cell_bytes *request)
{
	const int err = cell_personal_open_message(call, request);

	if (!err)
		return 0;
	(void)cell_wrap(cell_error_slot(call), err, "opening its sealed members");
	if (err != CELL_DATA_LOSS)
		(void)cell_error_add_detail_bytes(call, MARK_NO_KEY, "", 0);
	return err;
}

static int reply_seal(struct cell_call *call, const void *reply, struct cell_bytes *sealed)
{
	const struct cell_personal_plan *plan;
	const int err = cell_personal_plan_of_reply(call, &plan);

	if (err || !plan)
		return err;
	*sealed = message_encode(cell_arena(call), cell_call_method(call)->out, reply);
	if (!sealed->at)
		return no_memory(cell_error_slot(call), "a reply");
	return cell_personal_seal_message(call, plan, CELL_PERSONAL_SEAL_OR_OMIT, sealed);
}

static void error_redact(struct cell_call *call, int status)
{
	const bool is_permanent = cell_error_is_permanent(call, status);
	struct cell_error error = *cell_error(call);

	cell_personal_redact(call, error.text);
	if (error.code != status || strcmp(error.text, cell_error(call)->text) == 0)
		return;
	(void)cell_refuse_as(call, cell_error_origin(call, status), status, "%s", error.text);
	if (is_permanent)
		(void)cell_permanent(call, status);
}

const struct sealed_hook sealed_hook = { .open = personal_request_open,
					 .seal = reply_seal,
					 .redact = error_redact };
