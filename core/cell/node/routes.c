#include <cell/internal/routes.h>

#include "http.cell.h"

#include <cell/cell.h>
#include <cell/internal/http_marks.h>
#include <string.h>

#define ASK_MS 3000

void routes_announce(struct command *command, const char *cell, uint64_t instance)
{
	struct cell_call *call = command_call(command);
	struct ops_schema_report schema;
	struct http_addresses addresses;
	size_t n_private = 0, n = 0;

	if (ops_schema(cell_within_ms(cell_to(call, cell, instance), ASK_MS), &schema) == 0)
		n = http_marks_scan(&schema, NULL, NULL, &n_private);
	if (n_private)
		command_note(command,
			     "google.api.http gives a route only with `public: true`; %s has "
			     "%zu without that mark (see http-macros(7))",
			     cell, n_private);
	if (!n || strcmp(cell, HTTP_CELL) == 0)
		return;
	if (http_add(call, &(struct http_cell_name){ cell },
		     &(struct http_route_list){ 0 }) ||
	    http_address(call, &addresses))
		command_note(command,
			     "warning: this node does not serve the routes of %s: %s", cell,
			     cell_error(call)->text);
	else if (addresses.n_urls)
		command_note(command, "the routes of %s are at %s", cell, addresses.urls[0]);
}
