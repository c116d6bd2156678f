/* Keeps the copy up to date, and brings changes to the cells. It sleeps while all agree. */
#include "../nucleus.h"
#include "../agent/instances.h"

#include "core.cell.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/held.h>

#define PAUSE_MIN_MS 250
#define PAUSE_MAX_MS 10000

int config_wake_cell(struct cell_call *call, const char *cell,
		     struct ops_health_report *ret_health)
{
	struct core_cell_info info;
	const int err = cell_look_up(call, cell, &info);

	*ret_health = (struct ops_health_report){ .healthy = true };
	if (err || !info.name || info.of_user || info.disabled)
		return err == CELL_NOT_FOUND ? 0 : err;
	return ops_health(cell_to(call, cell, 0), ret_health);
}

int config_stop_cell(struct cell_call *call, const char *cell)
{
	const struct core_spawn_request again = { .cell = cell, .only_if_none = true };
	struct core_instance_info instance;
	struct core_cell_info info;
	int err = cell_look_up(call, cell, &info);

	if (err || !info.name || info.of_user)
		return err == CELL_NOT_FOUND ? 0 : err;
	err = core_retire(call, &(struct core_retire_request){ .cell = cell }, &instance);
	if (err && err != CELL_NOT_FOUND)
		return err;
	if (!info.boot || info.disabled)
		return 0;
	return core_spawn(call, &again, &instance);
}

/* A cell that gets hosts must be ready to take over from a lost server. */
static bool has_work(const struct config_setting *setting)
{
	if (!setting->serial || strcmp(setting->cell, HELD_SETTING) == 0)
		return false;
	return setting_is_kind(setting->cell, "task") || *setting_in_force(setting);
}

static int cells_apply(struct nucleus *nucleus, struct cell_call *call)
{
	struct config_copy copy;
	int err = copy_read(call, &copy);

	for (size_t i = 0; i < copy.n_settings; i++) {
		const struct config_setting *it = &copy.settings[i];
		int r = 0;

		if (setting_is_kind(it->cell, "files"))
			r = it->serial ? files_apply(nucleus, call, it->cell) : 0;
		else if (has_work(it))
			r = config_wake_cell(cell_within_ms(call, CONFIG_WAKE_MS),
					     setting_reader(it->cell),
					     &(struct ops_health_report){ 0 });
		if (r < 0)
			err = r;
	}
	return err;
}

static bool has_settings(struct cell_call *call)
{
	struct config_copy copy;

	return copy_read(call, &copy) == 0 && copy.n_settings;
}

/* Returns whether nothing is left to do. A step that fails does not hold up the next. */
static bool review(struct nucleus *nucleus, struct cell_call *call)
{
	struct config *config = &nucleus->config;
	struct sync_result result = { 0 };
	bool is_done = sync_run(nucleus, call, &result) == 0 && result.is_complete;

	if (held_setting_found(nucleus, call) < 0)
		is_done = false;
	if (cells_apply(nucleus, call) < 0)
		is_done = false;
	if (config->must_tell) {
		config->must_tell = false;
		if (has_settings(call) && sync_tell(nucleus, call, &(size_t){ 0 }) < 0)
			config->must_tell = true;
	}
	return is_done && !config->must_tell;
}

static void review_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct nucleus *nucleus = userdata;
	struct config *config = &nucleus->config;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		bool is_done;

		config->has_news = false;
		is_done = review(nucleus, call);
		cell_rewind(call, mark);
		if (config->has_news)
			continue;
		if (is_done)
			break;
		pause_ms = backoff_next(pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
		(void)condition_wait_ms(&config->news, call, pause_ms);
	}
	cell_idle_end(call);
	config->has_task = false;
}

void config_review(struct nucleus *nucleus)
{
	struct config *config = &nucleus->config;

	config->has_news = true;
	condition_wake(&config->news);
	if (config->has_task)
		return;
	config->has_task = true;
	if (cell_spawn_task(nucleus->call, review_task, nucleus) < 0)
		config->has_task = false;
}
