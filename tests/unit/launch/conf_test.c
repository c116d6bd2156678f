#include "launch/conf.h"

#include <errno.h>
#include <string.h>

#include "spellings.h"
#include "test.h"

static struct settings conf;
static struct cell_error err;
static struct inifile_warning warning;

static void setup(void)
{
	conf_init(&conf);
}

static int parse(const char *text)
{
	return conf_parse(&conf, text, "node.conf", &warning, &err);
}

TEST_DEFAULTS(.before = setup);

TEST(the_defaults_make_a_node)
{
	ck_assert(settings_is_node(conf.node));
	ck_assert_int_eq(conf.sandbox, SANDBOX_BWRAP);
	ck_assert_str_eq(conf.resolver, "");
	ck_assert_str_eq(conf.macro, "macro");
	ck_assert_uint_eq(conf.limits.max[QUOTA_CONNECTIONS], 256);
}

TEST(reads_what_a_node_is)
{
	ck_assert_ok(
		parse("[node]\nname = n1\nresolver = nucleus\ngateway = gateway\nlog = log\n"
		      "spawn = autoscaler nucleus\ntrusted = gateway\ncells = /a:/b\n"
		      "sandbox = none\n"),
		&err);
	ck_assert_str_eq(conf.node, "n1");
	ck_assert_str_eq(conf.resolver, "nucleus");
	ck_assert_str_eq(conf.cells, "/a:/b");
	ck_assert_int_eq(conf.sandbox, SANDBOX_NONE);
	ck_assert(settings_list_has(conf.spawn, "nucleus"));
	ck_assert(!settings_list_has(conf.spawn, "nucle"));
	ck_assert(!settings_list_has(conf.trusted, "nucleus"));
	ck_assert(settings_list_has(" a, b ,c", "b"));
	ck_assert(settings_list_has("*", "anything"));
	ck_assert(!settings_list_has("", ""));
}

TEST(reads_quotas_of_kinds_and_of_owners)
{
	ck_assert_ok(parse("[quota]\nconnections = 10\n[quota owner]\nconnections = 4096\n"
			   "[quota greeter]\nring-bytes = 1G\nactivations = 3\n"
			   "[quota uid:1000]\npending = 7\n[quota node]\nconnections = 20\n"
			   "[quota node:node2]\npending = 8\n"),
		     &err);
	ck_assert_uint_eq(conf.limits.max[QUOTA_CONNECTIONS], 10);
	ck_assert_uint_eq(conf.limits_owner.max[QUOTA_CONNECTIONS], 4096);
	ck_assert_uint_eq(conf.limits_boot.max[QUOTA_CONNECTIONS], 256);
	ck_assert_uint_eq(
		settings_limits(&conf, "greeter", &conf.limits)->max[QUOTA_RING_BYTES],
		1u << 30);
	ck_assert_uint_eq(
		settings_limits(&conf, "greeter", &conf.limits)->max[QUOTA_CONNECTIONS], 10);
	ck_assert_uint_eq(settings_limits(&conf, "greeter", &conf.limits)->activations_per_s,
			  3);
	ck_assert_uint_eq(
		settings_limits(&conf, "uid:1000", &conf.limits)->max[QUOTA_PENDING], 7);
	ck_assert_uint_eq(settings_limits(&conf, "node:node2", &conf.limits_node)
				  ->max[QUOTA_CONNECTIONS],
			  20);
	ck_assert_ptr_eq(settings_limits(&conf, "other", &conf.limits_boot),
			 &conf.limits_boot);
}

TEST(names_the_line_and_what_was_meant)
{
	ck_assert_int_eq(parse("[node]\nname = n1\nresolvr = nucleus\n"),
			 CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text,
			 "node.conf:3:1: unknown key 'resolvr'; did you mean 'resolver'?");
}

TEST(deployers_are_names_of_nodes)
{
	ck_assert_int_eq(parse("[node]\ndeployers = n1, n2\n  n3\n"), 0);
	ck_assert_str_eq(conf.deployers, "n1, n2 n3");
	ck_assert_int_eq(parse("[node]\ndeployers = n1 *\n"), CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, "'*' is not a valid node name"));
}

TEST(replicas_are_names_of_nodes_or_a_star)
{
	ck_assert_int_eq(parse("[node]\nreplicas = n1, n2\n  n3\n"), 0);
	ck_assert_str_eq(conf.replicas, "n1, n2 n3");
	ck_assert_int_eq(parse("[node]\nreplicas = *\n"), 0);
	ck_assert_str_eq(conf.replicas, "*");
	ck_assert_int_eq(parse("[node]\nreplicas = mesh:acme\n"), CELL_INVALID_ARGUMENT);
	ck_assert_has(err.text, "'mesh:acme' is not a valid node name");
}

