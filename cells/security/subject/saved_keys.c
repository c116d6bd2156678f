#include "saved_keys.h"

#include "report.h"

#include "backup.cell.h"
#include "core.cell.h"

#include <sys/param.h>

#define BACKUP_CELL "backup"
#define PLACE       "the key file of the continuous backup"

int saved_keys_await(struct cell_call *call, const struct security_journal *forgotten,
		     struct security_report *report)
{
	struct backup_forget last = { 0 };
	struct core_cell_page page;
	int err = core_list_cells(call, &(struct core_list_request){ .cell = BACKUP_CELL },
				  &page);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	/* With a schedule it always runs. A call would start it. */
	if (!page.n_cells || page.cells->of_user ||
	    page.cells->state == CORE_INSTANCE_STATE_GONE)
		return 0;
	for (size_t i = 0; i < forgotten->n_entries; i++)
		last.forgotten_us =
			MAX(last.forgotten_us, forgotten->entries[i].forgotten_us);
	err = backup_await_round(cell_to(call, BACKUP_CELL, 0), &last);
	if (!err)
		return 0;
	/* The running cell, or our manifest, is of an earlier release. */
	if (err == CELL_UNIMPLEMENTED || err == CELL_PERMISSION_DENIED)
		return report_skip(
			call, report, PLACE,
			"if there is one, it keeps the key until its next round; finish the upgrade");
	(void)cell_wrap(cell_error_slot(call), err,
			"it is not replaced yet, so a restore would undo this forget");
	return report_fail(call, report, PLACE, cell_error(call)->text);
}
