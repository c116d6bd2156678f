/* A lasting thread for the commits of a store. */
#pragma once

#include <cell/call.h>
#include <pthread.h>
#include <semaphore.h>

/* A zeroed one is ready for use. Its thread starts with its first job. */
struct writer {
	pthread_t thread;
	sem_t wake;
	int done_fd;
	bool is_running;
	int (*fn)(void *); /* the job; NULL: it is idle, and a wake-up ends it */
	void *userdata;
	_Atomic int result;
};

/* Run FN on a thread and return its result. CALL waits for it, also if it is cancelled. */
int writer_run(struct writer *writer, struct cell_call *call, int (*fn)(void *),
	       void *userdata);

/* End the thread, which must be idle. WRITER may be used again. */
void writer_stop(struct writer *writer);
