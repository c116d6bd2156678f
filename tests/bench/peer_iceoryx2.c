/*
 * iceoryx2's request-response, spinning on both sides. The calls are in iceoryx2/src/lib.rs.
 * Its messages are plain structs in shared memory: it has no codec and no deadline.
 */
#include "bench.h"

#include <glob.h>
#include <stdio.h>
#include <unistd.h>

struct iceoryx2_client;

void iceoryx2_serve(const char *dir, const char *prefix, void (*on_ready)(void *),
		    void *userdata);
struct iceoryx2_client *iceoryx2_connect(const char *dir, const char *prefix);
void iceoryx2_call(struct iceoryx2_client *client, const char text[BENCH_TEXT_BYTES],
		   uint64_t number, char ret_reply[BENCH_REPLY_BYTES]);

/* The names of its shared memory begin with that of the pair's folder, which is unique. */
static const char *prefix_of(const struct bench_pair *pair)
{
	return strrchr(pair->dir, '/') + 1;
}

static void on_ready(void *pair)
{
	bench_ready(pair);
}

static void iox_serve(struct bench_pair *pair)
{
	iceoryx2_serve(pair->dir, prefix_of(pair), on_ready, pair);
}

static void iox_call(struct bench_pair *pair, uint64_t number)
{
	char reply[BENCH_REPLY_BYTES];

	iceoryx2_call(pair->state, BENCH_TEXT, number, reply);
	bench_check(reply, sizeof reply, number);
}

/* Peers end without destructors, so iceoryx2 would leave its shared memory behind. */
static void unlink_shared_memory(const struct bench_pair *pair)
{
	char pattern[sizeof pair->dir + 16];
	glob_t found;

	(void)snprintf(pattern, sizeof pattern, "/dev/shm/%s*", prefix_of(pair));
	if (glob(pattern, 0, NULL, &found) != 0)
		bench_die("no shared memory matches %s", pattern);
	for (size_t i = 0; i < found.gl_pathc; i++)
		(void)unlink(found.gl_pathv[i]);
	globfree(&found);
}

static void iox_connect(struct bench_pair *pair)
{
	pair->state = iceoryx2_connect(pair->dir, prefix_of(pair));
	iox_call(pair, 0); /* now both sides have mapped all that they need */
	unlink_shared_memory(pair);
}

static const struct bench_variant variants[] = {
	{ .name = "iceoryx2", .serve = iox_serve, .connect = iox_connect, .call = iox_call },
};

BENCH_MAIN(variants)
