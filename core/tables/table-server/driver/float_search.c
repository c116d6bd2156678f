/*
 * An engine compares the doubles that it has stored. So a search for 19.99f misses the double
 * 19.99, although a read shows that as the same float. Such a search is refused.
 */
#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/float_member.h>
#include <math.h>

/* As nextafter() towards the infinity END. The cells link no libm. */
static double double_next(double real, float end)
{
	union {
		double real;
		uint64_t bits;
	} it = { real == 0 ? copysign(0, (double)end) : real };

	it.bits += !signbit(it.real) == !signbit(end) ? 1 : UINT64_MAX;
	return it.real;
}

static float float_next(float real, float end)
{
	union {
		float real;
		uint32_t bits;
	} it = { real == 0 ? copysignf(0, end) : real };

	it.bits += !signbit(it.real) == !signbit(end) ? 1 : UINT32_MAX;
	return it.real;
}

/* A double rounds to infinity as if that were the next power of two. */
static double finite_of(float real)
{
	if (isinf(real))
		return copysign(0x1p128, (double)real);
	return (double)real;
}

/* The last double in the direction END that rounds to REAL. */
static double last_rounded(float real, float end)
{
	const double half = (finite_of(real) + finite_of(float_next(real, end))) / 2;

	return (float)half == real ? half : double_next(half, -end);
}

/* BOUND gives column K of the key. Look for doubles beside it, in the direction END. */
static int side_check(struct driver_session *s, const struct driver_scan *search,
		      const struct value *bound, size_t k, float end)
{
	const struct driver_view *view = search->view;
	const size_t i = search->key->columns[k];
	const size_t size = view->schema->n_columns * sizeof *bound;
	const float real = (float)bound[i].real;
	struct value *near, *far;
	struct driver_scan beside = { .view = view,
				      .key = search->key,
				      .n_from = k + 1,
				      .n_to = k + 1,
				      .n_fixed = k,
				      .limit = 1 };
	uint64_t n = 0;
	int r;

	if (bound[i].kind != VALUE_REAL || !float_may_be_double(view, i) || isnan(real) ||
	    real == end)
		return 0;
	near = arena_copy(cell_arena(s->call), bound, size);
	far = arena_copy(cell_arena(s->call), bound, size);
	if (!near || !far)
		return no_memory(cell_error_slot(s->call), "a search in %s", view->name);
	near[i].real = double_next((double)real, end);
	far[i].real = last_rounded(real, end);
	beside.from = end < 0 ? far : near;
	beside.to = end < 0 ? near : far;
	r = s->driver->ops->count(s, &beside, &n);
	if (r || !n)
		return r;
	r = float_note(view, i, cell_error_slot(s->call));
	if (r)
		return r;
	return cell_refuse(
		s->call, CELL_FAILED_PRECONDITION,
		"%s.%s: the search would miss a stored number that a float rounds; "
		"make that member a double",
		view->name, view->columns[i].name);
}

int driver_floats_check(struct driver_session *s, const struct driver_scan *search)
{
	int r = 0;

	for (size_t k = 0; !r && k < search->n_from; k++)
		r = side_check(s, search, search->from, k, -INFINITY);
	for (size_t k = 0; !r && k < search->n_to; k++)
		r = side_check(s, search, search->to, k, INFINITY);
	return r;
}
