/*
 * The method Add of tally.proto, for deploying. Each call adds a byte to the file
 * /state/LABEL-INSTANCE. It computes for $WORK_US and waits for $WAIT_MS. $FAULT makes it
 * crash, hang, fail, quit, or refuse to start. With $METRIC it counts its calls under that
 * name, and asks to be autoscaled by it.
 */
#include <autoscaler.cell.h>
#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <tally.cell.h>
#include <telemetry.cell.h>
#include <unistd.h>

static bool has_fault(const char *name)
{
	return strcmp(getenv("FAULT") ?: "", name) == 0;
}

static int add(struct cell_call *call, void *self, const struct tally_mark *,
	       struct tally_count *out)
{
	uint64_t end_ns = clock_ns(CLOCK_THREAD_CPUTIME_ID) +
			  1000 * strtoull(getenv("WORK_US") ?: "0", NULL, 10);

	if (has_fault("crash"))
		_exit(3);
	while (has_fault("hang"))
		(void)pause();
	if (has_fault("fail"))
		return cell_refuse(call, CELL_INTERNAL, "it is broken");
	while (clock_ns(CLOCK_THREAD_CPUTIME_ID) < end_ns)
		;
	if (getenv("WAIT_MS"))
		(void)cell_sleep_ms(call, strtoull(getenv("WAIT_MS"), NULL, 10));
	if (getenv("METRIC"))
		(void)telemetry_record(call,
				       &(struct telemetry_batch){
					       .n_samples = 1,
					       .samples = &(struct telemetry_sample){
						       getenv("METRIC"), .value = 1 } });
	*out = (struct tally_count){ .label = getenv("LABEL") };
	return write(*(int *)self, "|", 1) == 1 ? 0
						: cell_refuse(call, -errno, "cannot count");
}

static void ask_for_scaling(struct cell_call *call, void *)
{
	const struct deploy_scaling policy = { 1, 3, .metric = getenv("METRIC"),
					       .metric_target = 2, .period_ms = 1000 };

	(void)autoscaler_set_policy(call, &policy);
}

int main(void)
{
	static const struct tally_handlers handlers = { .add = add };
	struct cell_call *call = cell_open("shop");
	int fd = open(cell_arena_printf(cell_arena(call), "/state/%s-%s", getenv("LABEL"),
					getenv("CELL_INSTANCE")),
		      O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	int err = has_fault("start")
			  ? cell_refuse(call, CELL_FAILED_PRECONDITION, "no licence")
			  : cell_serve(call, &tally_service, &handlers, &fd);

	if (getenv("METRIC"))
		(void)cell_spawn_task(call, ask_for_scaling, NULL);
	if (has_fault("quit"))
		return 0;
	return cell_exit(call, err ? err : cell_loop_run(call));
}
