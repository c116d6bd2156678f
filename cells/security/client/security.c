#include "security.h"

#include "security.cell.h"

#include <cell/auth.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

static int pieces_write(struct cell_call *call, const struct security_export_request *request,
			FILE *file)
{
	struct security_export_cursor cursor =
		security_export(cell_to_default(call), request);
	const struct security_piece *piece;

	while ((piece = security_export_next(&cursor)))
		(void)fwrite(piece->data, 1, piece->n_data, file);
	return security_export_end(&cursor);
}

int cell_security_export(struct cell_call *call, const char *subject,
			 enum cell_security_format format, const char **ret_text)
{
	const struct security_export_request request = { .subject = subject,
							 .format =
								 (enum security_format)format,
							 .may_lack_servers = true,
							 .user = auth_user(call) };
	char *bytes = NULL, *text = NULL;
	size_t len = 0;
	FILE *file = open_memstream(&bytes, &len);
	int err = 0;

	if (file) {
		err = pieces_write(call, &request, file);
		if (!err && fflush(file) == 0 && !ferror(file))
			text = cell_arena_strndup(cell_arena(call), bytes, len);
		(void)fclose(file);
		free(bytes);
	}
	if (err)
		return err;
	if (!text)
		return cell_refuse(call, -ENOMEM, "no memory for an export");
	*ret_text = text;
	return 0;
}

int cell_security_forget(struct cell_call *call, const char *subject)
{
	const struct security_forget_request request = { .subject = subject,
							 .user = auth_user(call) };
	struct security_report report;

	if (cell_txn_depth(call))
		return cell_refuse_as(
			call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
			"a rollback cannot undo cell_security_forget(); call it outside db::atomic");
	return security_forget(cell_to_default(call), &request, &report);
}
