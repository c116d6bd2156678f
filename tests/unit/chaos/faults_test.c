#include "chaos/faults.h"

#include <stdio.h>
#include <string.h>

#include "test.h"

#define MS 1000000ull

static struct faults faults;
static struct cell_error err;

static const struct path_settings *settings(const char *address,
					    enum faults_protocol protocol, bool is_in)
{
	return &faults_path(&faults, address, protocol, is_in)->settings;
}

static void setup(void)
{
	faults_init(&faults, 1);
}

TEST_DEFAULTS(.before = setup);

TEST(an_order_holds_everywhere_unless_it_says_where)
{
	ck_assert_int_eq(faults_order(&faults, "delay 20ms", &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "  delay in\t1.5s\r\n", &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "cut udp out", &err), FAULTS_DONE);
	ck_assert_uint_eq(settings("", FAULTS_UDP, false)->delay_ns, 20 * MS);
	ck_assert_uint_eq(settings("", FAULTS_TCP, false)->delay_ns, 20 * MS);
	ck_assert_uint_eq(settings("", FAULTS_UDP, true)->delay_ns, 1500 * MS);
	ck_assert(settings("", FAULTS_UDP, false)->is_cut);
	ck_assert(!settings("", FAULTS_UDP, true)->is_cut);
	ck_assert(!settings("", FAULTS_TCP, false)->is_cut);
	ck_assert_int_eq(faults_order(&faults, "heal", &err), FAULTS_DONE);
	ck_assert(!settings("", FAULTS_UDP, false)->is_cut);
	ck_assert_uint_eq(settings("", FAULTS_UDP, false)->delay_ns, 20 * MS);
}

TEST(values_are_read_in_their_units)
{
	ck_assert_int_eq(faults_order(&faults, "loss 0.1%", &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "reorder 100%", &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "rate 2.5M", &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "jitter 250us", &err), FAULTS_DONE);
	ck_assert_uint_eq(settings("", FAULTS_UDP, true)->loss, 1000);
	ck_assert_uint_eq(settings("", FAULTS_UDP, true)->reorder, PATH_ALWAYS);
	ck_assert_uint_eq(settings("", FAULTS_UDP, true)->rate, 2500000);
	ck_assert_uint_eq(settings("", FAULTS_TCP, true)->jitter_ns, MS / 4);
	ck_assert_int_eq(faults_order(&faults, "rate 0", &err), FAULTS_DONE);
	ck_assert_uint_eq(settings("", FAULTS_UDP, true)->rate, 0);
}

TEST(a_client_may_have_a_network_of_its_own)
{
	ck_assert_int_eq(faults_order(&faults, "delay 5ms", &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "cut 127.0.0.3", &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "loss ::1 3%", &err), FAULTS_DONE);
	ck_assert(settings("127.0.0.3", FAULTS_TCP, true)->is_cut);
	ck_assert_uint_eq(settings("127.0.0.3", FAULTS_TCP, true)->delay_ns, 5 * MS);
	ck_assert_uint_eq(settings("::1", FAULTS_UDP, true)->loss, 30000);
	ck_assert(!settings("127.0.0.2", FAULTS_TCP, true)->is_cut);
	/* What is said to all, they hear, too. */
	ck_assert_int_eq(faults_order(&faults, "delay 6ms", &err), FAULTS_DONE);
	ck_assert_uint_eq(settings("127.0.0.3", FAULTS_TCP, true)->delay_ns, 6 * MS);
}

TEST(addresses_have_a_limit)
{
	char order[40];

	for (int i = 1; i < FAULTS_SIDES_MAX; i++) {
		(void)snprintf(order, sizeof order, "cut 10.0.0.%d", i);
		ck_assert_int_eq(faults_order(&faults, order, &err), FAULTS_DONE);
	}
	ck_assert_int_eq(faults_order(&faults, order, &err), FAULTS_DONE);
	ck_assert_int_eq(faults_order(&faults, "cut 10.0.1.1", &err),
			 CELL_RESOURCE_EXHAUSTED);
}

static const char *const wrong[] = {
	"",
	" ",
	"delay",
	"delay fast",
	"delay 20",
	"delay -1ms",
	"delay 61s",
	"delay 1%",
	"loss 101%",
	"loss tcp 1%",
	"loss nan%",
	"cut sideways",
	"cut 10.0.0.1 10.0.0.2",
	"reset in",
	"delay in out udp tcp in out udp tcp in out 5ms",
	"rate 2T",
	"sever",
};

TEST(refuses_what_is_no_order, .times = sizeof wrong / sizeof wrong[0])
{
	struct faults before = faults;

	ck_assert_int_eq(faults_order(&faults, wrong[_i], &err), CELL_INVALID_ARGUMENT);
	ck_assert_str_ne(err.text, "");
	ck_assert_mem_eq(&before, &faults, sizeof faults);
}

TEST(tells_what_became_of_everything)
{
	char text[FAULTS_STATUS_SIZE];

	ck_assert_int_eq(faults_order(&faults, "status", &err), FAULTS_STATUS);
	ck_assert_int_eq(faults_order(&faults, "reset", &err), FAULTS_RESET);
	ck_assert_int_eq(faults_order(&faults, "loss 10.0.0.1 100%", &err), FAULTS_DONE);
	(void)path_packet(faults_path(&faults, "10.0.0.1", FAULTS_UDP, true), 10, MS);
	(void)path_packet(faults_path(&faults, "10.0.0.2", FAULTS_UDP, true), 5, MS);
	faults_status(&faults, text);
	ck_assert_ptr_nonnull(strstr(text, "\"in\":{\"packets\":2,\"bytes\":15,\"lost\":1,"));
	ck_assert_str_eq(text + strlen(text) - 3, "}}}");
}
