/* Starts the services and the background jobs of a driver cell. */
#include "inside.h"

#include <cell/internal/deployed_mark.h>
#include <cell/internal/health.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <cell/internal/table/outbox.h>
#include <cell/internal/table/seal.h>
#include <database.cell.h>
#include <ev.h>
#include <reader.cell.h>
#include <stdlib.h>

/* After so many looks without a caller or due work, the timers slow down. */
#define QUIET_LOOKS 10

/* A job skips its turn while the last one still runs. */
struct driver_timer {
	struct driver_timer *next;
	ev_timer timer;
	struct driver *driver;
	const struct driver_job *job;
	bool is_running;
};

static struct outbox_reader reader_of(struct driver *driver)
{
	return (struct outbox_reader){ .get = driver_on_get,
				       .count = driver_on_count,
				       .self = driver };
}

static int outboxes_look(struct cell_call *call, struct driver *driver,
			 const char **ret_trouble)
{
	const struct outbox_reader reader = reader_of(driver);
	const struct driver_filter filter = { .name = OUTBOX_TABLE, .only_current = true };
	struct driver_session s = { .call = call, .driver = driver, .is_passive = true };
	struct driver_record *records = NULL;
	size_t n = 0;
	int r = driver_open(&s) ?: driver_list(&s, &filter, &records, &n);

	driver_close(&s);
	/* Slow looks would miss the entries of another node's clock. */
	if (!r && !driver->is_slow)
		driver->n_calm_looks++;
	for (size_t i = 0; i < n; i++) {
		const char *trouble = outbox_look(call, &reader, records[i].store);

		if (!*ret_trouble)
			*ret_trouble = trouble;
		if (outbox_is_ahead(call, &reader, records[i].store))
			driver->n_calm_looks = 0;
		if (driver->n_quiet_looks &&
		    outbox_has_waiting(call, &reader, records[i].store))
			driver_hurry(driver);
	}
	return r;
}

static void on_health_asked(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct driver *driver = userdata;
	const char *trouble = driver->ops->trouble(call, driver);

	if (trouble) {
		cell_set_health(call, trouble);
		driver_hurry(driver);
	}
	cell_rewind(call, mark);
}

static void pace_set(struct driver *driver, bool is_slow)
{
	driver->is_slow = is_slow;
	health_on_ask(driver->call, is_slow ? on_health_asked : NULL, driver);
	for (struct driver_timer *it = driver->timers; it; it = it->next) {
		if (it->job->every_ms >= DRIVER_SLOW_MS)
			continue;
		it->timer.repeat =
			(double)(is_slow ? DRIVER_SLOW_MS : it->job->every_ms) / 1e3;
		ev_timer_again(cell_loop_ev(driver->call), &it->timer);
	}
}

void driver_hurry(struct driver *driver)
{
	driver->n_quiet_looks = 0;
	if (!driver->is_slow)
		return;
	driver_wake(driver);
	pace_set(driver, false);
	watchers_wake(&driver->watchers);
}

static void pace_review(struct driver *driver, bool is_well)
{
	if (!is_well) {
		driver_hurry(driver);
	} else if (!driver->is_slow && ++driver->n_quiet_looks >= QUIET_LOOKS) {
		driver->n_calm_looks = 0;
		pace_set(driver, true);
	}
}

static void health_report(struct cell_call *call, struct driver *driver)
{
	const char *of_outbox = NULL, *of_engine = NULL;
	int r = outboxes_look(call, driver, &of_outbox);

	if (driver->ops->trouble)
		of_engine = driver->ops->trouble(call, driver);
	if (!of_engine)
		of_engine = driver_keys_trouble(call, driver);
	if (!of_engine && driver->expiry_trouble.code)
		of_engine = driver->expiry_trouble.text;
	if (!of_engine)
		of_engine = driver_external_trouble(call, driver);
	/* The alarm must return after a restart of the node. */
	if (driver->expiry_trouble.code && !deployed_mark_exists())
		(void)deployed_mark_put(NULL);
	/* With no news of either, health stays as it is. */
	if (of_engine || !r)
		cell_set_health(call, of_engine ?: of_outbox);
	pace_review(driver, !r && !driver->n_failed_passes && cell_is_healthy(call));
}

static void timers_stop(struct driver *driver)
{
	for (struct driver_timer *it = driver->timers; it; it = it->next)
		ev_timer_stop(cell_loop_ev(driver->call), &it->timer);
}

/* The jobs use outboxes and expiring tables, so these keep the slow timers running. */
static void sleep_if_idle(struct driver *driver)
{
	driver->is_asleep = driver->ops->is_local && driver->is_slow && !driver->was_used;
	driver->was_used = false;
	if (driver->is_asleep)
		timers_stop(driver);
}

