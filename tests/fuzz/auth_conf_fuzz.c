/* auth.conf. */
#include "auth/conf.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena = { 0 };
	struct cell_error err;
	struct conf conf;

	if (conf_parse(&conf, &arena, "auth.conf", (const char *)data, size, &err) < 0)
		cell_assert(strncmp(err.text, "auth.conf", 9) == 0);
	else
		cell_assert(conf.hashers && !conf_lets_grant(&conf, "shop", ""));
	cell_arena_deinit(&arena);
	return 0;
}
