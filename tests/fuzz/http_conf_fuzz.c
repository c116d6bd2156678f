/* http.conf. */
#include "libcellhttp/conf.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena;
	struct http_conf conf;
	struct cell_error err;

	cell_arena_init(&arena, 0);
	if (http_conf_parse(&conf, "http.conf", (const char *)data, size, &arena, &err) < 0)
		cell_assert(strncmp(err.text, "http.conf", 9) == 0);
	else
		for (size_t i = 0; i < conf.n_proxies; i++)
			cell_assert(http_conf_is_proxy(&conf, &conf.proxies[i].at));
	cell_arena_deinit(&arena);
	return 0;
}
