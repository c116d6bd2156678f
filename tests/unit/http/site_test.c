/* When certificates are ordered, why an order has failed, and how long balancers take. */
#include "http/site/plan.h"
#include "http/site/probes.h"
#include "http/site/problem.h"

#include "test.h"

#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <stdlib.h>

#define MINUTE_MS UINT64_C(60000)
#define NOW_MS    UINT64_C(1800000000000) /* Fri, 15 Jan 2027 08:00:00 GMT */
#define LIMITED                                                                              \
	"{\"type\": \"urn:ietf:params:acme:error:rateLimited\", \"detail\": \"a\\nb\"}"

static const char *directory(const char *host, const char *acme)
{
	const struct ops_site site = { .acme = acme, .acme_root = "" };

	return plan_spec(&site, host).directory ?: "none";
}

TEST(the_default_ca_is_never_asked_for_a_reserved_name)
{
	ck_assert_str_eq(directory("shop.example.org", ""), "none");
	ck_assert_str_eq(directory("example.com", ""), "none");
	ck_assert_str_eq(directory("a.b.test", ""), "none");
	ck_assert_str_eq(directory("shop", ""), "none");
	ck_assert_str_eq(directory("myexample.org", ""), ACME_DEFAULT);
	ck_assert_str_eq(directory("myexample.org", "off"), "none");
	ck_assert_str_eq(directory("shop.example.org", "https://ca/dir"), "https://ca/dir");
}

TEST(a_certificate_is_renewed_after_two_thirds)
{
	ck_assert_int_eq(plan_renewal_s(1000, 1090), 1060);
}

TEST(no_hour_has_more_than_five_attempts_and_they_never_end)
{
	const struct site_spec spec = { .host = "a.org", .directory = "d", .root = "" };
	struct http_attempt last = { .reason = "" };
	uint64_t began_ms[64];
	size_t n = 0;

	for (uint64_t at_ms = NOW_MS; at_ms < NOW_MS + 48 * 60 * MINUTE_MS; at_ms += 1000) {
		if (!plan_may_order(&spec, &last, at_ms))
			continue;
		last = plan_attempt(&spec, &last, "n", at_ms);
		ck_assert_uint_lt(n, 64);
		began_ms[n++] = at_ms;
	}
	for (size_t i = 5; i < n; i++)
		ck_assert_uint_gt(began_ms[i] - began_ms[i - 5], 60 * MINUTE_MS);
	ck_assert_uint_eq(began_ms[n - 1] - began_ms[n - 2], 6 * 60 * MINUTE_MS);
}

TEST(the_ca_can_lengthen_a_pause_but_not_shorten_it)
{
	ck_assert_uint_eq(plan_pause_ms(1, 1000), 2 * MINUTE_MS);
	ck_assert_uint_eq(plan_pause_ms(1, 600 * MINUTE_MS), 600 * MINUTE_MS);
	ck_assert_uint_eq(plan_pause_ms(1, UINT64_MAX), MINUTE_MS * 60 * 24 * 7);
}

TEST(another_root_ends_a_pause_unless_the_ca_has_set_it)
{
	struct site_spec spec = { .host = "a.org", .directory = "d", .root = "" };
	struct http_attempt last =
		plan_attempt(&spec, &(struct http_attempt){ 0 }, "n", NOW_MS);

	last.reason = "not trusted";
	ck_assert(!plan_may_order(&spec, &last, NOW_MS));
	spec.root = "another";
	ck_assert(plan_may_order(&spec, &last, NOW_MS));
	last.is_limited = true;
	ck_assert(!plan_may_order(&spec, &last, NOW_MS));
}

TEST(a_problem_has_its_kind_its_time_and_one_line)
{
	struct problem it =
		problem_read(LIMITED, "HTTP/2 429\r\nRetry-After: 90\r\n", "x", NOW_MS);

	ck_assert_int_eq(it.kind, PROBLEM_LIMIT);
	ck_assert_uint_eq(it.retry_after_ms, 90000);
	ck_assert_str_eq(it.reason, "the CA says rateLimited: a b");
	it = problem_read(LIMITED, "HTTP/2 429\nretry-after: Fri, 15 Jan 2027 09:00:00 GMT\n",
			  "", NOW_MS);
	ck_assert_uint_eq(it.retry_after_ms, 60 * MINUTE_MS);
	it = problem_read("<html>", "x\nRetry-After: soon", "curl: (7) no\nERROR: more",
			  NOW_MS);
	ck_assert_int_eq(it.kind, PROBLEM_OTHER);
	ck_assert_uint_eq(it.retry_after_ms, 0);
	ck_assert_str_eq(it.reason, "curl: (7) no");
	ck_assert_str_ne(problem_read("", "", "", NOW_MS).reason, "");
}

TEST(the_slowest_balancer_that_still_asks_sets_the_wait)
{
	struct probes probes = { 0 };

	probes_note(&probes, "10.0.0.1", NOW_MS);
	ck_assert_uint_eq(probes_notice_ms(&probes, NOW_MS), 0);
	probes_note(&probes, "10.0.0.2", NOW_MS + 1900);
	probes_note(&probes, "10.0.0.1", NOW_MS + 2000);
	probes_note(&probes, "10.0.0.2", NOW_MS + 2000);
	ck_assert_uint_eq(probes_notice_ms(&probes, NOW_MS + 2000), 7000);
	ck_assert_uint_eq(probes_notice_ms(&probes, NOW_MS + 9001), 0);
	probes_note(&probes, "10.0.0.1", NOW_MS + 32000);
	ck_assert_uint_eq(probes_notice_ms(&probes, NOW_MS + 32000), PROBES_NOTICE_MAX_MS);
}

static void format_read(const char *name, const struct cell_message_type *type, void *ret)
{
	static struct cell_arena arena;
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/site-1/%s",
					     getenv("CELL_TOP") ?: ".", name);
	char *bytes;
	size_t len;

	ck_assert_int_eq(path_read(path, 4096, &arena, &bytes, &len, NULL), 0);
	ck_assert_int_eq(message_decode(&arena, type,
					(struct cell_bytes){ len, (uint8_t *)bytes }, ret,
					NULL),
			 0);
}

TEST(the_secrets_of_format_1_are_found_and_read)
{
	const struct site_spec spec = { .host = "shop.example.org",
					.directory = "https://10.77.0.100:14000/dir" };
	struct http_attempt attempt;
	struct http_issued issued;

	ck_assert_uint_eq(plan_id(&spec), UINT64_C(0xe876fa203bcff825));
	format_read("certificate", &http_issued_type, &issued);
	ck_assert_str_eq(issued.chain, "the chain");
	ck_assert_str_eq(issued.key, "the key");
	format_read("order", &http_attempt_type, &attempt);
	ck_assert(attempt.number == 2 && attempt.root == 7 && attempt.is_limited);
	ck_assert_uint_eq(attempt.retry_ms, NOW_MS);
	ck_assert_str_eq(attempt.node, "one");
	ck_assert_str_eq(attempt.reason, "too many");
	ck_assert_str_eq(attempt.challenge, "a.b");
}
