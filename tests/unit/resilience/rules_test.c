#include "resilience/client/rules.h"

#include "test.h"

#define SECOND (1000 * MS)

static struct circuit opened(uint32_t probes)
{
	struct circuit circuit = { 2, probes, .open_ns = SECOND };

	for (int i = 0; i < 2; i++) {
		ck_assert(circuit_admit(&circuit, 0));
		circuit_judge(&circuit, circuit.generation, VERDICT_FAILURE, 0);
	}
	ck_assert_int_eq(circuit.state, CIRCUIT_OPEN);
	return circuit;
}

TEST(an_open_breaker_lets_only_its_probes_through_and_closes_when_all_succeed)
{
	struct circuit circuit = opened(2);

	ck_assert(!circuit_admit(&circuit, SECOND));
	ck_assert(circuit_admit(&circuit, SECOND + 1));
	ck_assert(circuit_admit(&circuit, SECOND + 1));
	ck_assert(!circuit_admit(&circuit, SECOND + 1));
	circuit_judge(&circuit, circuit.generation, VERDICT_SUCCESS, SECOND + 2);
	ck_assert(!circuit_admit(&circuit, SECOND + 2));
	circuit_judge(&circuit, circuit.generation, VERDICT_SUCCESS, SECOND + 2);
	ck_assert_int_eq(circuit.state, CIRCUIT_CLOSED);
	ck_assert_uint_eq(circuit.n_refused, 3);
}

TEST(a_failed_probe_opens_it_again_and_a_late_verdict_counts_for_nothing)
{
	struct circuit circuit = opened(1);

	ck_assert(circuit_admit(&circuit, 2 * SECOND));
	circuit_judge(&circuit, 0, VERDICT_SUCCESS, 2 * SECOND);
	ck_assert_int_eq(circuit.state, CIRCUIT_HALF_OPEN);
	circuit_judge(&circuit, circuit.generation, VERDICT_FAILURE, 2 * SECOND);
	ck_assert(!circuit_admit(&circuit, 3 * SECOND));
	ck_assert_uint_eq(circuit.n_opened, 2);
}

TEST(a_probe_that_hangs_or_is_cancelled_gives_up_its_place)
{
	struct circuit circuit = opened(1);
	uint64_t slow;

	ck_assert(circuit_admit(&circuit, 2 * SECOND));
	slow = circuit.generation;
	ck_assert(!circuit_admit(&circuit, 3 * SECOND));
	ck_assert(circuit_admit(&circuit, 3 * SECOND + 1));
	ck_assert(!circuit_admit(&circuit, 3 * SECOND + 2));
	circuit_judge(&circuit, circuit.generation, VERDICT_NONE, 3 * SECOND + 2);
	ck_assert(circuit_admit(&circuit, 3 * SECOND + 2));
	circuit_judge(&circuit, slow, VERDICT_SUCCESS, 4 * SECOND);
	ck_assert_int_eq(circuit.state, CIRCUIT_CLOSED);
}

TEST(a_budget_has_ten_attempts_and_then_what_calls_and_time_earn)
{
	struct budget budget = { 0 };
	unsigned n = 0;

	for (int i = 0; i < 1001; i++) {
		budget_earn(&budget, 10);
		while (budget_spend(&budget, 0))
			n++;
	}
	ck_assert_uint_eq(n, 110);
	ck_assert(!budget_spend(&budget, 9 * SECOND));
	ck_assert(budget_spend(&budget, 10 * SECOND));
	for (n = 0; budget_spend(&budget, UINT64_MAX); n++)
		continue;
	ck_assert_uint_eq(n, 10);
}

TEST(pauses_double_up_to_their_limit_and_vary_by_half)
{
	ck_assert_uint_eq(pause_ms(0, 100, 1000, 0), 100);
	ck_assert_uint_eq(pause_ms(2, 100, 1000, 0), 400);
	ck_assert_uint_eq(pause_ms(2, 100, 1000, 200), 200);
	ck_assert_uint_eq(pause_ms(2, 100, 1000, 201), 400);
	ck_assert_uint_eq(pause_ms(70, 100, 1000, 0), 1000);
}
