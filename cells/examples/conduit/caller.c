#include "caller.h"

#include <cell/faults.h>
#include <cell/issue.h>
#include <stdlib.h>

int64_t caller_id(struct cell_call *call)
{
	/* logins.c begins the subject of each token with the person's id. */
	const char *subject = cell_issue_subject(call, "conduit");

	if (!subject)
		return 0;
	return strtoll(subject, NULL, 10);
}

int caller_check_is_author(struct cell_call *call, const char *thing, int64_t author_id)
{
	if (caller_id(call) != author_id)
		return cell_refuse_field(call, CELL_PERMISSION_DENIED, thing, "forbidden");
	return 0;
}
