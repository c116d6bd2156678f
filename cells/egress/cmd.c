/* cell egress: which cells send requests. See cell-egress(1). */
#include "egress.cell.h"

#include <cell/internal/show.h>

static const struct opts_command table = {
	.name = "cell egress",
	.summary = "show which cells send HTTP requests",
	.examples =
		(const struct opts_example[]){
			{ "cell egress", "count each cell's requests" }, { 0 } },
	.has_json = true,
};

static const struct show callers = {
	.rows = "callers",
	.columns = { { "cell", .none = "(owner)" },
		     { .key = "running" },
		     { .key = "requests" },
		     { .key = "denied" },
		     { .key = "failed" } },
	.none = "no request since egress started",
};

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	return command_end(&command, show_method(&command, &egress_ref, &egress_service,
						 "ListCallers", NULL, &callers));
}
