/* A cell with a method for each kind of mistake. A comment marks the line of each. */
#include <assert.h>
#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/offload.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

[[cell::service("faulty")]];

struct [[cell::message]] word { [[validate::length(0, 64)]] const char *text; };

static char *volatile nowhere;
static void (*volatile no_function)(void);
static volatile int zero;
static volatile size_t eight = 8;
static char *volatile kept;

static __attribute__((noinline)) int poke(void *)
{
	*nowhere = 1; /* at: poke */
	return zero;
}

[[cell::handler, validate::checked]]
static int null(struct cell_call *call, const struct word *in)
{
	(void)cell_sleep_ms(call, 1);
	*nowhere = in->text[0]; /* at: null */
	return 0;
}

[[cell::handler]] static int jump(struct cell_call *)
{
	no_function(); /* at: jump */
	return 0;
}

[[cell::handler]] static int quit(struct cell_call *)
{
	abort(); /* at: quit */
}

[[cell::handler]] static int claim(struct cell_call *)
{
	assert(zero); /* at: claim */
	return 0;
}

[[cell::handler]] static int divide(struct cell_call *)
{
	return -(int)eight / zero; /* at: divide */
}

static __attribute__((noinline)) int descend(void *above)
{
	char room[512];

	return zero ? 0 : descend(room) + *(volatile char *)above;
}

[[cell::handler]] static int deep(struct cell_call *call)
{
	return descend(call);
}

static __attribute__((noinline)) int vast_frame(void)
{
	char room[32 << 20];

	kept = room;
	return *kept = 0;
}

[[cell::handler]] static int vast(struct cell_call *)
{
	return vast_frame();
}

[[cell::handler, resilience::timeout("5s")]]
static int load(struct cell_call *)
{
	return *(int *)nowhere; /* at: load */
}

[[cell::handler, resilience::timeout("5s")]]
static int tail(struct cell_call *, const struct word *in)
{
	return strcmp(nowhere, in->text); /* at: tail */
}

[[cell::handler]] static int plain(struct cell_call *, const struct word *in)
{
	return strcoll(nowhere, in->text); /* at: plain */
}

[[cell::handler]] static int library(struct cell_call *call)
{
	kept = cell_arena_strdup(cell_arena(call), nowhere); /* at: library */
	return 0;
}

[[cell::handler]] static int offload(struct cell_call *call)
{
	return cell_offload(call, poke, NULL);
}

[[cell::handler]] static int sink(struct cell_call *call)
{
	return cell_offload(call, descend, call);
}

static void *thread_run(void *)
{
	return poke(NULL) ? nowhere : NULL;
}

[[cell::handler]] static int thread(struct cell_call *)
{
	pthread_t id;

	return -(pthread_create(&id, NULL, thread_run, NULL) || pthread_join(id, NULL));
}

static void task_run(struct cell_call *, void *)
{
	zero = poke(NULL);
}

static int task_await(struct cell_call *call, void *)
{
	(void)cell_spawn_task(call, task_run, NULL);
	return cell_sleep_ms(call, 60000);
}

/* This method waits with another call than its own, and is not the one that crashes. */
[[cell::handler]] static int task(struct cell_call *call)
{
	return cell_call_apart(call, task_await, NULL);
}

[[cell::handler]] static int leak(struct cell_call *call)
{
	kept = strdup("lost"); /* at: leak */
	kept = NULL;
	return cell_sleep_ms(call, 1);
}

[[cell::handler]] static int overrun(struct cell_call *call)
{
	char *block = cell_arena_alloc(cell_arena(call), eight - 3);

	(void)cell_sleep_ms(call, 1);
	block[eight - 3] = 1; /* at: overrun */
	return 0;
}

[[cell::handler]] static int echo(struct cell_call *call, const struct word *in, struct word *out)
{
	out->text = cell_arena_strdup(cell_arena(call), in->text); /* at: echo */
	return cell_sleep_ms(call, 1);
}
