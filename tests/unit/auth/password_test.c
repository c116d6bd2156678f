#include "test.h"

#include "auth/password.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/origin.h>
#include <sodium.h>

static struct hashers hashers;
static struct cell_event started, ended;
static unsigned n_started, n_ended;

struct login {
	struct cell_call *task;
	int result;
	enum cell_origin origin;
	unsigned place;
};

static void login_task(struct cell_call *call, void *userdata)
{
	struct login *login = userdata;

	login->task = call;
	n_started++;
	cell_event_set(&started);
	login->result = password_verify(&hashers, call, "open sesame", "");
	login->origin = cell_error_origin(call, login->result);
	login->place = ++n_ended;
	cell_event_set(&ended);
}

/* One hashes, two may wait. The first or the second caller gives up. */
TEST(passwords_wait_in_order_and_give_their_turn_back, .times = 2)
{
	struct cell_call *call = cell_open("test");
	struct login logins[4] = { 0 };

	ck_assert_int_ge(sodium_init(), 0);
	hashers_init(&hashers, 1, 2);
	for (unsigned i = 0; i < 4; i++)
		ck_assert_int_eq(cell_spawn_task(call, login_task, &logins[i]), 0);
	while (n_started < 4)
		ck_assert_int_eq(cell_event_wait(call, &started), 0);
	cell_task_cancel(logins[_i].task);
	while (n_ended < 4)
		ck_assert_int_eq(cell_event_wait(call, &ended), 0);

	ck_assert_int_eq(logins[_i].result, CELL_CANCELLED);
	ck_assert_int_eq(logins[!_i].result, CELL_UNAUTHENTICATED);
	ck_assert_int_eq(logins[2].result, CELL_UNAUTHENTICATED);
	ck_assert_uint_eq(logins[2].place, 4);
	ck_assert_int_eq(logins[3].result, CELL_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(logins[3].origin, CELL_ORIGIN_SERVER);
	ck_assert_uint_eq(hashers.n_free, 1);
	ck_assert_uint_eq(hashers.n_waiting, 0);
	cell_close(call);
}
