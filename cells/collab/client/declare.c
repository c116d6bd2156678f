/* Tells the cell collab whose the documents of a kind are. */
#include "collab.h"
#include "retry.h"

#include <collab.cell.h>

int cell_collab_declare(struct cell_call *call, const struct cell_collab_kind *kind,
			const char *subject)
{
	const struct collab_kind declared = { .program = kind->program,
					      .name = kind->name,
					      .subject = subject };
	uint64_t until_ns = 0;
	int err;

	do
		err = collab_members_declare(call, &declared);
	while (should_retry(call, err, &until_ns));
	if (err == CELL_UNIMPLEMENTED)
		return cell_refuse(
			call, err,
			"collab cannot seal documents; upgrade Cell, and run `cell retire collab`");
	return denial_explain(call, err);
}
