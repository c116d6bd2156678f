/* The check "settings": would a new server work as this one does? */
#include "../nucleus.h"
#include "../agent/instances.h"

#include "core.cell.h"

#define CHECK "settings"
/* `cell health` waits only a few seconds for all checks. */
#define SYNC_MS 4000

static void local_report(struct checks *checks, const struct config_setting *setting)
{
	const char *cell = setting->cell, *remedy;

	if (*setting->trouble) {
		checks_fail(checks, CHECK,
			    checks_text(checks, "its setting of %s is not shared: %s", cell,
					setting->trouble),
			    checks_text(checks, "mend that, or run: cell nucleus refuse %s",
					cell));
		return;
	}
	if (!setting->serial) {
		checks_fail(
			checks, CHECK,
			checks_text(
				checks,
				"its setting of %s is not shared, so a new server lacks it",
				cell),
			checks_text(checks,
				    "to give it to all servers, run: cell nucleus share %s",
				    cell));
		return;
	}
	remedy = checks_text(
		checks,
		"`cell nucleus follow %s` drops it; `cell nucleus refuse %s` keeps it", cell,
		cell);
	if (!setting_is_stale(setting))
		remedy = checks_text(checks,
				     "`cell nucleus share %s` gives it to all servers; %s",
				     cell, remedy);
	checks_fail(checks, CHECK,
		    checks_text(checks, "its setting of %s differs from the shared one",
				cell),
		    remedy);
}

static void files_report(struct checks *checks, struct nucleus *nucleus,
			 const struct config_setting *setting)
{
	const char *cell = setting->cell;

	if (setting_is_behind(setting) && files_update(nucleus, checks->call, cell) < 0)
		checks_fail(checks, CHECK,
			    checks_text(checks, "it lacks the shared setting of %s: %s", cell,
					cell_error(checks->call)->text),
			    checks_text(checks, "mend that, or run: cell nucleus refuse %s",
					cell));
	else if (setting->must_restart && !setting_is_local(setting))
		checks_unknown(checks, CHECK,
			       checks_text(checks, "%s may run with an earlier setting",
					   cell),
			       checks_text(checks, "cell nucleus follow %s", cell));
}

/* The cell that starts the rounds cannot tell that it never runs. */
static void alert_report(struct checks *checks, const struct config_setting *setting)
{
	const char *cell = setting_reader(setting->cell);
	struct core_cell_info info;

	if (!setting_is_alert(setting->cell) || !*setting_in_force(setting) ||
	    cell_look_up(checks->call, cell, &info) < 0 || !info.name)
		return;
	if (info.of_user)
		checks_fail(checks, CHECK,
			    checks_text(checks,
					"it sends no alerts, as your cell has the name %s",
					cell),
			    "rename your cell");
	else if (info.disabled)
		checks_fail(checks, CHECK,
			    checks_text(checks, "it sends no alerts, as %s is disabled",
					cell),
			    checks_text(checks, "cell enable %s && cell run %s", cell, cell));
}

static void setting_report(struct checks *checks, const struct config_setting *setting)
{
	const char *cell = setting->cell;

	if (setting_is_pending(setting)) {
		local_report(checks, setting);
	} else if (setting->is_paused && !setting->is_refused) {
		checks_fail(
			checks, CHECK,
			checks_text(checks, "a restore has paused the setting of %s", cell),
			checks_text(
				checks,
				"if the original mesh is gone, run: cell nucleus resume %s",
				cell));
	} else if (*setting_in_force(setting)) {
		checks_add_resource(
			checks,
			(struct ops_resource){
				.check = CHECK,
				.name = checks_text(checks, "the %s setting of %s",
						    setting->is_refused ? "own" : "shared",
						    cell),
				.is_here = true,
				.needed = 1,
				.remedy = checks_text(
					checks,
					"add a server, or run `cell nucleus follow %s` on one that refuses it",
					cell),
			});
	}
}

void config_check(struct checks *checks, struct nucleus *nucleus)
{
	struct cell_call *call = checks->call;
	struct sync_result result = { 0 };
	struct config_copy copy;
	bool has_value = false;

	if (sync_run(nucleus, cell_within_ms(call, SYNC_MS), &result) < 0)
		checks_unknown(checks, CHECK,
			       checks_text(checks, "its settings may be behind: %s",
					   cell_error(call)->text),
			       "see `cell health --mesh`");
	if (copy_read(call, &copy) < 0)
		return;
	for (size_t i = 0; i < copy.n_settings; i++) {
		files_report(checks, nucleus, &copy.settings[i]);
		setting_report(checks, &copy.settings[i]);
		alert_report(checks, &copy.settings[i]);
		has_value |= copy.settings[i].serial != 0;
	}
	if (has_value && result.old)
		checks_fail(checks, CHECK,
			    checks_text(checks, "%s ignores the shared settings", result.old),
			    "upgrade and restart that server");
}
