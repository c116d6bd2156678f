/* Anybody can cause a refusal without a user. So these are summed, and cannot fill the disk.
 */
#include <cell/internal/trail.h>

#include <cell/cell.h>
#include <cell/drain.h>
#include <cell/extend.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/random.h>

#define SUM_MS    10000
#define REPORT_MS 5000

struct sum {
	struct sum *next;
	struct trail_entry entry; /* it has a count until it is written */
	uint64_t n_new;           /* refusals that it lacks */
	int status;
	char method[]; /* the action follows */
};

/* Of a cell_open(). A new sum goes last, so the task can keep its place while it waits. */
struct sums {
	struct sum *first;
	uint64_t origin, number; /* the last id */
	bool has_task;
};

static void sums_end(void *state)
{
	struct sums *sums = state;

	for (struct sum *sum; (sum = sums->first); free(sum))
		sums->first = sum->next;
}

static const struct cell_slot sums_slot = { .size = sizeof(struct sums),
					    .is_shared = true,
					    .on_end = sums_end };

/* A write that fails may yet have worked. So the next try has the same id and count. */
static int sums_report(struct cell_call *call, void *userdata)
{
	struct sums *sums = userdata;

	if (!sums->origin && getrandom(&sums->origin, sizeof sums->origin, 0) < 0)
		return cell_refuse(call, -errno, "a random number");
	for (struct sum **at = &sums->first, *sum; (sum = *at);) {
		const struct trail_argument method = { .name = "method",
						       .value = sum->method };
		struct trail_entry entry;
		const bool is_repeat = sum->entry.count > 0;
		int r;

		if (!is_repeat) {
			sum->entry.origin = sums->origin;
			sum->entry.number = ++sums->number;
			sum->entry.count = sum->n_new;
			sum->n_new = 0;
		}
		entry = sum->entry;
		entry.n_arguments = 1;
		entry.arguments = &method;
		r = trail_log(cell_within_ms(call, REPORT_MS), &entry);
		if (r < 0)
			return r;
		sum->entry.count = 0;
		if (!sum->n_new) {
			*at = sum->next;
			free(sum);
		} else if (!is_repeat) {
			at = &sum->next;
		}
	}
	return 0;
}

static void sums_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	struct sums *sums = userdata;
	int waited;

	do {
		waited = cell_drain_wait(cell_within_ms(call, SUM_MS));
		if (cell_call_apart(call, sums_report, sums) < 0)
			cell_log(CELL_LOG_ERR, "trail", "entry_not_written", "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						cell_error(call)->text));
		cell_rewind(call, mark);
	} while (sums->first && waited == CELL_DEADLINE_EXCEEDED);
	sums->has_task = false;
}

/* NULL without memory. */
static struct sum *sum_get(struct sums *sums, const char *method, const char *action,
			   int status)
{
	struct sum **at = &sums->first, *sum;

	for (; (sum = *at); at = &sum->next)
		if (sum->status == status && strcmp(sum->method, method) == 0 &&
		    strcmp(sum->entry.action, action) == 0)
			return sum;
	sum = *at = calloc(1, sizeof *sum + strlen(method) + strlen(action) + 2);
	if (!sum)
		return NULL;
	sum->status = status;
	sum->entry.action = memcpy(stpcpy(sum->method, method) + 1, action, strlen(action));
	sum->entry.outcome = TRAIL_OUTCOME_REFUSED;
	sum->entry.status = cell_status_name(status);
	return sum;
}

void cell_trail_count_refusal(struct cell_call *call, const char *method, const char *action,
			      uint32_t retention_s, int status)
{
	struct sums *sums = cell_slot_get(call, &sums_slot);
	struct sum *sum = sums ? sum_get(sums, method, action, status) : NULL;

	if (!sum)
		return;
	sum->n_new++;
	sum->entry.retention_s = retention_s;
	if (!sums->has_task)
		sums->has_task = cell_spawn_task(call, sums_task, sums) == 0;
}
