/* NAME.app comes with a checkout. Whatever its text, ssh gets no option from it. */
#include <cell/cell.h>
#include <cell/internal/app_file.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct cell_error err = { .code = 0 };
	struct app_file file;
	struct app_env env;

	if (app_file_parse("fuzz.app", (const char *)data, size, &arena, &file, &err) < 0) {
		cell_assert(strncmp(err.text, "fuzz.app:", strlen("fuzz.app:")) == 0);
		return 0;
	}
	cell_assert(file.n_cells > 0 && file.n_cells <= APP_CELLS_MAX);
	for (size_t i = 0; i < file.n_envs; i++) {
		if (app_file_env(&file, file.envs[i].name, &arena, &env, &err) < 0)
			continue;
		cell_assert(env.n_servers > 0);
		for (const struct app_server *it = env.servers;
		     it < env.servers + env.n_servers; it++)
			cell_assert(*it->host && *it->host != '-' &&
				    (!it->user || *it->user != '-'));
	}
	return 0;
}
