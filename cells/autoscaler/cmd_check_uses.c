/* Before a deploy: does the program use a cell whose package is not installed? */
#include "cmd_check.h"

#include <cell/internal/optional.h>

/* It only warns: other nodes may have the cell. */
int check_uses(struct command *command, const struct version *version)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *text = version->bundle.manifest_text;
	int err = cell_manifest_parse(&manifest, text, strlen(text), version->bundle.manifest,
				      &command->error);

	for (size_t i = 0; !err && i < manifest->n_uses; i++) {
		const struct core_list_request request = { .cell = manifest->uses[i].cell };
		const char *advice = optional_advice_for_cell(request.cell);
		struct core_cell_page page;

		if (advice && core_list_cells(command_call(command), &request, &page) == 0 &&
		    !page.n_cells)
			command_note(
				command,
				"warning: %s uses the cell %s, which this node lacks; on each server, %s",
				version->bundle.cell, request.cell, advice);
	}
	return err;
}
