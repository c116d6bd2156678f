/* A workflow whose versions differ in their marks, or in the input of a step. */
#include <cell/jobs.h>

[[cell::service("trip")]];

struct [[cell::message, security::subject(id, of = "club/member")]] booking {
	uint64_t id;
	[[security::pii]] const char *name;
	const char *note;
	uint32_t seats;
};

[[jobs::step]]
static int pay(struct cell_call *call, const struct booking *in)
{
	return in->seats ? 0 : cell_refuse(call, CELL_INVALID_ARGUMENT, "no seats");
}

[[jobs::workflow(unique = "{id}")]]
static int book(struct cell_call *call, const struct booking *in)
{
	struct booking booking = *in;

	booking.seats = 1;
	return pay(call, &booking) ?: jobs_await(call, "end", NULL, NULL);
}
