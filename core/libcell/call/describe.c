#include "describe.h"

#include "callstate.h"
#include "server.h"

#include <cell/internal/encode.h>
#include <cell/internal/fd.h>
#include <ops.cell.h>
#include <string.h>

int describe_write(struct cell_call *call)
{
	struct ops_schema_report report;
	struct cell_bytes bytes;
	int r = ops_handlers.schema(call, call->root->rt, &report);

	if (r < 0)
		return r;
	bytes = message_encode(cell_arena(call), &ops_schema_report_type, &report);
	r = bytes.at ? fd_write_all(atoi(getenv(DESCRIBE_VARIABLE) ?: "-1"), bytes.at,
				    bytes.len)
		     : -ENOMEM;
	return r < 0 ? call_refuse(call, r, "writing the schema: %s", strerror(-r)) : 0;
}