void driver_wake(struct driver *driver)
{
	driver->was_used = true;
	if (!driver->is_asleep)
		return;
	driver->is_asleep = false;
	for (struct driver_timer *it = driver->timers; it; it = it->next)
		ev_timer_again(cell_loop_ev(driver->call), &it->timer);
}

static void prune(struct cell_call *call, struct driver *driver)
{
	DRIVER_SESSION s = { .call = call, .driver = driver, .is_passive = true };

	if (driver_open(&s) == 0 && driver->ops->prune(&s))
		cell_log(CELL_LOG_WARN, "watch", "not_pruned", "reason=\"%s\"",
			 cell_error(call)->text);
	sleep_if_idle(driver);
}

static const struct driver_job shared_jobs[] = {
	{ .run = driver_expire_all, .first_ms = 50, .every_ms = 1000, .timeout_ms = 30000 },
	{ .run = health_report, .first_ms = 1000, .every_ms = 1000, .timeout_ms = 60000 },
	{ .run = prune, .first_ms = 60000, .every_ms = 60000, .timeout_ms = 30000 },
	{ 0 },
};

static void job_task(struct cell_call *call, void *userdata)
{
	struct driver_timer *it = userdata;

	it->job->run(cell_within_ms(call, it->job->timeout_ms), it->driver);
	it->is_running = false;
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	struct driver_timer *it = cell_container_of(timer, struct driver_timer, timer);

	if (it->is_running)
		return;
	it->is_running = true;
	if (cell_spawn_task(it->driver->call, job_task, it))
		it->is_running = false;
}

static int jobs_start(struct driver *driver, const struct driver_job *jobs)
{
	for (const struct driver_job *job = jobs; job && job->run; job++) {
		struct driver_timer *it = malloc(sizeof *it);

		if (!it)
			return no_memory(cell_error_slot(driver->call), "a timer");
		*it = (struct driver_timer){ .next = driver->timers,
					     .driver = driver,
					     .job = job };
		driver->timers = it;
		ev_timer_init(&it->timer, on_timer, (double)job->first_ms / 1e3,
			      (double)job->every_ms / 1e3);
		ev_timer_start(cell_loop_ev(driver->call), &it->timer);
	}
	return 0;
}

static int on_commit(struct cell_call *call, void *self,
		     const struct table_commit_request *in, struct table_committed *out)
{
	const struct outbox_reader reader = reader_of(self);

	return outbox_check_commit(call, &reader, in)
		       ?: driver_on_commit(call, self, in, out);
}

static int serve(struct driver *driver)
{
	struct table_tables_handlers *tables = &driver->tables;
	int r;

	*tables = driver->ops->tables;
	tables->get = driver_on_get;
	tables->scan = driver_on_scan;
	tables->count = driver_on_count;
	tables->commit = on_commit;
	tables->next = driver_on_next;
	tables->watch = driver_on_watch;
	r = cell_serve(driver->call, &table_replicated_service, &driver_replicated, driver);
	if (r)
		return r;
	cell_guard_taps(driver->call, driver_guard_tap, driver);
	return cell_serve(driver->call, &table_tables_service, tables, driver) ?: cell_serve(driver->call, &reader_readers_service, &driver_readers, driver) ?: cell_serve(driver->call, &database_service, &driver_database, driver);
}

static int keys_open(struct driver *driver)
{
	struct cell_error *err = cell_error_slot(driver->call);
	const char *path, *folder = cell_state_folder();

	if (!folder)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "no state folder: CELL_STATEDIR is not set");
	path = cell_arena_printf(cell_arena(driver->call), "%s/keys", folder);
	if (!path || sodium_init() < 0)
		return no_memory(err, "the keys");
	return seal_open(&driver->seal, path, err);
}

int driver_run(struct driver *driver)
{
	int r = keys_open(driver) ?: serve(driver) ?: driver_checks_serve(driver) ?: driver_provide(driver);

	if (r)
		return r;
	r = jobs_start(driver, shared_jobs) ?: jobs_start(driver, driver->ops->jobs) ?: cell_loop_run(driver->call);
	timers_stop(driver);
	driver->is_asleep = false;
	return r;
}

void driver_deinit(struct driver *driver)
{
	for (struct driver_timer *it; (it = driver->timers);) {
		driver->timers = it->next;
		free(it);
	}
	driver_forget(driver, NULL, NULL);
	driver_plans_forget(driver, NULL, NULL);
	turns_deinit(&driver->turns);
	driver_external_deinit(driver);
	driver_misreads_deinit(driver);
	seal_close(driver->seal);
}
