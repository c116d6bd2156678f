/* Alerts and metrics come from `cell health` itself, so they cannot disagree with it. */
#include "cmd.h"

#include <cell/internal/fd.h>
#include <cell/internal/program.h>
#include <cell/internal/samples.h>
#include <cell/internal/subprocess.h>
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

static int report_fail(struct command *command, const char *program, int printed, int status)
{
	char text[CELL_ERROR_TEXT_MAX] = "";

	if (pread(printed, text, sizeof text - 1, 0) <= 0)
		return cell_refuse(command_call(command), CELL_UNAVAILABLE,
				   "%s has ended with status %d", program,
				   subprocess_code(status));
	return cell_refuse(command_call(command), CELL_UNAVAILABLE, "%.*s",
			   (int)strcspn(text, "\n"), text);
}

int report_run(struct command *command, const char *const *argv, json_t **ret_report)
{
	const char *path = command_text(command, "%s/%s", program_folder(), argv[0]);
	cell_cleanup(fd_close) int out = memfd_create("report", MFD_CLOEXEC);
	cell_cleanup(fd_close) int printed = memfd_create("printed", MFD_CLOEXEC);
	struct subprocess child = SUBPROCESS(path, argv);
	json_t *report = NULL;
	int status = 0, r;

	child.out = out;
	child.err = printed;
	r = out < 0 || printed < 0 ? -errno : subprocess_run(&child, &status);
	if (r < 0)
		return cell_refuse(command_call(command), r, "cannot run '%s': %s", path,
				   strerror(-r));
	if (lseek(out, 0, SEEK_SET) == 0)
		report = json_loadfd(out, 0, NULL);
	if (!report)
		return report_fail(command, argv[0], printed, status);
	*ret_report = report;
	return 0;
}

int health_run(struct command *command, bool is_redundancy, json_t **ret_report)
{
	const char *argv[] = { "cell-health", "-q", "--json", "--mesh", NULL, NULL };

	if (is_redundancy)
		argv[4] = "--redundancy";
	return report_run(command, argv, ret_report);
}

/* ---- metrics ---- */

static void faults_sample(struct samples *samples, const json_t *items, const char *node)
{
	const json_t *item;
	size_t i;

	json_array_foreach(items, i, item)
		SAMPLE(samples, GAUGE, "health_faults",
		       "Faults of `cell health`; those of a deployment have no peer.", 1,
		       "peer", node ?: json_text(item, "node"), "cell",
		       json_text(item, "cell"));
}

static void mesh_sample(struct samples *samples, const json_t *report)
{
	const json_t *node;
	size_t i;

	SAMPLE(samples, GAUGE, "health_mesh", "1 if `cell health --mesh` passes.",
	       json_is_true(json_object_get(report, "healthy")));
	json_array_foreach(json_object_get(report, "nodes"), i, node) {
		const char *name = json_text(node, "node");

		SAMPLE(samples, GAUGE, "health_node",
		       "1 if that node answers, and has no fault.",
		       json_is_true(json_object_get(node, "healthy")), "peer", name);
		faults_sample(samples, json_object_get(node, "faults"), name);
	}
	faults_sample(samples, json_object_get(report, "troubles"), NULL);
	faults_sample(samples, json_object_get(report, "warnings"), NULL);
}

static void checks_sample(struct samples *samples, const json_t *report)
{
	static const char *const results[] = { "passing", "unknown", "failed" };
	const json_t *check;
	size_t i;

	json_array_foreach(json_object_get(report, "checks"), i, check)
		for (size_t k = 0; k < sizeof results / sizeof *results; k++)
			SAMPLE(samples, GAUGE, "health_check",
			       "1 for the result of that check of `cell health --redundancy`.",
			       strcmp(json_text(check, "result"), results[k]) == 0, "check",
			       json_text(check, "check"), "result", results[k]);
}

int cmd_measure(struct command *command)
{
	struct ops_sample_list list = { 0 };
	struct samples samples = { .call = command_call(command), .out = &list };
	json_auto_t *mesh = NULL;
	json_auto_t *redundancy = NULL;
	const int err =
		health_run(command, false, &mesh) ?: health_run(command, true, &redundancy);

	if (err)
		return err;
	mesh_sample(&samples, mesh);
	checks_sample(&samples, redundancy);
	return samples.err ?: alert_keeper_publish(keeper_call(command), &list);
}
