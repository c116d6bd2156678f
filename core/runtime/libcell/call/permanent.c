#include <cell/internal/error_mark.h>
#include <cell/origin.h>
#include <cell/permanent.h>

#define MARK_PERMANENT MARK_PREFIX "permanent"

bool cell_error_is_permanent(struct cell_call *call, int err)
{
	return err < 0 && cell_error(call)->code == err &&
	       error_has_mark(call, MARK_PERMANENT);
}

int cell_permanent(struct cell_call *call, int err)
{
	if (err >= 0 || cell_error_is_permanent(call, err))
		return err;
	if (cell_error(call)->code != err)
		(void)cell_refuse_as(call, CELL_ORIGIN_OTHER, err, "%s",
				     cell_status_name(err));
	/* Without room for the mark, the error is retried as any other. */
	(void)cell_error_add_detail_bytes(call, MARK_PERMANENT, "", 0);
	return err;
}
