/*
 * The connection to the server. The first request starts a task that keeps it. After any
 * failure that task makes a new one. So no record that waited in a library overtakes another.
 */
#include "inside.h"

#include <cell/internal/backoff.h>
#include <cell/internal/fd.h>
#include <cell/internal/thread.h>

#define PAUSE_FIRST_MS 50
#define PAUSE_MAX_MS   2000

struct closing {
	const struct broker_driver *driver;
	struct broker_link *link;
};

static pthread_mutex_t wake_lock = PTHREAD_MUTEX_INITIALIZER;

static void on_wake(struct ev_loop *, ev_async *wake, int)
{
	struct broker *broker = cell_container_of(wake, struct broker, wake);

	if (broker->link)
		broker->driver->poll(broker->link);
	condition_wake(&broker->news);
}

void link_init(struct broker *broker)
{
	ev_async_init(&broker->wake, on_wake);
	ev_async_start(broker->loop, &broker->wake);
}

void link_stop(struct broker *broker)
{
	pthread_mutex_lock(&wake_lock);
	broker->has_stopped = true;
	pthread_mutex_unlock(&wake_lock);
}

void broker_wake(struct broker *broker)
{
	pthread_mutex_lock(&wake_lock);
	if (!broker->has_stopped)
		ev_async_send(broker->loop, &broker->wake);
	pthread_mutex_unlock(&wake_lock);
}

void broker_break(struct broker *broker, const char *why)
{
	if (!broker->is_up)
		return;
	broker->is_up = false;
	(void)cell_fail(&broker->trouble, CELL_UNAVAILABLE, "%s", why);
	condition_wake(&broker->news);
	condition_wake(&broker->keeper);
}

/*
 * Bad settings, too, are UNAVAILABLE: an outbox must keep its messages until they are mended.
 */
int broker_check(struct cell_call *call, const struct broker *broker)
{
	return broker->is_up ? 0
			     : cell_refuse(call, CELL_UNAVAILABLE, "%s: %s",
					   broker->driver->cell, broker->trouble.text);
}

int broker_wait(struct cell_call *call, struct broker *broker)
{
	return broker_check(call, broker) ?: condition_wait(&broker->news, call);
}

int link_judge(struct cell_call *call, struct broker *broker, int err)
{
	if (err != CELL_DEADLINE_EXCEEDED || cell_call_is_cancelled(call))
		return err;
	broker_break(broker, "the server has not answered a request in 20 s");
	return broker_check(call, broker);
}

static void *closing_run(void *userdata)
{
	struct closing *closing = userdata;

	closing->driver->close(closing->link);
	free(closing);
	return NULL;
}

/* A library may wait long for a server that is gone. The next link must not wait for that. */
static void link_close(struct broker *broker)
{
	struct closing *closing = malloc(sizeof *closing);
	struct broker_link *link = cell_steal(&broker->link);
	pthread_t thread;

	cursors_drop(broker);
	if (closing)
		*closing = (struct closing){ broker->driver, link };
	if (closing && thread_start(&thread, closing_run, closing) == 0) {
		pthread_detach(thread);
	} else {
		broker->driver->close(link);
		free(closing);
	}
}

static void link_open(struct cell_call *call, struct broker *broker,
		      struct secret_files *files)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct broker_settings settings = { 0 };
	int err = settings_read(call, broker, files, &settings);
	char quoted[CELL_ERROR_TEXT_MAX];

	if (!err && (err = broker->driver->connect(call, broker, &settings, &broker->link)))
		(void)cell_wrap(cell_error_slot(call), err, "no connection to %s",
				settings.servers);
	if (!err)
		cell_log(CELL_LOG_INFO, "link", "connected", "servers=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, settings.servers));
	broker->is_up = !err;
	broker->trouble = err ? *cell_error(call) : (struct cell_error){ 0 };
	cell_set_health(call, broker->trouble.text);
	cell_rewind(call, mark);
	/* The link may have broken meanwhile. */
	broker_wake(broker);
}

static void link_keep(struct cell_call *call, void *userdata)
{
	struct broker *broker = userdata;
	uint64_t pause_ms = 0;
	int err = 0;

	cell_idle_begin(call);
	do {
		struct secret_files files = { .certificate = -1, .credentials = -1 };

		link_open(call, broker, &files);
		pause_ms = backoff_next(broker->is_up ? 0 : pause_ms, PAUSE_FIRST_MS,
					PAUSE_MAX_MS);
		while (!err && (broker->is_up || broker->n_users))
			err = condition_wait(&broker->keeper, call);
		if (!err && broker->link)
			link_close(broker);
		fd_close(&files.certificate);
		fd_close(&files.credentials);
	} while (!err && cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
}

int link_enter(struct cell_call *call, struct broker *broker)
{
	int err = broker->is_kept ? 0 : cell_spawn_task(call, link_keep, broker);

	broker->is_kept |= !err;
	while (!err && !broker->is_up && !broker->trouble.code)
		err = condition_wait(&broker->news, call);
	err = err ?: broker_check(call, broker);
	broker->n_users += !err;
	return err;
}

int link_leave(struct broker *broker, int err)
{
	if (--broker->n_users == 0 && !broker->is_up)
		condition_wake(&broker->keeper);
	return err;
}
