/* Large bodies wait for memory: requests with their sender, answers before they are encoded.
 */
#include "crew.h"
#include "trial.h"

#include <cell/server.h>
#include <string.h>

#include "test.h"

#define BODY    ((size_t)1 << 20)
#define CALLERS 3

static unsigned n_held, n_most; /* the server's */

/* Answers with the most calls that there were at a time. */
static int hold(struct cell_call *call, void *self, const struct trial_blob *in,
		struct trial_blob *out)
{
	uint8_t *data = cell_arena_alloc(cell_arena(call), in->n_data);

	(void)self;
	if (!data)
		return cell_refuse(call, -ENOMEM, "%zu bytes", in->n_data);
	n_held++;
	n_most = n_held > n_most ? n_held : n_most;
	/* Whatever else has room begins meanwhile. */
	(void)cell_sleep_ms(call, 20);
	n_held--;
	memset(data, (int)n_most, in->n_data);
	*out = (struct trial_blob){ .n_data = in->n_data, .data = data };
	return 0;
}

static void serve(struct cell_call *call, void *self)
{
	static const struct trial_handlers handlers = { .echo = hold };

	cell_limit_large(call, *(const size_t *)self);
	ck_assert_int_eq(cell_serve(call, &trial_service, &handlers, NULL), 0);
}

static int ask(struct cell_call *call, void *self, const struct trial_blob *in,
	       struct trial_blob *out)
{
	static uint8_t bytes[BODY];

	(void)self;
	(void)in;
	return trial_echo(cell_to(call, "trial", 0),
			  &(struct trial_blob){ .n_data = BODY, .data = bytes }, out);
}

static void serve_caller(struct cell_call *call, void *self)
{
	static const struct trial_handlers handlers = { .echo = ask };

	(void)self;
	ck_assert_int_eq(cell_serve(call, &trial_service, &handlers, NULL), 0);
}

/* Of CALLERS at once, at a server with that LIMIT: how many it had at a time, at most. */
static unsigned most_with(size_t limit)
{
	static const char *const names[CALLERS] = { "one", "two", "three" };
	struct crew_member members[CALLERS + 1] = { { "trial", serve, &limit } };
	struct trial_echo_future futures[CALLERS];
	struct trial_blob out;
	unsigned most = 0;
	struct crew crew;

	for (size_t i = 0; i < CALLERS; i++)
		members[i + 1] = (struct crew_member){ names[i], serve_caller, NULL };
	crew_start(&crew, members, CALLERS + 1);
	for (size_t i = 0; i < CALLERS; i++)
		futures[i] = trial_echo_start(cell_to(crew.clients[0], names[i], 0),
					      &(struct trial_blob){ 0 });
	for (size_t i = 0; i < CALLERS; i++) {
		int r = trial_echo_wait(&futures[i], &out);

		ck_assert_msg(r == 0, "%s", cell_error(crew.clients[0])->text);
		ck_assert_uint_eq(out.n_data, BODY);
		ck_assert_uint_eq(out.data[0], out.data[BODY - 1]);
		most = out.data[0] > most ? out.data[0] : most;
	}
	crew_stop(&crew);
	return most;
}

/* Bodies of one connection come in turns: none of them waits for the end of another. */
static void many_on_one_connection(size_t limit)
{
	struct trial_echo_future futures[6];
	static uint8_t bytes[BODY];
	struct trial_blob out;
	struct crew crew;

	crew_start(&crew, &(struct crew_member){ "trial", serve, &limit }, 1);
	for (size_t i = 0; i < 6; i++)
		futures[i] = trial_echo_start(crew.clients[0],
					      &(struct trial_blob){ .n_data = BODY,
								    .data = bytes });
	for (size_t i = 0; i < 6; i++)
		ck_assert_ok(trial_echo_wait(&futures[i], &out), cell_error(crew.clients[0]));
	crew_stop(&crew);
}

TEST(requests_wait_until_there_is_room)
{
	ck_assert_uint_eq(most_with(BODY + BODY / 2), 1);
	/* One that is larger than the limit comes alone. */
	ck_assert_uint_eq(most_with(BODY / 2), 1);
	ck_assert_uint_gt(most_with(0), 1);
}

TEST(one_connection_ends_what_it_has_begun)
{
	many_on_one_connection(BODY / 2);
	many_on_one_connection(BODY + BODY / 2);
}
