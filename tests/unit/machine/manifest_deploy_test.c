/* The section [deploy], alone and with a program's attributes. */
#include <cell/internal/manifest.h>

#include "test.h"

#define SCALE(lines) "deploy::autoscale\n[deploy]\n" lines
#define PACE(lines)  "deploy::rollout\n[deploy]\n" lines

static struct cell_manifest *manifest;
static struct cell_error err;

static int parse(const char *text, const char *attribute)
{
	cell_manifest_free(manifest);
	manifest = NULL;
	return cell_manifest_parse_attributes(&manifest, text, "shop.cell",
					      (const char *[]){ attribute, NULL }, &err);
}

static const struct policy *policy(const char *text, const char *attribute)
{
	ck_assert_msg(parse(text, attribute) == 0, "%s", err.text);
	return &manifest->deploy;
}

TEST(reads_every_key)
{
	const struct policy *it = policy(
		"[deploy]\nmin = 0\nmax = 20\ncpu = 60%\nmemory = 64M\np99 = 50ms\ncalls = 8\n"
		"metric = orders_total=2.5\nperiod = 2s\ncooldown = 1m\nstrategy = canary\n"
		"steps = 10%, 100%\nwait = 3s\nrequires = zone=a,\n  gpu=yes\n",
		NULL);

	ck_assert(it->min == 0 && it->max == 20 && it->cpu_percent == 60 && it->calls == 8);
	ck_assert(it->memory_bytes == 64 << 20 && it->p99_ns == 50000000);
	ck_assert(it->period_ns == 2000000000 && it->cooldown_ns == 60000000000);
	ck_assert_str_eq(it->metric.name, "orders_total");
	ck_assert(it->metric.rate > 2.4 && it->metric.rate < 2.6);
	ck_assert(it->strategy == POLICY_CANARY && it->wait_ns == 3000000000);
	ck_assert(it->steps.n == 2 && it->steps.percents[0] == 10);
	ck_assert_uint_eq(it->n_labels, 2);
	ck_assert_str_eq(it->labels[1], "gpu=yes");
	ck_assert_uint_eq(manifest->memory_bytes, 512 << 20);
}

TEST(has_the_defaults_of_cell_scale)
{
	const struct policy *it = policy("[deploy]\nmin = 0\n", NULL);

	ck_assert(it->min == 0 && it->max == 10 && it->cpu_percent == 70);
	it = policy("[deploy]\ncalls = 5\n", NULL);
	ck_assert(it->min == 1 && it->max == 10 && it->cpu_percent == 0);
	ck_assert_uint_eq(policy("[deploy]\nmin = 30\n", NULL)->max, 30);
	ck_assert_uint_eq(policy("[cell]\nsingleton = yes\n[deploy]\nmin = 0\n", NULL)->max,
			  1);
	ck_assert_uint_eq(policy("[deploy]\nstrategy = canary\n", NULL)->max, 0);
}

TEST(attributes_add_to_the_manifest_and_may_repeat_it)
{
	const struct policy *it =
		policy("[deploy]\nmin = 2\ncooldown = 1m\nrequires = zone=a\n",
		       SCALE("max = 5\ncooldown = 60s\nrequires = zone=a gpu=yes\n"));

	ck_assert(it->min == 2 && it->max == 5 && it->n_labels == 2);
}

TEST(reads_a_site)
{
	const struct policy_site *site;

	ck_assert_int_eq(
		parse("[deploy]\nhost = Shop.Example.org, www.example.org\n"
		      "host = shop.example.org\nacme = https://[::1]:14000/dir\n"
		      "acme-root = -----BEGIN CERTIFICATE-----\r\n  TUlJ\r\n  Qg==\r\n"
		      "  -----END CERTIFICATE-----\r\n",
		      NULL),
		0);
	site = &manifest->deploy.site;
	ck_assert_uint_eq(site->n_hosts, 2);
	ck_assert_str_eq(site->hosts[0], "shop.example.org");
	ck_assert_str_eq(site->acme, "https://[::1]:14000/dir");
	ck_assert_str_eq(site->acme_root, "-----BEGIN CERTIFICATE-----\nTUlJ\nQg==\n"
					  "-----END CERTIFICATE-----\n");
}

