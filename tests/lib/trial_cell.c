/*
 * A cell for tests that serves Trial (trial.proto).
 *
 *	trial_cell [OTHER] [WORD ...]
 *
 * Nested calls Sleep of the cell OTHER. Forth, too, goes to OTHER, with one byte less, until
 * none is left: so two such cells call each other to any depth.
 *
 * Echo of "crash" crashes, and Echo of "crash other" sends that to OTHER. Echo of "thread"
 * waits for a new thread that calls OTHER, and Echo of "same thread" for one that stays.
 * Echo of "compute" keeps the thread for 2 ms.
 */
#include "trial.h"

#include <core.cell.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *other = "trial";

static int nested(struct cell_call *call, void *self, const struct trial_delay *in,
		  struct trial_slept *out)
{
	struct trial *trial = self;
	int r = trial_sleep(cell_to(call, other, 0), in, out);

	if (r < 0) {
		trial->last = (struct trial_slept){
			.status = r, .cancelled = cell_call_is_cancelled(call),
		};
		return r;
	}
	out->nested_left_ms = out->left_ms;
	out->left_ms = cell_call_left_ns(call) / 1000000;
	return 0;
}

static int forth(struct cell_call *call, void *self, const struct trial_blob *in,
		 struct trial_blob *out)
{
	struct trial_blob less = { .n_data = in->n_data - 1, .data = in->data };

	(void)self;
	if (in->n_data == 0) {
		*out = (struct trial_blob){ 0 };
		return 0;
	}
	return trial_forth(cell_to(call, other, 0), &less, out);
}

/* Not raise(): pid 1 of a namespace is deaf to its own signals. */
static int crash(struct cell_call *call, void *self)
{
	volatile uintptr_t nowhere = 8;

	(void)call;
	(void)self;
	(void)signal(SIGSEGV, SIG_DFL);
	*(volatile int *)nowhere = 1;
	return 0;
}

static struct cell_error thread_error;
static sem_t thread_go, thread_done;

static void *call_other(void *stays)
{
	struct cell_call *call = cell_open("thread");
	struct trial_blob blob;

	do {
		/* This goes over the thread's control connection. */
		struct core_list_request list = { .cell = other, .after_name = "" };
		struct core_instance_page page;

		(void)sem_wait(&thread_go);
		thread_error.code = 0;
		if (core_list_instances(call, &list, &page) < 0 ||
		    trial_once(cell_to(call, other, 0), &(struct trial_blob){ 0 }, &blob) < 0)
			thread_error = *cell_error(call);
		if (!stays)
			cell_close(call);
		(void)sem_post(&thread_done);
	} while (stays);
	return NULL;
}

/* The main thread is blocked meanwhile. */
static int call_in_thread(struct cell_call *call, bool stays)
{
	static bool has_stayer;
	pthread_t thread;

	if (!has_stayer) {
		if (pthread_create(&thread, NULL, call_other, stays ? &has_stayer : NULL) !=
		    0)
			return cell_refuse(call, CELL_INTERNAL, "no thread");
		(void)pthread_detach(thread);
	}
	has_stayer |= stays;
	(void)sem_post(&thread_go);
	(void)sem_wait(&thread_done);
	return thread_error.code
		       ? cell_refuse(call, thread_error.code, "%s", thread_error.text)
		       : 0;
}

static bool says(const struct trial_blob *blob, const char *text)
{
	return blob->n_data == strlen(text) && memcmp(blob->data, text, blob->n_data) == 0;
}

static int echo(struct cell_call *call, void *self, const struct trial_blob *in,
		struct trial_blob *out)
{
	if (says(in, "crash"))
		return crash(call, self);
	if (says(in, "compute"))
		(void)usleep(2000);
	if (says(in, "crash other"))
		return trial_echo(cell_to(call, other, 0),
				  &(struct trial_blob){ .n_data = 5, .data = in->data }, out);
	if (says(in, "thread") || says(in, "same thread"))
		return call_in_thread(call, says(in, "same thread"));
	return trial_handlers.echo(call, self, in, out);
}

int main(int argc, char **argv)
{
	struct trial_handlers handlers = trial_handlers;
	struct trial trial = { 0 };
	struct cell_call *call = cell_open("trial");
	int err;

	(void)sem_init(&thread_go, 0, 0);
	(void)sem_init(&thread_done, 0, 0);
	handlers.echo = echo;
	handlers.nested = nested;
	handlers.forth = forth;
	handlers.crash = crash;
	if (argc > 1)
		other = argv[1];
	err = cell_serve(call, &trial_service, &handlers, &trial);
	return cell_exit(call, err ? err : cell_loop_run(call));
}
