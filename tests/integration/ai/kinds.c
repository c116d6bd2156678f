/* Each kind of parameter. Only the functions named bad_ have a fault. */
#include "kinds.h"

#include <assert.h>
#include <string.h>

enum color { RED, GREEN, BLUE };

struct [[cell::message]] item {
	[[validate::range(1, 1000)]] int32_t count;
	[[validate::range(0.1, 0.3)]] float share;
	[[validate::range(null, -5)]] int64_t debt;
	[[validate::one_of(GREEN, BLUE)]] enum color color;
};

struct [[cell::message]] order {
	[[validate::email]] const char *email;
	[[validate::characters(2, 8)]] const char *name;
	[[validate::one_of("EUR", "USD")]] char currency[3];
	[[validate::length(2, 2)]] char country[2];
	size_t n_items;
	[[validate::length(1, 4)]] const struct item *items;
	size_t n_tags;
	[[validate::characters(1, 3)]] const char *const *tags;
	const struct item *gift;
};

struct [[cell::service("bank")]] bank {
	int64_t sold[1000];
};

struct [[db::table]] note {
	[[db::key]] uint64_t id;
};

struct link {
	const struct link *next;
	bool flags[3];
};

[[cell::handler, ai::test]]
static int keeps_rules(struct cell_call *call, const struct order *in, struct item *out)
{
	assert(order_check(call, in) == 0);
	assert(out->count == 0);
	return note_put(call, &(struct note){ .id = 1 });
}

[[cell::handler, validate::checked, ai::test]]
static int bad_edge(struct cell_call *, struct bank *bank, const struct item *in)
{
	bank->sold[in->count]++;
	return 0;
}

[[validate::checked, ai::review, ai::test]]
static int bad_wrapped(struct cell_call *, const struct order *in)
{
	return in->gift ? 0 : in->gift->count;
}

[[cell::handler, ai::test]]
static int stream(struct cell_call *, struct item_sink *)
{
	return 0;
}

[[ai::test]]
static double arrays(const double a[], const double *b, int n, const float corner[4],
		     struct link link)
{
	double sum = corner[3];

	for (int i = 0; i < n; i++)
		sum += a[i] * b[i];
	for (const struct link *at = &link; at; at = at->next)
		sum += at->flags[2];
	return sum;
}

[[ai::test]]
static void bad_copy(char *out, size_t size, const char *text)
{
	if (strlen(text) <= size)
		strcpy(out, text);
}

[[ai::test]]
static void bad_loop(unsigned n)
{
	while (n != 0)
		n -= 2;
}
