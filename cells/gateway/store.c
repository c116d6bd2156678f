/*
 * Files are written by a thread, one at a time: fsync may take long, and the gateway has
 * pings to answer. Who waits for a file waits for a text at least as new as the one it gave.
 */
#include "store.h"

#include "history.h"
#include "store_text.h"

#include <cell/internal/file.h>
#include <cell/internal/list.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cell/cell.h>
#include <limits.h>

/* What is too long is read a little too far. */
#define TEXT_SIZE (STORE_TEXT_MAX + 2)

struct waiter {
	struct list link;
	struct cell_event event;
};

/* Texts of a file are numbered. */
struct file {
	const char *name;
	char *next; /* to be written; NULL: all is */
	uint64_t n_given, n_written, n_failed;
	struct cell_error err; /* of n_failed */
};

struct store {
	char *folder;
	int dir;
	struct file members, settings, history;
	struct list waiters;
	bool is_closed;
	struct ev_loop *loop;
	struct ev_io done;
	/* The thread's, while it runs. */
	pthread_t thread;
	bool has_thread;
	struct file *writing; /* NULL: it does not run */
	uint64_t number;
	char *text;
	struct cell_error err;
};

/* ---- files ---------------------------------------------------------------------- */

/* *ret_text is the caller's; NULL: there is no such file. */
static int text_read(int dir, const char *name, char **ret_text, struct cell_error *err)
{
	int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char *text;
	ssize_t n;

	*ret_text = NULL;
	if (fd < 0)
		return errno == ENOENT
			       ? 0
			       : cell_fail(err, -errno, "%s: %s", name, strerror(errno));
	text = malloc(TEXT_SIZE);
	n = text ? file_read_text_fd(fd, text, TEXT_SIZE) : -ENOMEM;
	(void)close(fd);
	if (n >= 0 && n <= STORE_TEXT_MAX && !memchr(text, '\0', (size_t)n)) {
		text[n] = '\0';
		*ret_text = text;
		return 0;
	}
	free(text);
	return n < 0 ? cell_fail(err, (int)n, "%s: %s", name, strerror((int)-n))
		     : cell_fail(err, CELL_DATA_LOSS, "%s: no text, or longer than %d bytes",
				 name, STORE_TEXT_MAX);
}

/* ---- opening, reading ----------------------------------------------------------- */

int store_open(struct store **ret_store, const char *folder, struct cell_error *err)
{
	struct store *store = calloc(1, sizeof *store);

	if (!store)
		return no_memory(err, "the state folder");
	list_init(&store->waiters);
	store->members.name = "members";
	store->settings.name = "gateway.conf";
	store->history.name = "history";
	store->done.fd = -1;
	store->folder = strdup(folder);
	store->dir = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (store->dir < 0 || !store->folder) {
		int r = cell_fail(err, store->folder ? -errno : -ENOMEM, "%s: %s", folder,
				  strerror(errno));

		store_close(store);
		return r;
	}
	*ret_store = store;
	return 0;
}

/* "3: why" becomes "/var/lib/…/members:3: why", as compilers say it. */
static int say_where(const struct store *store, const struct file *file, int r,
		     struct cell_error *err)
{
	struct cell_error line = { 0 };

	if (r == 0 || !err)
		return r;
	line = *err;
	return cell_fail(err, r, "%s/%s:%s", store->folder, file->name, line.text);
}

int store_read_roster(struct store *store, struct roster *roster, struct cell_error *err)
{
	char *text;
	int r = text_read(store->dir, store->members.name, &text, err);

	if (text)
		r = say_where(store, &store->members, store_parse_roster(roster, text, err),
			      err);
	free(text);
	return r;
}

int store_read_settings(struct store *store, struct store_settings *ret_settings,
			struct cell_error *err)
{
	char *text;
	int r = text_read(store->dir, store->settings.name, &text, err);

	*ret_settings = (struct store_settings){ 0 };
	if (text) {
		char path[PATH_MAX];

		(void)snprintf(path, sizeof path, "%s/%s", store->folder,
			       store->settings.name);
		r = store_parse_settings(ret_settings, path, text, err);
	}
	free(text);
	return r;
}

int store_read_history(struct store *store, struct history *history, struct cell_error *err)
{
	char *text;
	int r = text_read(store->dir, store->history.name, &text, err);

	if (text)
		r = say_where(store, &store->history, history_parse(history, text, err), err);
	free(text);
	return r;
}

/* ---- writing -------------------------------------------------------------------- */

static void *run(void *userdata)
{
	struct store *store = userdata;

	store->err.code = 0;
	(void)file_replace(store->folder, store->writing->name, store->text, &store->err);
	(void)eventfd_write(store->done.fd, 1);
	return NULL;
}

