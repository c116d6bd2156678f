/* A route's path, and after a line break a request's. The same bytes are also a schema. */
#include "http/route/tree.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct ops_schema_report report = { .n_file_descriptor_set = size,
						  .file_descriptor_set = data,
						  .n_services = 1,
						  .services = (const char *[]){ "S" } };
	struct route_table table = { 0 };
	char *text = cell_arena_strndup(&table.arena, (const char *)data, size);
	char *path = strchrnul(text, '\n');
	struct route route = { ROUTE_REST, .verb = "GET" };
	const struct route *other;
	struct match match;

	(void)http_marks_scan(&report, NULL, NULL, &(size_t){ 0 });
	if (*path)
		*path++ = '\0';
	if (pattern_parse(&route.pattern, text, &table.arena, NULL) == 0)
		cell_assert(tree_add(&table.root, &table.arena, &route, &other) == 0);
	cell_assert(route.pattern.at <= strlen(text));
	if (route_match(table.root, "GET", path, &table.arena, &match) == 0)
		for (size_t i = 0; i < route.pattern.n_names; i++)
			cell_assert(strlen(match.values[i]) < strlen(path));
	cell_arena_deinit(&table.arena);
	return 0;
}