TEST(names_the_place_of_each_mistake)
{
	static const char *const wrong[][3] = {
		{ "[deploy]\nmax = 0\n", NULL,
		  "shop.cell:2:7: max must be a number from 1 to 100000" },
		{ "[deploy]\nperiod = 10ms\n", NULL,
		  "shop.cell:2:10: period must be a time" },
		{ "[deploy]\nsteps = 50, 10\n", NULL,
		  "shop.cell:2:9: steps: '50, 10' must be" },
		{ "[deploy]\nmetric = a=0\n", NULL, "shop.cell:2:10: metric: 'a=0' is not" },
		{ "[deploy]\nrequires = a=b gpu\n", NULL,
		  "shop.cell:2:16: requires: 'gpu' is" },
		{ "[deploy]\nhost = https://a.org\n", NULL, "shop.cell:2:8: host: 'https:" },
		{ "[deploy]\nhost = a.org *.a.org\n", NULL, "shop.cell:2:14: host: '*.a" },
		{ "[deploy]\nhost = 10.0.0.1\n", NULL, "shop.cell:2:8: host: '10.0" },
		{ "[deploy]\nhost = a..org\n", NULL, "shop.cell:2:8: host: 'a..org'" },
		{ "[deploy]\nacme = http://ca/dir\n", NULL, "shop.cell:2:8: acme: 'http:" },
		{ "[deploy]\nacme = off\n", NULL, "shop.cell:2:1: acme: it needs the key" },
		{ "[deploy]\nacme-root = ca.pem\n", NULL,
		  "shop.cell:2:13: acme-root: paste" },
		{ "[deploy]\nhost = a.org\nacme = https://ca/dir\n"
		  "acme-root = -----BEGIN CERTIFICATE-----\n",
		  NULL, "shop.cell:4:1: acme-root: its last line" },
		{ "[deploy]\nmin = 1\nmin = 1\n", NULL, "shop.cell:3:1: 'min' is on line 2" },
		{ "[deploy]\nmax = 2\nmin = 3\n", NULL,
		  "shop.cell:3:1: min: '3' does not go with 'max = 2' in shop.cell:2;" },
		{ "[cell]\nsingleton = yes\n", SCALE("max = 2\n"),
		  "deploy::autoscale: max: '2' does not go with 'singleton = yes' in shop.cell:2;" },
		{ "[deploy]\nsteps = 100\n", PACE("strategy = blue-green\n"),
		  "shop.cell:2:1: steps: '100' does not go with 'strategy = blue-green' in "
		  "deploy::rollout;" },
		{ "[deploy]\nmax = 5\n", SCALE("max = 20\n"),
		  "deploy::autoscale: max: '20' disagrees with '5' in shop.cell:2" },
		{ "[deploy]\nsteps = 10,100\n", PACE("steps = 20,100\n"),
		  "deploy::rollout: steps: '20,100' disagrees with '10,100' in shop.cell:2" },
		{ "[deploy]\nrequires = zone=a\n", PACE("requires = zone=b\n"),
		  "deploy::rollout: requires: 'zone=b' disagrees with 'zone=a' in shop.cell:2" },
		{ "", PACE("[uses]\nlog = all\n"),
		  "deploy::rollout: it may only have [deploy]" },
	};

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
		ck_assert_int_eq(parse(wrong[i][0], wrong[i][1]), CELL_INVALID_ARGUMENT);
		ck_assert_msg(strncmp(err.text, wrong[i][2], strlen(wrong[i][2])) == 0, "%s",
			      err.text);
	}
}