/* The thread has ended: tell who waits. */
static void finish(struct store *store)
{
	struct file *file = store->writing;
	struct waiter *waiter;

	free(store->text);
	store->text = NULL;
	store->writing = NULL;
	if (store->err.code) {
		file->n_failed = store->number;
		file->err = store->err;
	} else {
		file->n_written = store->number;
	}
	list_walk(waiter, &store->waiters, struct waiter, link) {
		cell_event_set(&waiter->event);
	}
}

static void begin(struct store *store)
{
	struct file *file = store->members.next ? &store->members : &store->settings;

	if (!file->next)
		file = &store->history;
	if (store->writing || !file->next)
		return;
	store->writing = file;
	store->text = cell_steal(&file->next);
	store->number = file->n_given;
	store->has_thread = thread_start(&store->thread, run, store) == 0;
	/* Better slowly than not at all. */
	if (!store->has_thread)
		(void)run(store);
}

static void thread_join(struct store *store)
{
	if (store->has_thread)
		(void)pthread_join(store->thread, NULL);
	store->has_thread = false;
}

static void on_done(struct ev_loop *, struct ev_io *watcher, int)
{
	struct store *store = cell_container_of(watcher, struct store, done);
	eventfd_t n;

	(void)eventfd_read(watcher->fd, &n);
	thread_join(store);
	finish(store);
	begin(store);
}

static int watch(struct store *store, struct cell_call *call, struct cell_error *err)
{
	int fd;

	if (store->loop)
		return 0;
	fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (fd < 0)
		return cell_fail(err, -errno, "no event: %s", strerror(errno));
	store->loop = cell_loop_ev(call);
	ev_io_init(&store->done, on_done, fd, EV_READ);
	ev_io_start(store->loop, &store->done);
	return 0;
}

/* The program may end while the disk hangs: who waits for it hears that after the store has
 * been closed. */
static void store_unref(struct store *store)
{
	if (store->is_closed && list_is_empty(&store->waiters))
		free(store);
}

/* TEXT is ours. */
static int write_text(struct store *store, struct cell_call *call, struct file *file,
		      char *text, struct cell_error *err)
{
	uint64_t number = ++file->n_given;
	struct waiter waiter = { 0 };
	int r = watch(store, call, err);

	if (!text || r < 0) {
		free(text);
		return r < 0 ? r : cell_fail(err, -ENOMEM, "%s: no memory", file->name);
	}
	free(file->next);
	file->next = text;
	begin(store);
	list_append(&store->waiters, &waiter.link);
	while (r == 0 && file->n_written < number && file->n_failed < number)
		r = cell_event_wait(call, &waiter.event);
	list_unlink(&waiter.link);
	if (r < 0) {
		r = cell_fail(err, r, "%s is still being written", file->name);
	} else if (file->n_written < number) {
		r = file->err.code;
		if (err)
			*err = file->err;
	}
	store_unref(store);
	return r;
}

int store_write_roster(struct store *store, struct cell_call *call,
		       const struct roster *roster, struct cell_error *err)
{
	return write_text(store, call, &store->members, store_print_roster(roster), err);
}

int store_write_settings(struct store *store, struct cell_call *call,
			 const struct store_settings *settings, struct cell_error *err)
{
	return write_text(store, call, &store->settings, store_print_settings(settings), err);
}

int store_write_history(struct store *store, struct cell_call *call,
			const struct history *history, struct cell_error *err)
{
	return write_text(store, call, &store->history, history_print(history), err);
}

/* What was given is written, though nobody waits any more. */
static int write_rest(struct store *store, struct file *file)
{
	struct cell_error err = { 0 };

	if (file->next && file_replace(store->folder, file->name, file->next, &err) < 0)
		cell_log(CELL_LOG_ERR, "store", "write_failed", "reason=\"%s\"", err.text);
	free(cell_steal(&file->next));
	return err.code;
}

int store_write_history_now(struct store *store, const struct history *history)
{
	char *text = history_print(history);

	if (!text)
		return -ENOMEM;
	thread_join(store);
	free(store->history.next);
	store->history.next = text;
	return write_rest(store, &store->history);
}

void store_close(struct store *store)
{
	if (!store)
		return;
	thread_join(store);
	(void)write_rest(store, &store->members);
	(void)write_rest(store, &store->settings);
	(void)write_rest(store, &store->history);
	if (store->loop) {
		ev_io_stop(store->loop, &store->done);
		(void)close(store->done.fd);
	}
	free(store->text);
	if (store->dir >= 0)
		(void)close(store->dir);
	free(store->folder);
	store->is_closed = true;
	store_unref(store);
}
