#include "holder.h"

/* An owner that rests serves as well as one that is fit. */
static enum holder_fitness readiness(const struct holder *holder)
{
	return holder->fitness == HOLDER_FIT ? HOLDER_RESTS : holder->fitness;
}

/* Readiness comes before room: a full leader still serves reads and deletes. */
static bool serves_better(const struct holder *a, const struct holder *b)
{
	if (readiness(a) != readiness(b))
		return readiness(a) > readiness(b);
	return a->room < b->room;
}

bool holder_is_better(const struct holder *a, const struct holder *b)
{
	if (!b->member || serves_better(a, b))
		return true;
	if (serves_better(b, a))
		return false;
	if (a->fitness != b->fitness)
		return a->fitness > b->fitness;
	return a->leads < b->leads;
}

bool holder_must_yield(const struct holder *leader, const struct holder *other)
{
	return other->member && serves_better(other, leader);
}
