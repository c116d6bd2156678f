/*
 * How a version wants to be deployed: the section [deploy] of its manifest, and the deploy::
 * attributes of its program. The options of `cell scale` and `cell deploy` mean the same.
 * Pure.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define POLICY_COUNT_MAX     100000
#define POLICY_STEPS_MAX     16
#define POLICY_PERIOD_MIN_MS 1000
#define POLICY_METRIC_SIZE   160
#define POLICY_HOSTS_MAX     16
#define POLICY_ROOT_MAX      8192
#define POLICY_ACME_OFF      "off"
/* Of autoscaling, if nothing else is said. */
#define POLICY_MAX_DEFAULT 10
#define POLICY_CPU_DEFAULT 70

/*
 * A program's ELF section with one string for each attribute: the attribute's name, a
 * newline, and a section [deploy].
 */
#define POLICY_SECTION "cell_deploy"

/*
 * Set while make runs for a deployed program, to a line that starts with its name. The user
 * has seen that line.
 */
#define POLICY_BUILD_VARIABLE "CELL_DEPLOYED"

/* As Strategy of proto/deploy.proto. */
enum policy_strategy { POLICY_ROLLING, POLICY_CANARY, POLICY_BLUE_GREEN };

struct policy_steps {
	uint32_t n;
	uint32_t percents[POLICY_STEPS_MAX];
};

struct policy_metric {
	char name[POLICY_METRIC_SIZE];
	double rate;
};

/* NULL: not given. See cell-site(7). */
struct policy_site {
	const char **hosts;
	size_t n_hosts;
	const char *acme;      /* a URL, or POLICY_ACME_OFF */
	const char *acme_root; /* PEM */
};

/* A target or a time of 0 was not given. */
struct policy {
	uint32_t min, max; /* max 0: no autoscaling */
	uint32_t cpu_percent, calls;
	uint64_t memory_bytes, p99_ns, period_ns, cooldown_ns;
	struct policy_metric metric;

	enum policy_strategy strategy;
	struct policy_steps steps;
	uint64_t wait_ns;

	const char **labels; /* KEY=VALUE: a node must have all */
	size_t n_labels;

	struct policy_site site;
};

/* "10%, 50%, 100%" and "orders_total=50". 0, or CELL_INVALID_ARGUMENT that quotes TEXT. */
int policy_steps_parse(const char *text, struct policy_steps *ret, struct cell_error *err);
int policy_metric_parse(const char *text, struct policy_metric *ret, struct cell_error *err);

/* The same for a site's host name, which is in lower case, and for the value of `acme`. */
int policy_host_check(const char *text, struct cell_error *err);
int policy_acme_check(const char *text, struct cell_error *err);