TEST(a_name_in_a_comment_is_no_observer)
{
	ck_assert_int_eq(
		parse("[node]\nobservers = ops  # b1\n  audit ; b2\ncells = /a #b\n"), 0);
	ck_assert_str_eq(conf.observers, "ops audit");
	ck_assert_str_eq(conf.cells, "/a #b");
	ck_assert_has(warning.text, "node.conf:4:12: this '#' is part of 'cells'");
}

static const char *const wrong[] = {
	"name = n1\n",
	"[nodes]\nname = n1\n",
	"[node]\nname = a/b\n",
	"[node]\nlabels = disk=fast zone\n",
	"[node]\nlabels = =a\n",
	"[node]\nlabels = zone=\n",
	"[node]\nname = ..\n",
	"[node]\nname =\n",
	"[node]\nresolver = Nucleus\n",
	"[node]\nsandbox = docker\n",
	"[node]\nnonsense\n",
	"[quota]\nconnections = -1\n",
	"[quota]\nconnections = 1x\n",
	"[quota]\nring-bytes = much\n",
	"[quota]\nactivations = 99999999999\n",
	"[quota Greeter]\nconnections = 1\n",
	"[quotas]\nconnections = 1\n",
};

TEST(refuses_what_makes_no_sense, .times = sizeof wrong / sizeof wrong[0])
{
	ck_assert_int_eq(parse(wrong[_i]), CELL_INVALID_ARGUMENT);
	ck_assert_msg(strncmp(err.text, "node.conf:", 10) == 0, "%s", err.text);
}

TEST(a_missing_file_is_told_apart)
{
	ck_assert_int_eq(conf_read(&conf, "/nonexistent/node.conf", NULL, &err), -ENOENT);
	ck_assert_int_eq(conf_read(&conf, "/tmp", NULL, &err), CELL_INVALID_ARGUMENT);
}

TEST(the_trace_rate_is_a_share)
{
	ck_assert(conf.trace_sample == 0);
	ck_assert_ok(parse("[node]\ntrace-sample = 0.25\n"), &err);
	ck_assert(conf.trace_sample == 0.25);
	ck_assert_int_eq(parse("[node]\ntrace-sample = 10\n"), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(parse("[node]\ntrace-sample = 1%\n"), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(parse("[node]\ntrace-sample = nan\n"), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(parse("[node]\ntrace-sample =\n"), CELL_INVALID_ARGUMENT);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "[node]\ndevelopment", SPELLINGS_YES, conf.is_development);
	spellings_check(parse, "[node]\ndevelopment", SPELLINGS_NO, !conf.is_development);
	spellings_check(parse, "[quota]\npending", SPELLINGS_50,
			conf.limits.max[QUOTA_PENDING] == 50);
	spellings_check(parse, "[quota]\nring-bytes", SPELLINGS_2M,
			conf.limits.max[QUOTA_RING_BYTES] == 2 << 20);
}

TEST(cells_get_only_labels_and_names_that_they_can_read)
{
	ck_assert_ok(parse("[node]\nlabels = a=1\u00a0b=2, c=3\td=4\u00a0\n e=5\n"), &err);
	ck_assert_str_eq(conf.labels, "a=1 b=2 c=3 d=4 e=5");
	ck_assert_str_eq(warning.text, "");
	ck_assert_ok(parse("[node]\nlabels = city=Köln a=1\n"), &err);
	ck_assert_str_eq(conf.labels, "a=1");
	ck_assert_has(warning.text, "node.conf:2:10: labels: 'city=Köln' is ignored");
	ck_assert_ok(parse("[node]\nlabels = price=0,4,a=1\n"), &err);
	ck_assert_str_eq(conf.labels, "a=1");
	ck_assert_has(warning.text, "'price=0,4' is ignored");
	ck_assert_ok(parse("[node]\nlabels = price=1,region=us region=eu\n"), &err);
	ck_assert_str_eq(conf.labels, "price=1 region=us region=eu");
	ck_assert_has(warning.text, "'region=eu' is a second region");
	ck_assert_ok(parse("[node]\nobservers = n1\xa0n2 n3\n"), &err);
	ck_assert_str_eq(conf.observers, "n1?n2 n3");
	ck_assert_has(warning.text, "no-break space");
}

TEST(the_last_value_counts_and_an_empty_section_does_not)
{
	ck_assert_ok(parse("[later]\n[node]\nspawn = a\nspawn = b\nlog =\n  c\n"), &err);
	ck_assert_str_eq(conf.spawn, "b");
	ck_assert_str_eq(conf.log, "c");
}
