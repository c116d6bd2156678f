#include <cell/internal/command_warning.h>
#include <cell/internal/hold_command.h>

#include <cell/internal/show.h>
#include <due.cell.h>

/* The cell asks each server in turn. */
#define TIMEOUT_MS 120000

const struct opts_command hold_verb = {
	.name = "hold",
	.summary = "keep work in the queue, and begin none",
};
const struct opts_command release_verb = {
	.name = "release",
	.summary = "end a hold, and do the work that waits",
};

int hold_command_run(struct command *command, const char *cell, const char *part,
		     bool is_held)
{
	struct cell_call *call = cell_to(command_call(command), cell, 0);
	const struct due_hold hold = { .is_held = is_held, .part = part };
	struct due_hold_report report;
	const int err =
		due_control_set_hold(cell_within_ms(call, TIMEOUT_MS), &hold, &report);
	json_t *value;

	if (err)
		return err;
	for (size_t i = 0; i < report.n_unasked; i++)
		command_warn_always(
			command,
			"%s does not answer; with an older release it ignores the hold",
			report.unasked[i]);
	if (command->is_json) {
		value = show_value(&due_hold_report_type, &report, NULL);
		(void)json_object_set_new(value, "is_held", json_boolean(is_held));
		return command_json(command, value);
	}
	if (is_held)
		command_note(command, "the queue is held; to go on: cell %s release%s%s",
			     cell, *part ? " " : "", part);
	else
		command_note(command, "the queue is released");
	return 0;
}
