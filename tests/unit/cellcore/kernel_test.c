/*
 * The kernel's state as a story: cells, instances, orders and time go in; work and
 * outcomes come out. Nothing here is a process.
 */
#include "cellcore/boot.h"
#include "cellcore/broker.h"
#include "cellcore/link.h"
#include "cellcore/node_data.h"
#include "cellcore/pulse.h"
#include "cellcore/remote.h"
#include "cellcore/shutdown.h"
#include "cellcore/step.h"

#include <cell/defaults.h>
#include <cell/message.h>
#include <cell/internal/trace.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

#define SECOND (1000 * MS)

static struct settings conf;
static struct kernel kernel;
static struct kernel_asker owner;
static uint64_t now;
static struct cell_manifest *manifests[64];
static size_t n_manifests;

static void setup(void)
{
	settings_init(&conf);
	strcpy(conf.node, "n1");
	now = 1000 * SECOND;
	n_manifests = 0;
	kernel_init(&kernel, &conf, NULL, NULL);
	memset(&owner, 0, sizeof owner);
	broker_asker_init(&owner);
	owner.is_owner = true;
	owner.quota = kernel_quota_uid(&kernel, 0, true);
}

/* A cell NAME whose manifest has MORE behind its name and program. */
static struct kernel_cell *cell(const char *name, const char *more)
{
	struct cell_manifest *manifest;
	struct cell_error err = { 0 };
	struct kernel_cell *made;
	char text[1024];
	int n = snprintf(text, sizeof text, "[cell]\nname = %s\nexec = /bin/%s\n%s", name,
			 name, more);

	ck_assert_ok(cell_manifest_parse(&manifest, text, (size_t)n, "x", &err), &err);
	manifests[n_manifests++] = manifest;
	made = kernel_cell_add(&kernel, name);
	made->origin.is_user = !facts_shipped(name);
	if (!made->origin.is_user)
		made->origin.roles = facts_shipped(name)->roles;
	made->manifest = manifest;
	return made;
}

static struct kernel_request *order(struct kernel_asker *asker, enum kernel_order what,
				    const char *name)
{
	struct kernel_request *request = calloc(1, sizeof *request);

	request->order = what;
	request->asker = asker;
	request->stream = -1;
	snprintf(request->cell_name, sizeof request->cell_name, "%s", name);
	return request;
}

static struct kernel_request *ordered(struct kernel_asker *asker, enum kernel_order what,
				      const char *name)
{
	struct kernel_request *request = order(asker, what, name);

	broker_submit(&kernel, request, now);
	return request;
}

static struct kernel_request *connect_to(struct kernel_asker *asker, const char *name)
{
	return ordered(asker, KERNEL_CONNECT, name);
}

/* REQUEST is the next outcome, and it is OUTCOME. Freed unless it goes on. */
static void expect(struct kernel_request *request, enum kernel_outcome outcome)
{
	ck_assert_ptr_eq(broker_next_outcome(&kernel), request);
	ck_assert_msg(request->outcome == outcome, "%d, not %d: %s", request->outcome,
		      outcome, request->err.text);
}

/* REQUEST goes up to the resolver as question ID, which answers with REMOTE or WHY. */
static void answer(struct kernel_request *request, uint64_t id,
		   const struct kernel_remote *remote, const struct cell_error *why)
{
	expect(request, KERNEL_ASK);
	request->resolve_id = id;
	broker_resolved(&kernel, id, remote, why, now);
}

static void done(struct kernel_request *request)
{
	broker_request_deinit(request);
	free(request);
}

static void expect_done(struct kernel_request *request)
{
	expect(request, KERNEL_DONE);
	done(request);
}

static void expect_refused(struct kernel_request *request, int code, const char *text)
{
	expect(request, KERNEL_REFUSED);
	ck_assert_int_eq(request->err.code, code);
	ck_assert_has(request->err.text, text);
	done(request);
}

static uint64_t expect_granted(struct kernel_request *request)
{
	uint64_t id;

	expect(request, KERNEL_GRANTED);
	id = request->link->server->id;
	done(request);
	return id;
}

/* The next work is to spawn an instance: done. */
static struct kernel_instance *spawned(void)
{
	unsigned work = 0;
	struct kernel_instance *instance = step_next_work(&kernel, now, &work);

	ck_assert_ptr_nonnull(instance);
	ck_assert_uint_eq(work, KERNEL_WORK_SPAWN);
	kernel_instance_spawned(&kernel, instance, now);
	return instance;
}

static void no_work(void)
{
	unsigned work;

	ck_assert_ptr_null(step_next_work(&kernel, now, &work));
}

static void expect_work(struct kernel_instance *instance, unsigned bits)
{
	unsigned work = 0;

	ck_assert_ptr_eq(step_next_work(&kernel, now, &work), instance);
	ck_assert_uint_eq(work, bits);
}

/* An asker of INSTANCE: what its control connection would be. */
static struct kernel_asker *control_of(struct kernel_instance *instance)
{
	struct kernel_asker *asker = calloc(1, sizeof *asker);

	broker_asker_init(asker);
	asker->instance = instance;
	asker->quota = kernel_quota_cell(&kernel, instance->cell);
	instance->asker = asker;
	return asker;
}

static void ready(struct kernel_instance *instance)
{
	control_of(instance);
	instance->takes_streams = true;
	step_ready(&kernel, instance, now);
}

static bool is_upgrading;

static void ended(struct kernel_instance *instance, bool is_clean)
{
	struct kernel_end end = { .is_clean = is_clean,
				  .is_upgrading = is_upgrading,
				  .reason = is_clean ? "exited with status 0"
						     : "exited with status 1" };

	if (instance->asker) {
		broker_asker_deinit(&kernel, instance->asker);
		quota_unref(instance->asker->quota);
		free(instance->asker);
		instance->asker = NULL;
	}
	step_ended(&kernel, instance, &end, now);
}

/* Started on demand of the owner, and ready. */
static struct kernel_instance *running(const char *name)
{
	struct kernel_request *request = ordered(&owner, KERNEL_SPAWN, name);
	struct kernel_instance *instance = spawned();

	ready(instance);
	expect(request, KERNEL_DONE);
	ck_assert_ptr_eq(request->instance, instance);
	done(request);
	return instance;
}

static void free_control(struct kernel_instance *instance)
{
	if (instance->asker)
		ended(instance, true);
}

static void all_end(void)
{
	struct kernel_instance *instance;

	shutdown_begin(&kernel, 0, now);
	list_walk(instance, &kernel.instances, struct kernel_instance, in_all)
		free_control(instance);
}

static void teardown(void)
{
	struct kernel_instance *instance;
	struct kernel_request *request;
	struct kernel_end end = { .is_clean = true, .reason = "over" };

	all_end();
	broker_asker_deinit(&kernel, &owner);
	shutdown_begin(&kernel, 0, now);
	list_walk(instance, &kernel.instances, struct kernel_instance, in_all)
		step_ended(&kernel, instance, &end, now);
	while ((request = broker_next_outcome(&kernel))) {
		broker_request_deinit(request);
		free(request);
	}
	quota_unref(owner.quota);
	ck_assert_uint_eq(kernel.links.n, 0);
	kernel_deinit(&kernel);
	while (n_manifests > 0)
		cell_manifest_free(manifests[--n_manifests]);
}

static void pass(uint64_t ns)
{
	now += ns;
	step_tick(&kernel, now);
}

/* ---- connecting -------------------------------------------------------------------------
 */

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(a_connect_starts_what_does_not_run)
{
	struct kernel_request *request;
	struct kernel_instance *instance;

	cell("greeter", "");
	request = connect_to(&owner, "greeter");
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	instance = spawned();
	ck_assert_uint_eq(owner.quota->used[QUOTA_PENDING], 1);
	ready(instance);
	ck_assert_uint_eq(expect_granted(request), instance->id);
	ck_assert_uint_eq(owner.quota->used[QUOTA_PENDING], 0);
	ck_assert_uint_eq(owner.quota->used[QUOTA_CONNECTIONS], 1);
	ck_assert_uint_eq(instance->n_links, 1);
	all_end();
	ck_assert_uint_eq(owner.quota->used[QUOTA_CONNECTIONS], 0);
	ck_assert_uint_eq(owner.quota->used[QUOTA_RING_BYTES], 0);
}

TEST(what_has_come_is_not_due_any_more)
{
	struct kernel_request *request;
	struct kernel_instance *instance;
	uint64_t later;

	cell("greeter", "");
	cell("slow", "");
	ck_assert_uint_eq(kernel_next_due(&kernel), 0);
	request = connect_to(&owner, "greeter");
	instance = spawned();
	ck_assert_uint_eq(kernel_next_due(&kernel), now + CELL_READY_TIMEOUT_MS * MS);
	now += SECOND;
	ready(instance);
	ck_assert_uint_eq(expect_granted(request), instance->id);
	ck_assert_uint_eq(kernel_next_due(&kernel), 0);
	/* Nor does what has come hide what has not. */
	request = connect_to(&owner, "slow");
	later = now + CELL_READY_TIMEOUT_MS * MS;
	(void)spawned();
	ck_assert_uint_eq(kernel_next_due(&kernel), later);
	kernel_instance_retire(&kernel, instance, SECOND, false, "retired", now);
	ck_assert_uint_eq(kernel_next_due(&kernel), now + SECOND);
	ended(instance, true);
	ck_assert_uint_eq(kernel_next_due(&kernel), later);
	broker_asker_deinit(&kernel, &owner);
	expect_refused(request, CELL_CANCELLED, "gone");
}

TEST(those_who_wait_for_one_start_start_no_other)
{
	struct kernel_request *requests[10];

	cell("greeter", "max-instances = 8\n");
	for (int i = 0; i < 10; i++)
		requests[i] = connect_to(&owner, "greeter");
	ready(spawned());
	no_work();
	for (int i = 0; i < 10; i++)
		expect_granted(requests[i]);
}

TEST(the_one_with_the_fewest_connections_is_chosen)
{
	uint64_t first, second;

	cell("greeter", "max-instances = 2\n");
	first = running("greeter")->id;
	second = running("greeter")->id;
	/* In turns while they have the same. */
	ck_assert_uint_eq(expect_granted(connect_to(&owner, "greeter")), first);
	ck_assert_uint_eq(expect_granted(connect_to(&owner, "greeter")), second);
	ck_assert_uint_eq(expect_granted(connect_to(&owner, "greeter")), first);
	ck_assert_uint_eq(expect_granted(connect_to(&owner, "greeter")), second);
}

TEST(what_said_goaway_is_left_out)
{
	struct kernel_instance *first, *second;
	struct kernel_request *request;

	cell("greeter", "max-instances = 2\n");
	first = running("greeter");
	request = order(&owner, KERNEL_CONNECT, "greeter");
	request->excluded[0] = first->id;
	request->n_excluded = 1;
	broker_submit(&kernel, request, now);
	second = spawned();
	ready(second);
	ck_assert_uint_eq(expect_granted(request), second->id);
	/* With both left out there is no room for a third, until one has ended. */
	request = order(&owner, KERNEL_CONNECT, "greeter");
	request->excluded[0] = first->id;
	request->excluded[1] = second->id;
	request->n_excluded = 2;
	broker_submit(&kernel, request, now);
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	step_ended(&kernel, first, &(struct kernel_end){ .is_clean = true }, now);
	first = spawned();
	ready(first);
	ck_assert_uint_eq(expect_granted(request), first->id);
}

TEST(a_certain_instance_can_be_asked_for)
{
	struct kernel_instance *first, *second;
	struct kernel_request *request;

	cell("greeter", "max-instances = 2\n");
	first = running("greeter");
	second = running("greeter");
	request = order(&owner, KERNEL_CONNECT, "greeter");
	request->instance_id = second->id;
	broker_submit(&kernel, request, now);
	ck_assert_uint_eq(expect_granted(request), second->id);
	request = order(&owner, KERNEL_CONNECT, "greeter");
	request->instance_id = 77;
	broker_submit(&kernel, request, now);
	expect_refused(request, CELL_NOT_FOUND, "greeter/77 is not running");
	kernel_instance_retire(&kernel, first, SECOND, false, "retired", now);
	request = order(&owner, KERNEL_CONNECT, "greeter");
	request->instance_id = first->id;
	broker_submit(&kernel, request, now);
	expect_refused(request, CELL_UNAVAILABLE, "ending");
}

TEST(no_spawn_starts_nothing)
{
	struct kernel_request *request;

	cell("greeter", "");
	request = order(&owner, KERNEL_CONNECT, "greeter");
	request->no_spawn = true;
	broker_submit(&kernel, request, now);
	expect_refused(request, CELL_UNAVAILABLE, "greeter is not running");
	no_work();
}

TEST(names_are_checked_and_guessed)
{
	cell("greeter", "");
	expect_refused(connect_to(&owner, "Greeter!"), CELL_INVALID_ARGUMENT,
		       "not a valid cell name");
	expect_refused(connect_to(&owner, ""), CELL_INVALID_ARGUMENT, "not a valid cell name");
	expect_refused(connect_to(&owner, "greter"), CELL_NOT_FOUND,
		       "did you mean 'greeter'?");
	expect_refused(connect_to(&owner, "bank"), CELL_NOT_FOUND,
		       "`cell new bank` makes one, and `cell registry search bank`");
}

TEST(a_wrong_manifest_is_the_reason)
{
	struct kernel_cell *broken = kernel_cell_add(&kernel, "broken");

	cell_fail(&broken->broken, CELL_INVALID_ARGUMENT,
		  "broken.cell:3:1: unknown key 'exce'");
	expect_refused(connect_to(&owner, "broken"), CELL_FAILED_PRECONDITION,
		       "broken.cell:3:1");
	expect_refused(ordered(&owner, KERNEL_SPAWN, "broken"), CELL_FAILED_PRECONDITION,
		       "exce");
}

/* ---- who may
 * ------------------------------------------------------------------------------- */

TEST(a_cell_connects_only_to_what_it_uses)
{
	struct kernel_instance *greeter;
	struct kernel_request *request;

	cell("greeter", "[uses]\nlog = app\n");
	cell("log", "");
	cell("bank", "");
	greeter = running("greeter");
	expect_refused(connect_to(greeter->asker, "bank"), CELL_PERMISSION_DENIED,
		       "greeter.cell has no [uses] bank; add \"bank = app\" under [uses]");
	request = connect_to(greeter->asker, "log");
	ready(spawned());
	expect(request, KERNEL_GRANTED);
	ck_assert(cell_channels_has(&request->channels, 0));
	ck_assert(!cell_channels_has(&request->channels, 2));
	done(request);
	ck_assert_uint_eq(kernel.refused, 1);
}

TEST(a_star_counts_only_for_the_trusted)
{
	struct kernel_instance *spy;

	cell("spy", "[uses]\n* = ops\n");
	cell("bank", "");
	spy = running("spy");
	expect_refused(connect_to(spy->asker, "bank"), CELL_PERMISSION_DENIED, "[uses] bank");
	strcpy(conf.trusted, "gateway spy");
	connect_to(spy->asker, "bank");
	ready(spawned());
	done(broker_next_outcome(&kernel));
}

TEST(the_macro_cell_reaches_providers_and_nothing_else)
{
	struct kernel_instance *macro;
	struct kernel_request *request;

	cell("macro", "[uses]\n* = all\n");
	cell("bank", "");
	running("bank");
	macro = running("macro");
	request = connect_to(macro->asker, "bank");
	expect(request, KERNEL_GRANTED);
	ck_assert(cell_channels_has(&request->channels, CELL_CHANNEL_MACRO));
	ck_assert(cell_channels_has(&request->channels, CELL_CHANNEL_OPS));
	ck_assert(!cell_channels_has(&request->channels, CELL_CHANNEL_APP));
	ck_assert(!cell_channels_has(&request->channels, 0x80));
	done(request);
	/* Another cell plays the part: this one is like any other. */
	strcpy(conf.macro, "expander");
	expect_refused(connect_to(macro->asker, "bank"), CELL_PERMISSION_DENIED,
		       "[uses] bank");
}

TEST(only_the_owner_has_every_channel)
{
	struct kernel_asker other = { .uid = 1001 };
	struct kernel_request *request;

	broker_asker_init(&other);
	other.quota = kernel_quota_uid(&kernel, 1001, false);
	cell("bank", "");
	cell("shop", "[serves]\nuid = 1001\n");
	running("bank");
	running("shop");
	expect_refused(connect_to(&other, "bank"), CELL_PERMISSION_DENIED,
		       "add \"uid = 1001\" under [serves]");
	request = connect_to(&other, "shop");
	expect(request, KERNEL_GRANTED);
	ck_assert_uint_ne(request->channels.bits[0], UINT64_MAX);
	ck_assert(cell_channels_has(&request->channels, 0));
	done(request);
	request = connect_to(&owner, "bank");
	expect(request, KERNEL_GRANTED);
	ck_assert_uint_eq(request->channels.bits[0], UINT64_MAX);
	done(request);
	expect_refused(ordered(&other, KERNEL_SPAWN, "shop"), CELL_PERMISSION_DENIED,
		       "spawn =");
	broker_asker_deinit(&kernel, &other);
	quota_unref(other.quota);
}

/* IS_OWNER: of the node that asks. */
static struct kernel_request *look_from(struct kernel_asker *gateway, const char *node,
					const char *as, bool is_owner, const char *name)
{
	struct kernel_request *request = order(gateway, KERNEL_CONNECT, name);

	snprintf(request->as_node, sizeof request->as_node, "%s", node);
	snprintf(request->as_cell, sizeof request->as_cell, "%s", as);
	request->as_owner = is_owner;
	broker_submit(&kernel, request, now);
	return request;
}

static struct kernel_request *connect_as(struct kernel_asker *asker, const char *node,
					 const char *as, const char *name)
{
	return look_from(asker, node, as, false, name);
}

TEST(only_the_gateway_connects_as_others_and_only_where_they_are_served)
{
	struct kernel_instance *gateway, *greeter;
	struct kernel_request *request;

	strcpy(conf.gateway, "gateway");
	cell("gateway", "");
	cell("greeter", "");
	cell("bank", "[serves]\nremote = node2/teller\n");
	gateway = running("gateway");
	greeter = running("greeter");
	running("bank");
	expect_refused(connect_as(greeter->asker, "node2", "teller", "bank"),
		       CELL_PERMISSION_DENIED, "only the node's gateway");
	expect_refused(connect_as(&owner, "node2", "teller", "bank"), CELL_PERMISSION_DENIED,
		       "only the node's gateway");
	expect_refused(connect_as(gateway->asker, "node3", "teller", "bank"),
		       CELL_PERMISSION_DENIED,
		       "add \"remote = node3/teller\" under [serves]");
	expect_refused(connect_as(gateway->asker, "node2", "../x", "bank"),
		       CELL_INVALID_ARGUMENT, "needs valid names");
	/* In its own name it needs [uses] like everybody else. */
	expect_refused(connect_to(gateway->asker, "bank"), CELL_PERMISSION_DENIED,
		       "[uses] bank");
	request = connect_as(gateway->asker, "node2", "teller", "bank");
	expect(request, KERNEL_GRANTED);
	ck_assert_uint_ne(request->channels.bits[0], UINT64_MAX);
	done(request);
}

TEST(who_asks_from_elsewhere_is_told_how_a_passive_cell_starts_here)
{
	struct kernel_instance *gateway;

	strcpy(conf.gateway, "gateway");
	strcpy(conf.passive, "bank");
	cell("gateway", "");
	cell("bank", "[serves]\nremote = */teller\n");
	gateway = running("gateway");
	expect_refused(connect_as(gateway->asker, "node2", "teller", "bank"),
		       CELL_UNAVAILABLE, "`cell deploy bank --node n1`");
}

/* What it may use: 1 for APP, 4 for OPS; all others count as well. */
static void expect_channels(struct kernel_request *request, uint64_t channels,
			    bool is_observer)
{
	expect(request, KERNEL_GRANTED);
	ck_assert_uint_eq(request->channels.bits[0], channels);
	ck_assert_int_eq(request->is_observer, is_observer);
	done(request);
}

TEST(the_owner_of_an_observer_sees_what_cells_do_and_calls_only_those_that_serve_him)
{
	struct kernel_asker *gateway;

	strcpy(conf.gateway, "gateway");
	strcpy(conf.log, "log");
	strcpy(conf.observers, "node2 node4");
	cell("gateway", "");
	cell("log", "");
	cell("bank", "");
	cell("shop", "[serves]\nremote = */*\n");
	gateway = running("gateway")->asker;
	running("log");
	running("bank");
	running("shop");
	expect_channels(look_from(gateway, "node2", "", true, "log"), 5, true);
	expect_channels(look_from(gateway, "node2", "", true, "bank"), 4, true);
	expect_channels(look_from(gateway, "node2", "", true, "shop"), 0x3f, true);
	/* Neither other users there, nor cells, nor other nodes. */
	expect_channels(look_from(gateway, "node2", "", false, "shop"), 0x3f, false);
	expect_channels(look_from(gateway, "node2", "teller", true, "shop"), 0x3f, false);
	expect_channels(look_from(gateway, "node3", "", true, "shop"), 0x3f, false);
	expect_refused(look_from(gateway, "node2", "", false, "log"), CELL_PERMISSION_DENIED,
		       "log.cell does not serve programs");
	expect_refused(look_from(gateway, "node2", "teller", true, "log"),
		       CELL_PERMISSION_DENIED, "log.cell does not serve teller");
	expect_refused(look_from(gateway, "node3", "", true, "log"), CELL_PERMISSION_DENIED,
		       "add \"observers = node3\" to its node.conf");
}

TEST(a_cell_may_report_spans_and_not_read_them)
{
	struct kernel_request *request;

	cell("telemetry", "");
	cell("bank", "");
	running("telemetry");
	request = connect_to(running("bank")->asker, "telemetry");
	ck_assert(cell_channels_has(&request->channels, INTAKE_CHANNEL));
	ck_assert(!cell_channels_has(&request->channels, CELL_CHANNEL_APP));
	expect_channels(request, 0, false);
}

TEST(http_has_its_own_channel_of_every_cell_and_no_other)
{
	struct kernel_asker *http, *bank;

	cell("http", "[uses]\n* = app\n");
	cell("bank", "");
	http = running("http")->asker;
	bank = running("bank")->asker;
	expect_channels(connect_to(http, "bank"),
			1 << CELL_CHANNEL_HTTP | 1 << CELL_CHANNEL_TICKET, false);
	expect_channels(connect_to(bank, "http"), 1 << CELL_CHANNEL_HTTP, false);
	expect_refused(connect_to(bank, "bank"), CELL_PERMISSION_DENIED,
		       "has no [uses] bank");
}

TEST(a_users_cell_holds_its_roles_only_if_it_is_trusted_and_not_deployed)
{
	struct kernel_cell *mine = cell("jobs", "");
	struct kernel_asker *jobs, *bank;

	mine->origin.is_user = true;
	cell("bank", "");
	jobs = running("jobs")->asker;
	bank = running("bank")->asker;
	expect_refused(connect_to(jobs, "bank"), CELL_PERMISSION_DENIED,
		       "has no [uses] bank");
	expect_refused(connect_to(bank, "jobs"), CELL_PERMISSION_DENIED,
		       "has no [uses] jobs");
	strcpy(conf.trusted, "jobs");
	expect_channels(connect_to(jobs, "bank"), 1 << CELL_CHANNEL_DELIVER, false);
	mine->has_deployment = true;
	expect_refused(connect_to(jobs, "bank"), CELL_PERMISSION_DENIED,
		       "has no [uses] bank");
}

TEST(one_node_does_not_use_up_what_others_may_have)
{
	struct kernel_instance *gateway;
	struct kernel_request *request;

	strcpy(conf.gateway, "gateway");
	conf.limits_node.max[QUOTA_CONNECTIONS] = 2;
	cell("gateway", "");
	cell("bank", "[serves]\nremote = */teller\n");
	gateway = running("gateway");
	running("bank");
	for (int i = 0; i < 2; i++) {
		request = connect_as(gateway->asker, "node2", "teller", "bank");
		expect(request, KERNEL_GRANTED);
		done(request);
	}
	expect_refused(connect_as(gateway->asker, "node2", "teller", "bank"),
		       CELL_RESOURCE_EXHAUSTED, "node:node2 has 2 connections, limit 2");
	request = connect_as(gateway->asker, "node3", "teller", "bank");
	expect(request, KERNEL_GRANTED);
	done(request);
	ck_assert_uint_eq(gateway->asker->quota->used[QUOTA_CONNECTIONS], 0);
}

TEST(a_cell_that_node_conf_names_may_spawn_and_retire)
{
	struct kernel_instance *scaler, *bank;
	struct kernel_request *request;

	strcpy(conf.spawn, "autoscaler");
	cell("autoscaler", "");
	cell("bank", "max-instances = 3\n");
	scaler = running("autoscaler");
	request = ordered(scaler->asker, KERNEL_SPAWN, "bank");
	bank = spawned();
	ready(bank);
	expect_done(request);
	expect_refused(ordered(bank->asker, KERNEL_SPAWN, "bank"), CELL_PERMISSION_DENIED,
		       "bank may not spawn");
	expect_refused(ordered(bank->asker, KERNEL_RETIRE, "autoscaler"),
		       CELL_PERMISSION_DENIED, "bank may not spawn");
}

/* ---- quotas
 * ---------------------------------------------------------------------------------- */

TEST(connections_are_charged_until_the_server_says_closed)
{
	struct kernel_instance *bank;
	struct kernel_request *request;
	uint64_t link;

	cell("bank", "");
	bank = running("bank");
	owner.quota->limits.max[QUOTA_CONNECTIONS] = 1;
	request = connect_to(&owner, "bank");
	link = request->link->id;
	expect_granted(request);
	expect_refused(connect_to(&owner, "bank"), CELL_RESOURCE_EXHAUSTED, "limit 1");
	/* The client's word counts for the choice of instances, not for its quota. */
	ck_assert(link_closed(&kernel, &owner, link));
	ck_assert_uint_eq(bank->n_links, 0);
	ck_assert_uint_eq(bank->n_held, 1);
	expect_refused(connect_to(&owner, "bank"), CELL_RESOURCE_EXHAUSTED, "limit 1");
	ck_assert(!link_closed(&kernel, &owner, link));
	ck_assert(link_closed(&kernel, bank->asker, link));
	ck_assert(!link_closed(&kernel, bank->asker, link));
	ck_assert_uint_eq(bank->n_held, 0);
	expect_granted(connect_to(&owner, "bank"));
}

TEST(nobody_closes_what_is_anothers)
{
	struct kernel_instance *bank, *shop;
	struct kernel_request *request;
	uint64_t link;

	cell("bank", "");
	cell("shop", "");
	bank = running("bank");
	shop = running("shop");
	request = connect_to(&owner, "bank");
	link = request->link->id;
	expect_granted(request);
	ck_assert(!link_closed(&kernel, shop->asker, link));
	ck_assert_uint_eq(bank->n_held, 1);
}

TEST(the_end_of_a_server_frees_its_clients_quota)
{
	struct kernel_instance *bank;

	cell("bank", "restart = never\n");
	bank = running("bank");
	for (int i = 0; i < 100; i++)
		expect_granted(connect_to(&owner, "bank"));
	ck_assert_uint_eq(owner.quota->used[QUOTA_CONNECTIONS], 100);
	ck_assert_uint_eq(kernel.links.n, 100);
	ended(bank, false);
	ck_assert_uint_eq(owner.quota->used[QUOTA_CONNECTIONS], 0);
	ck_assert_uint_eq(owner.quota->used[QUOTA_RING_BYTES], 0);
	ck_assert_uint_eq(kernel.links.n, 0);
}

TEST(the_end_of_a_client_frees_nothing_yet)
{
	struct kernel_instance *bank, *greeter;
	struct kernel_request *request;
	struct quota *quota;
	uint64_t link;

	cell("bank", "");
	cell("greeter", "[uses]\nbank = app\n");
	bank = running("bank");
	greeter = running("greeter");
	quota = greeter->asker->quota;
	quota->refs++;
	request = connect_to(greeter->asker, "bank");
	link = request->link->id;
	expect_granted(request);
	ended(greeter, true);
	ck_assert_uint_eq(bank->n_links, 0);
	ck_assert_uint_eq(quota->used[QUOTA_CONNECTIONS], 1);
	ck_assert(link_closed(&kernel, bank->asker, link));
	ck_assert_uint_eq(quota->used[QUOTA_CONNECTIONS], 0);
	quota_unref(quota);
}

TEST(so_many_wait_and_no_more)
{
	struct kernel_request *requests[5];

	cell("bank", "");
	owner.quota->limits.max[QUOTA_PENDING] = 4;
	for (int i = 0; i < 5; i++)
		requests[i] = connect_to(&owner, "bank");
	expect_refused(requests[4], CELL_RESOURCE_EXHAUSTED, "waiting orders");
	ready(spawned());
	for (int i = 0; i < 4; i++)
		expect_granted(requests[i]);
}

TEST(starts_on_demand_are_rationed)
{
	struct kernel_request *request;

	cell("bank", "restart = never\n");
	owner.quota->limits.activations_per_s = 2;
	for (int i = 0; i < 2; i++) {
		request = connect_to(&owner, "bank");
		ready(spawned());
		done(broker_next_outcome(&kernel));
		ended(kernel_cell_in_state(kernel_cell_find(&kernel, "bank"), KERNEL_READY),
		      true);
	}
	request = connect_to(&owner, "bank");
	expect_refused(request, CELL_RESOURCE_EXHAUSTED,
		       "starts cells faster than 2 a second");
}

TEST(a_full_instance_takes_no_more)
{
	cell("bank", "max-instances = 1\n[limits]\nconnections = 2\n");
	running("bank");
	expect_granted(connect_to(&owner, "bank"));
	expect_granted(connect_to(&owner, "bank"));
	expect_refused(connect_to(&owner, "bank"), CELL_RESOURCE_EXHAUSTED, "none takes");
}

/* ---- supervision
 * ------------------------------------------------------------------------------- */

TEST(a_crash_is_restarted_after_a_while)
{
	struct kernel_instance *bank, *again;
	uint64_t first;

	cell("bank", "");
	bank = running("bank");
	first = bank->id;
	ended(bank, false);
	ck_assert_int_eq(bank->state, KERNEL_BACKOFF);
	ck_assert_str_eq(bank->reason, "exited with status 1");
	pass(99 * MS);
	no_work();
	pass(30 * MS);
	ck_assert_int_eq(bank->state, KERNEL_GONE);
	again = spawned();
	ck_assert_uint_gt(again->id, first);
	ck_assert_uint_eq(again->cell->restarts, 1);
	ready(again);
}

TEST(connects_wait_for_a_restart)
{
	struct kernel_request *request;

	cell("bank", "");
	ended(running("bank"), false);
	request = connect_to(&owner, "bank");
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	pass(130 * MS);
	ready(spawned());
	expect_granted(request);
}

TEST(who_waits_for_a_start_that_fails_is_told_why)
{
	struct kernel_request *connect, *spawn;

	cell("bank", "");
	connect = connect_to(&owner, "bank");
	spawn = order(&owner, KERNEL_SPAWN, "bank");
	spawn->only_if_none = true;
	broker_submit(&kernel, spawn, now);
	ended(spawned(), false);
	expect_refused(
		connect, CELL_UNAVAILABLE,
		"bank/1 ended before it was ready: exited with status 1 (`cell logs bank`)");
	expect_refused(spawn, CELL_UNAVAILABLE, "before it was ready");
}

TEST(a_start_that_fails_during_an_upgrade_is_retried_and_callers_wait)
{
	struct kernel_request *connect;

	cell("bank", "restart = never\n");
	connect = connect_to(&owner, "bank");
	is_upgrading = true;
	for (unsigned i = 0; i < 2 * CELL_RESTARTS_MAX; i++) {
		ended(spawned(), false);
		ck_assert_ptr_null(broker_next_outcome(&kernel));
		pass(200 * MS);
	}
	is_upgrading = false;
	ready(spawned());
	expect_granted(connect);
}

TEST(a_spawn_waits_for_the_place_of_an_instance_that_ends)
{
	struct kernel_request *spawns[2];
	struct kernel_instance *old, *next;

	cell("bank", "max-instances = 1\n");
	old = running("bank");
	kernel_instance_lost(&kernel, old, now);
	for (size_t i = 0; i < 2; i++) {
		spawns[i] = order(&owner, KERNEL_SPAWN, "bank");
		spawns[i]->only_if_none = true;
		broker_submit(&kernel, spawns[i], now);
	}
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	no_work();
	ended(old, false);
	next = spawned();
	ready(next);
	for (size_t i = 0; i < 2; i++) {
		expect(spawns[i], KERNEL_DONE);
		ck_assert_ptr_eq(spawns[i]->instance, next);
		done(spawns[i]);
	}
	/* The restart of the old one is off. */
	ck_assert_ptr_null(kernel_cell_in_state(next->cell, KERNEL_BACKOFF));
}

TEST(who_is_told_to_end_while_it_starts_hears_it_when_it_is_ready)
{
	struct kernel_instance *bank;

	cell("bank", "");
	(void)connect_to(&owner, "bank");
	bank = spawned();
	kernel_instance_stop(&kernel, bank, NULL, now);
	expect_work(bank, KERNEL_WORK_TERM);
	step_ready(&kernel, bank, now);
	expect_work(bank, KERNEL_WORK_TERM);
	ck_assert_int_eq(bank->state, KERNEL_DRAINING);
	ended(bank, true);
	done(broker_next_outcome(&kernel));
}

TEST(not_ready_in_time_is_an_end)
{
	struct kernel_instance *bank;
	struct kernel_request *request;

	cell("bank", "ready-timeout = 3s\n");
	request = ordered(&owner, KERNEL_SPAWN, "bank");
	bank = spawned();
	pass(2999 * MS);
	no_work();
	pass(1 * MS);
	expect_refused(request, CELL_UNAVAILABLE, "not ready within 3000 ms");
	expect_work(bank, KERNEL_WORK_TERM);
	pass(2 * SECOND);
	expect_work(bank, KERNEL_WORK_KILL);
	pass(2 * SECOND);
	expect_work(bank, KERNEL_WORK_KILL);
	/* Too late to be ready now. */
	step_ready(&kernel, bank, now);
	ck_assert_int_eq(bank->state, KERNEL_DRAINING);
	ended(bank, false);
	ck_assert_int_eq(bank->state, KERNEL_BACKOFF);
	ck_assert_str_eq(bank->reason, "not ready within 3000 ms");
}

TEST(not_ready_in_time_is_a_failure_also_after_a_clean_exit)
{
	struct kernel_instance *bank;
	struct kernel_request *request;

	cell("bank", "ready-timeout = 3s\n");
	request = ordered(&owner, KERNEL_SPAWN, "bank");
	bank = spawned();
	pass(3 * SECOND);
	expect_refused(request, CELL_UNAVAILABLE, "not ready within 3000 ms");
	expect_work(bank, KERNEL_WORK_TERM);
	ended(bank, true);
	ck_assert_int_eq(bank->state, KERNEL_BACKOFF);
}

static void fail_five_times(void)
{
	struct kernel_request *request = ordered(&owner, KERNEL_SPAWN, "bank");

	for (int i = 0; i < 5; i++) {
		ended(spawned(), false);
		pass(5 * SECOND);
	}
	done(broker_next_outcome(&kernel));
	(void)request;
	no_work();
}

TEST(a_failed_cell_stays_down_until_it_is_spawned)
{
	struct kernel_cell *bank = cell("bank", "");

	fail_five_times();
	ck_assert_ptr_nonnull(kernel_cell_in_state(bank, KERNEL_FAILED));
	expect_refused(connect_to(&owner, "bank"), CELL_UNAVAILABLE,
		       "bank has failed: exited with status 1; `cell run bank` tries again");
	running("bank");
	ck_assert_ptr_null(kernel_cell_in_state(bank, KERNEL_FAILED));
	expect_granted(connect_to(&owner, "bank"));
}

TEST(a_cell_that_had_been_ready_is_never_given_up)
{
	struct kernel_cell *bank = cell("bank", "");
	struct kernel_request *request;

	/* It crashes once, and then cannot start for a while. */
	ended(running("bank"), false);
	for (int i = 0; i < 2 * CELL_RESTARTS_MAX; i++) {
		ck_assert_ptr_nonnull(kernel_cell_in_state(bank, KERNEL_BACKOFF));
		pass(kernel_next_due(&kernel) - now);
		ended(spawned(), false);
	}
	expect_refused(connect_to(&owner, "bank"), CELL_UNAVAILABLE,
		       "bank keeps ending: exited with status 1; it is tried again in 3");
	pass(kernel_next_due(&kernel) - now - SECOND);
	request = connect_to(&owner, "bank");
	pass(SECOND);
	ready(spawned());
	expect_granted(request);
}

TEST(one_that_never_restarts_takes_callers_again_after_a_pause)
{
	cell("bank", "restart = never\n");
	for (int i = 0; i <= CELL_RESTARTS_MAX; i++) {
		struct kernel_instance *bank;
		struct kernel_request *request;

		if (i == CELL_RESTARTS_MAX) {
			expect_refused(connect_to(&owner, "bank"), CELL_UNAVAILABLE,
				       "bank keeps ending");
			pass(2 * SECOND);
			no_work();
		}
		request = connect_to(&owner, "bank");
		bank = spawned();
		ready(bank);
		expect_granted(request);
		ended(bank, false);
	}
}

TEST(a_fresh_instance_tells_of_a_crash_but_not_of_a_retirement)
{
	struct kernel_instance *bank;
	struct kernel_request *request;

	cell("bank", "");
	ended(running("bank"), false);
	bank = running("bank");
	ck_assert_str_eq(kernel_instance_reason(bank), "exited with status 1");
	request = ordered(&owner, KERNEL_RETIRE, "bank");
	ck_assert_str_eq(kernel_instance_reason(bank), "retired");
	ended(bank, true);
	expect_done(request);
	ck_assert_str_eq(kernel_instance_reason(running("bank")), "");
}

TEST(a_changed_manifest_forgives_a_failure)
{
	struct kernel_cell *bank = cell("bank", "");

	fail_five_times();
	kernel_cell_reset(&kernel, bank);
	connect_to(&owner, "bank");
	ready(spawned());
	done(broker_next_outcome(&kernel));
}

TEST(a_part_of_the_node_always_comes_back)
{
	struct kernel_cell *log = cell("log", "restart = never\n");
	struct cell_manifest *manifest = log->manifest ? manifests[n_manifests - 1] : NULL;
	struct kernel_instance *instance;
	struct kernel_request *retire;

	strcpy(conf.log, "log");
	instance = running("log");
	for (int i = 0; i < 3; i++) {
		retire = ordered(&owner, KERNEL_RETIRE, "log");
		expect_work(instance, KERNEL_WORK_DRAIN);
		ended(instance, true);
		expect(retire, KERNEL_DONE);
		done(retire);
		pass(0);
		instance = spawned();
		ready(instance);
	}
	/* Another cell would have failed. */
	for (int i = 0; i < 12; i++) {
		ended(instance, i % 2 == 0);
		pass(40 * SECOND);
		instance = spawned();
	}
	/* Its manifest is gone for a while. */
	log->manifest = NULL;
	ended(instance, false);
	pass(31 * SECOND);
	no_work();
	log->manifest = manifest;
	pass(31 * SECOND);
	instance = spawned();
	/* Who waits for its restart does so no longer when it is retired. */
	ended(instance, false);
	retire = ordered(&owner, KERNEL_RETIRE, "log");
	expect(retire, KERNEL_DONE);
	done(retire);
	pass(0);
	ready(spawned());
}

TEST(who_gives_no_sign_of_life_is_killed_and_started_again)
{
	struct kernel_instance *bank, *other;

	cell("bank", "watchdog = 10s\n");
	bank = running("bank");
	bank->has_pulse = true;
	/* It is asked once it has a client, and answers: then nothing is due any more. */
	expect_granted(connect_to(&owner, "bank"));
	pass(1 * SECOND);
	expect_work(bank, KERNEL_WORK_ASK);
	pulse_heard(&kernel, bank);
	ck_assert_uint_eq(kernel_next_due(&kernel), 0);

	/* While the answer is missing, another one is the better choice. */
	expect_granted(connect_to(&owner, "bank"));
	other = running("bank");
	expect_granted(connect_to(&owner, "bank"));
	expect_granted(connect_to(&owner, "bank"));
	expect_granted(connect_to(&owner, "bank"));
	pass(1 * SECOND);
	expect_work(bank, KERNEL_WORK_ASK);
	ck_assert_uint_eq(expect_granted(connect_to(&owner, "bank")), other->id);
	ck_assert_uint_eq(expect_granted(connect_to(&owner, "bank")), other->id);
	/* A cellcore that was stopped itself asks again before it kills. */
	pass(100 * SECOND);
	expect_work(bank, KERNEL_WORK_ASK);
	pass(1999 * MS);
	no_work();
	pass(1 * MS);
	expect_work(bank, KERNEL_WORK_KILL);
	ended(bank, false);
	ck_assert_int_eq(bank->state, KERNEL_BACKOFF);
	ck_assert_str_eq(bank->reason,
			 "hung: gave no sign of life for 103 s ([cell] watchdog); "
			 "move long work to a thread: see cell_offload(3)");
}

static bool has_debugger;

static bool is_traced(pid_t)
{
	return has_debugger;
}

TEST(a_debugger_holds_the_watchdog_until_it_leaves)
{
	struct kernel_instance *bank;

	cell("bank", "watchdog = 10s\n");
	bank = running("bank");
	bank->has_pulse = true;
	kernel.is_traced = is_traced;
	has_debugger = true;
	expect_granted(connect_to(&owner, "bank"));
	pass(1 * SECOND);
	expect_work(bank, KERNEL_WORK_ASK);
	for (int i = 0; i < 10; i++) {
		pass(8 * SECOND);
		no_work();
	}
	has_debugger = false;
	pass(8 * SECOND);
	expect_work(bank, KERNEL_WORK_ASK);
	pass(2 * SECOND);
	expect_work(bank, KERNEL_WORK_KILL);
	ended(bank, false);
}

TEST(who_has_no_pulse_or_may_hang_is_asked_nothing)
{
	struct kernel_instance *bank, *batch;

	cell("bank", "");
	cell("batch", "watchdog = none\n");
	bank = running("bank");
	batch = running("batch");
	batch->has_pulse = true;
	expect_granted(connect_to(&owner, "bank"));
	expect_granted(connect_to(&owner, "batch"));
	pulse_expect(&kernel, batch, now);
	ck_assert_uint_eq(kernel_next_due(&kernel), 0);
	ck_assert_int_eq(bank->state, KERNEL_READY);
}

/* The kernel notices the death first; and then a caller does. */
TEST(one_death_has_one_successor, .times = 2)
{
	struct kernel_cell *bank = cell("bank", "");
	struct kernel_instance *dying = running("bank");
	struct kernel_request *request = order(&owner, KERNEL_CONNECT, "bank");

	if (_i == 0)
		kernel_instance_lost(&kernel, dying, now);
	else
		request->excluded[request->n_excluded++] = dying->id;
	broker_submit(&kernel, request, now);
	ready(spawned());
	expect_granted(request);
	ended(dying, false);
	pass(SECOND);
	no_work();
	ck_assert_uint_eq(kernel_cell_running(bank), 1);
}

TEST(a_dying_instance_counts_as_waiting_if_it_may_come_back, .times = 3)
{
	static const struct {
		const char *manifest;
		bool is_retired;
		enum kernel_state outlook;
	} cases[] = {
		{ "", false, KERNEL_BACKOFF },
		{ "restart = always\n", true, KERNEL_DRAINING },
		{ "restart = never\n", false, KERNEL_DRAINING },
	};
	struct kernel_instance *dying;

	(void)cell("bank", cases[_i].manifest);
	dying = running("bank");
	ck_assert_int_eq(kernel_instance_outlook(&kernel, dying), KERNEL_READY);
	if (cases[_i].is_retired)
		kernel_instance_retire(&kernel, dying, 0, false, "retired", now);
	kernel_instance_lost(&kernel, dying, now);
	ck_assert_int_eq(kernel_instance_outlook(&kernel, dying), cases[_i].outlook);
}

TEST(demand_starts_of_what_always_fails_end_too)
{
	cell("bank", "restart = never\n");
	for (int i = 0; i < 5; i++) {
		struct kernel_request *request = connect_to(&owner, "bank");

		ended(spawned(), false);
		expect_refused(request, CELL_UNAVAILABLE, "before it was ready");
		pass(SECOND);
	}
	expect_refused(connect_to(&owner, "bank"), CELL_UNAVAILABLE, "bank has failed");
}

TEST(a_lost_control_connection_takes_no_more_clients_and_ends_the_process)
{
	struct kernel_instance *bank;

	cell("bank", "restart = never\n");
	bank = running("bank");
	kernel_instance_lost(&kernel, bank, now);
	no_work();
	ck_assert_int_eq(bank->state, KERNEL_DRAINING);
	pass(SECOND);
	expect_work(bank, KERNEL_WORK_KILL);
	ended(bank, false);
	ck_assert_str_eq(bank->reason, "exited with status 1");
}

/* ---- retiring
 * ------------------------------------------------------------------------------------ */

TEST(retire_drains_then_terms_then_kills)
{
	struct kernel_instance *bank;
	struct kernel_request *request;

	cell("bank", "drain-timeout = 7s\nstop-timeout = 3s\nrestart = always\n");
	bank = running("bank");
	request = ordered(&owner, KERNEL_RETIRE, "bank");
	ck_assert_int_eq(bank->state, KERNEL_DRAINING);
	expect_work(bank, KERNEL_WORK_DRAIN);
	ck_assert_uint_eq(bank->drain_ns, 7 * SECOND);
	pass(7 * SECOND);
	expect_work(bank, KERNEL_WORK_TERM);
	pass(3 * SECOND);
	expect_work(bank, KERNEL_WORK_KILL);
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	ended(bank, false);
	expect(request, KERNEL_DONE);
	ck_assert_ptr_eq(request->instance, bank);
	ck_assert_int_eq(bank->state, KERNEL_GONE);
	ck_assert_str_eq(bank->reason, "retired");
	done(request);
	pass(100 * SECOND);
	no_work();
}

TEST(retire_with_kill_waits_for_nothing)
{
	struct kernel_instance *bank;
	struct kernel_request *request;

	cell("bank", "");
	bank = running("bank");
	request = order(&owner, KERNEL_RETIRE, "bank");
	request->kill = true;
	broker_submit(&kernel, request, now);
	expect_work(bank, KERNEL_WORK_KILL);
	ended(bank, false);
	expect_done(request);
}

TEST(retiring_all_waits_for_all)
{
	struct kernel_instance *first, *second;
	struct kernel_request *request;

	cell("bank", "max-instances = 2\n");
	first = running("bank");
	second = running("bank");
	request = ordered(&owner, KERNEL_RETIRE, "bank");
	ended(first, true);
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	ended(second, true);
	expect_done(request);
	expect_refused(ordered(&owner, KERNEL_RETIRE, "bank"), CELL_NOT_FOUND,
		       "bank is not running");
}

TEST(retiring_what_waits_for_a_restart_is_quick)
{
	struct kernel_request *request;

	cell("bank", "");
	ended(running("bank"), false);
	request = ordered(&owner, KERNEL_RETIRE, "bank");
	expect_done(request);
	pass(10 * SECOND);
	no_work();
}

TEST(retiring_what_was_not_spawned_yet_spawns_nothing)
{
	struct kernel_request *spawn, *retire;

	cell("bank", "");
	spawn = ordered(&owner, KERNEL_SPAWN, "bank");
	retire = ordered(&owner, KERNEL_RETIRE, "bank");
	no_work();
	expect_refused(spawn, CELL_UNAVAILABLE, "retired");
	expect(retire, KERNEL_DONE);
	done(retire);
}

TEST(a_connect_while_the_only_one_drains_gets_its_successor)
{
	struct kernel_instance *bank;
	struct kernel_request *request;

	cell("bank", "max-instances = 1\n");
	bank = running("bank");
	ordered(&owner, KERNEL_RETIRE, "bank");
	request = connect_to(&owner, "bank");
	expect_work(bank, KERNEL_WORK_DRAIN);
	no_work(); /* two at a time would share what belongs to one */
	ended(bank, true);
	done(broker_next_outcome(&kernel));
	ready(spawned());
	expect_granted(request);
}

/* ---- the resolver
 * --------------------------------------------------------------------------------- */

static struct kernel_instance *resolver_node(void)
{
	strcpy(conf.resolver, "nucleus");
	strcpy(conf.gateway, "gateway");
	cell("nucleus", "[uses]\nfar = app\n");
	cell("gateway", "");
	cell("bank", "");
	running("gateway");
	return running("nucleus");
}

TEST(unknown_names_go_up_and_lead_to_the_gateway)
{
	struct kernel_remote remote = { .is_set = true, .node = "node2" };
	struct kernel_request *request;

	resolver_node();
	request = connect_to(&owner, "far");
	expect(request, KERNEL_ASK);
	request->resolve_id = 42;
	broker_resolved(&kernel, 41, &remote, NULL, now); /* somebody else's: ignored */
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	broker_resolved(&kernel, 42, &remote, NULL, now);
	expect(request, KERNEL_GRANTED);
	ck_assert_str_eq(request->link->server->cell->name, "gateway");
	ck_assert_str_eq(request->remote.node, "node2");
	done(request);
	broker_resolved(&kernel, 42, &remote, NULL, now); /* late */
}

static struct kernel_remote lender;

static bool is_postgres(void *, const struct facts *cell)
{
	return strcmp(cell->name, "postgres") == 0;
}

static int lender_get(void *, const struct facts *, struct kernel_remote *ret,
		      struct cell_error *)
{
	*ret = lender;
	return 0;
}

static void lender_put(void *, const struct facts *, const char *node)
{
	lender.is_set = true;
	(void)strcpy(lender.node, node);
}

static const struct kernel_data_marks data_marks = { .is_here = is_postgres,
						     .lender_get = lender_get,
						     .lender_put = lender_put };

static struct kernel_request *connect_to_shipped(const char *name)
{
	struct kernel_request *request = order(&owner, KERNEL_CONNECT, name);

	request->wants_shipped = true;
	broker_submit(&kernel, request, now);
	return request;
}

TEST(a_removed_engine_with_tables_is_not_sought_elsewhere)
{
	struct kernel_request *request;

	resolver_node();
	kernel.data_marks = &data_marks;
	expect_refused(connect_to_shipped("postgres"), CELL_UNAVAILABLE, "has data on");
	/* No user's cell can have that name, so a released program means the same. */
	request = order(&owner, KERNEL_CONNECT, "postgres");
	broker_submit(&kernel, request, now);
	expect_refused(request, CELL_UNAVAILABLE, "has data on");
	request = connect_to_shipped("mongo");
	answer(request, 42, &(struct kernel_remote){ .is_set = true, .node = "node2" }, NULL);
	(void)expect_granted(request);
}

/* The resolver has named NODE for a new request of the shipped cell NAME. */
static struct kernel_link *resolved_to(const char *name, const char *node)
{
	struct kernel_request *request = connect_to_shipped(name);
	struct kernel_remote remote = { .is_set = true };
	struct kernel_link *link;

	expect(request, KERNEL_ASK);
	request->resolve_id = 42;
	strcpy(remote.node, node);
	broker_resolved(&kernel, 42, &remote, NULL, now);
	expect(request, KERNEL_GRANTED);
	link = request->link;
	done(request);
	return link;
}

TEST(a_node_keeps_to_the_engine_that_has_answered_it)
{
	struct kernel_request *request;
	struct kernel_link *link;

	resolver_node();
	kernel.data_marks = &data_marks;
	lender.is_set = false;
	/* This node may have refused the caller. */
	(void)resolved_to("mongo", "node2");
	link = resolved_to("greeter", "node2");
	node_data_answered(&kernel, link->server->asker, link->id);
	link = resolved_to("mongo", "node3");
	node_data_answered(&kernel, &owner, link->id);
	ck_assert(!lender.is_set);

	node_data_answered(&kernel, link->server->asker, link->id);
	request = connect_to_shipped("mongo");
	expect(request, KERNEL_GRANTED);
	ck_assert_str_eq(request->remote.node, "node3");
	done(request);
}

static struct kernel_request *connect_at(const char *name, const char *place)
{
	struct kernel_request *request = order(&owner, KERNEL_CONNECT, name);

	snprintf(request->node, sizeof request->node, "%s", place);
	broker_submit(&kernel, request, now);
	return request;
}

/* The resolver answers for bank@mesh:acme with NODE, or (NULL) with CODE. */
static struct kernel_request *resolved_in_acme(const char *node, int code)
{
	struct kernel_request *request = connect_at("bank", "mesh:acme");
	struct kernel_remote remote = { .is_set = true };

	expect(request, KERNEL_ASK);
	request->resolve_id = 42;
	snprintf(remote.node, sizeof remote.node, "%s", node ? node : "");
	broker_resolved(&kernel, 42, node ? &remote : NULL,
			&(struct cell_error){ code, "so says the resolver" }, now);
	return request;
}

TEST(a_cell_of_another_mesh_is_there_or_nowhere)
{
	struct kernel_request *request;

	resolver_node();
	running("bank");
	request = resolved_in_acme("mesh:acme:0123abcd", 0);
	expect(request, KERNEL_GRANTED);
	ck_assert_str_eq(request->link->server->cell->name, "gateway");
	ck_assert_str_eq(request->remote.node, "mesh:acme:0123abcd");
	done(request);
	expect_refused(resolved_in_acme(NULL, CELL_NOT_FOUND), CELL_NOT_FOUND, "so says");
	expect_refused(resolved_in_acme(NULL, CELL_PERMISSION_DENIED), CELL_PERMISSION_DENIED,
		       "so says");
	expect_refused(resolved_in_acme("n1", 0), CELL_INTERNAL, "not a node of mesh:acme");
	expect_refused(resolved_in_acme("mesh:acme2:0123abcd", 0), CELL_INTERNAL,
		       "not a node of");
}

TEST(only_a_line_for_other_meshes_serves_them)
{
	static const char *const closed[] = { "open", "nucleus", "teller", "missing" };
	struct kernel_asker *gateway;

	strcpy(conf.gateway, "gateway");
	strcpy(conf.resolver, "nucleus");
	strcpy(conf.observers, "*");
	cell("gateway", "");
	cell("nucleus", "[serves]\nremote = */nucleus mesh:*/*\n");
	cell("open", "[serves]\nremote = */* acme/* */nucleus\n");
	cell("teller", "[serves]\nremote = mesh:acme/billing mesh:other/*\n");
	cell("tax", "[serves]\nremote = mesh:*/*\n");
	gateway = running("gateway")->asker;
	running("teller");
	running("tax");
	for (size_t i = 0; i < sizeof closed / sizeof *closed; i++) {
		expect_refused(look_from(gateway, "mesh:acme", "nucleus", false, closed[i]),
			       CELL_PERMISSION_DENIED, "remote = mesh:acme/nucleus");
		expect_refused(look_from(gateway, "mesh:acme", "", true, closed[i]),
			       CELL_PERMISSION_DENIED, "remote = mesh:acme/*");
	}
	expect_channels(look_from(gateway, "mesh:acme", "billing", false, "teller"), 1 | 4,
			false);
	expect_channels(look_from(gateway, "mesh:acme", "", true, "tax"), 1 | 4, false);
	expect_refused(look_from(gateway, "node2", "billing", false, "tax"),
		       CELL_PERMISSION_DENIED, "does not serve");
}

TEST(nobody_knows_is_not_found)
{
	struct cell_error why = { .code = CELL_NOT_FOUND };
	struct kernel_request *request;

	resolver_node();
	request = connect_to(&owner, "bnak");
	answer(request, 42, NULL, &why);
	expect_refused(request, CELL_NOT_FOUND, "did you mean 'bank'?");
}

TEST(a_named_node_needs_no_resolver)
{
	struct kernel_instance *nucleus = resolver_node();
	struct kernel_request *request = order(nucleus->asker, KERNEL_CONNECT, "far");

	strcpy(request->node, "node2");
	request->instance_id = 7;
	broker_submit(&kernel, request, now);
	expect(request, KERNEL_GRANTED);
	ck_assert_str_eq(request->link->server->cell->name, "gateway");
	ck_assert(request->link->is_stream);
	ck_assert_str_eq(request->remote.node, "node2");
	ck_assert_uint_eq(request->remote.instance, 7);
	done(request);
	/* Its own name is no other node. */
	request = order(&owner, KERNEL_CONNECT, "far");
	strcpy(request->node, conf.node);
	broker_submit(&kernel, request, now);
	expect_refused(request, CELL_NOT_FOUND, "no cell 'far' here");
}

TEST(a_singleton_starts_where_it_runs_nowhere_else)
{
	struct kernel_remote remote = { .is_set = true, .node = "node2" };
	struct cell_error why = { .code = CELL_NOT_FOUND };
	struct kernel_request *request;

	resolver_node();
	cell("one", "singleton = yes\n");
	request = connect_to(&owner, "one");
	answer(request, 42, &remote, NULL);
	expect(request, KERNEL_GRANTED);
	ck_assert_str_eq(request->link->server->cell->name, "gateway");
	done(request);
	request = connect_to(&owner, "one");
	answer(request, 43, NULL, &why);
	ready(spawned());
	expect_granted(request);
}

TEST(a_passive_cell_starts_only_when_told_to)
{
	struct kernel_remote remote = { .is_set = true, .node = "node2" };
	struct cell_error why = { .code = CELL_NOT_FOUND };
	struct kernel_request *request;

	resolver_node();
	strcpy(conf.passive, "bank");
	request = connect_to(&owner, "bank");
	answer(request, 42, &remote, NULL);
	expect(request, KERNEL_GRANTED);
	ck_assert_str_eq(request->link->server->cell->name, "gateway");
	done(request);
	request = connect_to(&owner, "bank");
	answer(request, 43, NULL, &why);
	expect_refused(request, CELL_UNAVAILABLE, "bank runs nowhere");
	request = order(&owner, KERNEL_CONNECT, "bank");
	strcpy(request->node, conf.node);
	broker_submit(&kernel, request, now);
	expect_refused(request, CELL_UNAVAILABLE, "bank does not run here, and n1 starts it");
	/* Its owner may; then it is as any other. */
	request = ordered(&owner, KERNEL_SPAWN, "bank");
	ready(spawned());
	expect_done(request);
	expect_granted(connect_to(&owner, "bank"));
}

TEST(a_disabled_cell_starts_for_nobody)
{
	struct kernel_cell *bank = cell("bank", "start = boot\nrestart = always\n");
	struct kernel_instance *instance;

	bank->is_disabled = true;
	boot_begin(&kernel, now);
	no_work();
	expect_refused(connect_to(&owner, "bank"), CELL_UNAVAILABLE,
		       "bank is disabled on n1; `cell enable bank`");
	expect_refused(ordered(&owner, KERNEL_SPAWN, "bank"), CELL_FAILED_PRECONDITION,
		       "bank is disabled");
	bank->is_disabled = false;
	instance = running("bank");
	/* It crashes before anybody could retire it. */
	bank->is_disabled = true;
	ended(instance, false);
	pass(60 * SECOND);
	no_work();
}

TEST(nothing_starts_of_a_cell_that_is_gone_while_it_runs)
{
	struct kernel_request *retire, *request;
	struct kernel_instance *instance;
	struct kernel_cell *bank = cell("bank", "");

	instance = running("bank");
	bank->is_gone = true;
	expect_granted(connect_to(&owner, "bank"));
	retire = ordered(&owner, KERNEL_RETIRE, "bank");
	expect_work(instance, KERNEL_WORK_DRAIN);
	request = connect_to(&owner, "bank");
	expect_refused(request, CELL_UNAVAILABLE, "bank has no manifest any more");
	expect_refused(ordered(&owner, KERNEL_SPAWN, "bank"), CELL_NOT_FOUND,
		       "no cell 'bank' here");
	ended(instance, true);
	expect(retire, KERNEL_DONE);
	done(retire);
	no_work();
}

TEST(local_names_and_those_of_the_resolver_never_go_up)
{
	struct kernel_instance *nucleus = resolver_node();

	expect_refused(connect_to(nucleus->asker, "far"), CELL_NOT_FOUND,
		       "no cell 'far' here");
	connect_to(&owner, "bank");
	ready(spawned());
	done(broker_next_outcome(&kernel));
}

TEST(a_slow_resolver_is_unavailable_after_two_seconds)
{
	struct kernel_request *request;

	resolver_node();
	request = connect_to(&owner, "far");
	expect(request, KERNEL_ASK);
	pass(1999 * MS);
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	pass(1 * MS);
	expect_refused(request, CELL_UNAVAILABLE, "nucleus did not say within 2000 ms");
}

/* Its record waits for the restart: done. */
static void back(const char *name)
{
	struct kernel_instance *instance;

	pass(CELL_RESTART_MIN_MS * 2 * MS);
	instance = spawned();
	ck_assert_str_eq(instance->cell->name, name);
	ready(instance);
}

TEST(who_needs_a_resolver_that_comes_back_waits_for_it)
{
	struct kernel_remote remote = { .is_set = true, .node = "node2" };
	struct kernel_instance *nucleus = resolver_node();
	struct kernel_request *asked = connect_to(&owner, "far"), *later;

	expect(asked, KERNEL_ASK);
	asked->resolve_id = 42;
	ended(nucleus, false);
	remote_resolver_lost(&kernel);
	later = connect_to(&owner, "far");
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	back("nucleus");
	expect(asked, KERNEL_ASK);
	expect(later, KERNEL_ASK);
	asked->resolve_id = 43;
	later->resolve_id = 44;
	broker_resolved(&kernel, 42, &remote, NULL, now); /* of the first one: too late */
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	broker_resolved(&kernel, 43, &remote, NULL, now);
	expect_granted(asked);
	broker_resolved(&kernel, 44, &remote, NULL, now);
	expect_granted(later);
}

TEST(who_needs_a_gateway_that_comes_back_waits_for_it)
{
	struct kernel_request *request;

	resolver_node();
	ended(kernel_ready(&kernel, "gateway"), false);
	request = order(&owner, KERNEL_CONNECT, "far");
	strcpy(request->node, "node2");
	broker_submit(&kernel, request, now);
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	back("gateway");
	expect(request, KERNEL_GRANTED);
	ck_assert_str_eq(request->remote.node, "node2");
	done(request);
}

TEST(a_resolver_that_does_not_come_is_not_waited_for_without_end)
{
	struct kernel_instance *nucleus = resolver_node();
	struct kernel_request *request;

	ended(nucleus, false);
	request = connect_to(&owner, "far");
	pass(CELL_RESTART_MIN_MS * 2 * MS);
	spawned();
	pass(5 * SECOND);
	expect_refused(request, CELL_UNAVAILABLE, "nucleus, which knows the others");
	strcpy(conf.resolver, "nobody");
	expect_refused(connect_to(&owner, "far"), CELL_UNAVAILABLE,
		       "nobody, which knows the others");
}

TEST(a_resolver_that_has_not_heard_all_is_asked_again)
{
	struct cell_error why = { .code = CELL_DEADLINE_EXCEEDED, .text = "not heard yet" };
	struct kernel_request *request;

	resolver_node();
	request = order(&owner, KERNEL_CONNECT, "far");
	request->deadline_ns = now + 3 * SECOND;
	broker_submit(&kernel, request, now);
	expect(request, KERNEL_ASK);
	request->resolve_id = 42;
	pass(1800 * MS);
	broker_resolved(&kernel, 42, NULL, &why, now);
	expect(request, KERNEL_ASK);
	request->resolve_id = 43;
	/* As long as its asker has time. */
	pass(1199 * MS);
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	pass(1 * MS);
	expect_refused(request, CELL_UNAVAILABLE, "nucleus did not say");
}

/* ---- askers that go
 * ----------------------------------------------------------------------------------- */

TEST(an_asker_that_goes_wants_nothing_any_more)
{
	struct kernel_request *request;
	struct kernel_asker client = { .is_owner = true };

	broker_asker_init(&client);
	client.quota = kernel_quota_uid(&kernel, 7, true);
	cell("bank", "");
	request = connect_to(&client, "bank");
	broker_asker_deinit(&kernel, &client);
	expect(request, KERNEL_REFUSED);
	ck_assert_ptr_null(request->asker);
	ck_assert_uint_eq(client.quota->used[QUOTA_PENDING], 0);
	done(request);
	ready(spawned());
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	quota_unref(client.quota);
}

TEST(an_order_can_be_cancelled)
{
	struct kernel_request *request;

	cell("bank", "");
	request = order(&owner, KERNEL_CONNECT, "bank");
	request->call_id = 5;
	broker_submit(&kernel, request, now);
	ck_assert(!broker_cancel(&kernel, &owner, 6));
	ck_assert(broker_cancel(&kernel, &owner, 5));
	ck_assert(!broker_cancel(&kernel, &owner, 5));
	expect_refused(request, CELL_CANCELLED, "cancelled");
}

TEST(an_asker_s_own_deadline_counts)
{
	struct kernel_request *request;

	cell("bank", "");
	request = order(&owner, KERNEL_CONNECT, "bank");
	request->deadline_ns = now + 50 * MS;
	broker_submit(&kernel, request, now);
	spawned();
	pass(50 * MS);
	expect_refused(request, CELL_DEADLINE_EXCEEDED, "did not become ready in time");
}

/* ---- the node
 * -----------------------------------------------------------------------------------------
 */

TEST(boot_starts_log_resolver_gateway_and_then_the_rest)
{
	struct kernel_instance *at;

	strcpy(conf.resolver, "nucleus");
	strcpy(conf.gateway, "gateway");
	strcpy(conf.log, "log");
	cell("alpha", "start = boot\ninstances = 2\n");
	cell("beta", "");
	cell("gateway", "");
	cell("log", "start = boot\n");
	cell("nucleus", "");
	boot_begin(&kernel, now);
	at = spawned();
	ck_assert_str_eq(at->cell->name, "log");
	no_work();
	ready(at);
	at = spawned();
	ck_assert_str_eq(at->cell->name, "nucleus");
	no_work();
	/* One that cannot start holds nobody up. */
	ended(at, false);
	at = spawned();
	ck_assert_str_eq(at->cell->name, "gateway");
	ready(at);
	ck_assert_str_eq(spawned()->cell->name, "alpha");
	ck_assert_str_eq(spawned()->cell->name, "alpha");
	no_work();
}

TEST(boot_cells_start_so_many_at_a_time)
{
	unsigned work, spawns = 0, total = 0;
	struct kernel_instance *instance;

	for (int i = 0; i < 40; i++) {
		char name[16];

		snprintf(name, sizeof name, "cell%d", i);
		cell(name, "start = boot\n");
	}
	boot_begin(&kernel, now);
	while ((instance = step_next_work(&kernel, now, &work))) {
		kernel_instance_spawned(&kernel, instance, now);
		spawns++;
	}
	ck_assert_uint_eq(spawns, BOOT_AT_ONCE);
	list_walk(instance, &kernel.instances, struct kernel_instance,
		  in_all) if (instance->state == KERNEL_STARTING) ready(instance);
	while (step_next_work(&kernel, now, &work))
		;
	list_walk(instance, &kernel.instances, struct kernel_instance, in_all) total++;
	ck_assert_uint_gt(total, BOOT_AT_ONCE);
}

/* The names that are told to drain now, in one string. */
static void drains(char *out)
{
	struct kernel_instance *instance;
	unsigned work;

	out[0] = 0;
	while ((instance = step_next_work(&kernel, now, &work))) {
		ck_assert_uint_eq(work, KERNEL_WORK_DRAIN);
		strcat(strcat(out, instance->cell->name), " ");
	}
}

TEST(shutdown_ends_consumers_before_providers_and_the_log_last)
{
	struct kernel_instance *shop, *bank, *db, *log;
	char names[256];

	strcpy(conf.log, "log");
	cell("bank", "[uses]\ndb = app\n");
	cell("db", "");
	cell("log", "");
	cell("shop", "[uses]\nbank = app\ndb = app\nabsent = app\n");
	log = running("log");
	db = running("db");
	bank = running("bank");
	shop = running("shop");
	shutdown_begin(&kernel, 5 * SECOND, now);
	drains(names);
	ck_assert_str_eq(names, "shop ");
	ended(shop, true);
	drains(names);
	ck_assert_str_eq(names, "bank ");
	expect_refused(ordered(&owner, KERNEL_SPAWN, "shop"), CELL_UNAVAILABLE, "stops");
	expect_refused(connect_to(&owner, "shop"), CELL_UNAVAILABLE, "the node stops");
	ended(bank, true);
	drains(names);
	ck_assert_str_eq(names, "db ");
	ended(db, true);
	drains(names);
	ck_assert_str_eq(names, "log ");
	ck_assert(!kernel_is_empty(&kernel));
	ended(log, true);
	ck_assert(kernel_is_empty(&kernel));
}

TEST(cells_that_use_each_other_end_together)
{
	char names[256];

	cell("a", "[uses]\nb = app\n");
	cell("b", "[uses]\na = app\n");
	running("a");
	running("b");
	shutdown_begin(&kernel, 5 * SECOND, now);
	drains(names);
	ck_assert_str_eq(names, "a b ");
}

TEST(shutdown_is_over_when_its_time_is)
{
	struct kernel_instance *shop, *bank;
	char names[256];
	unsigned work;

	cell("bank", "stop-timeout = 1h\n");
	cell("shop", "[uses]\nbank = app\n");
	bank = running("bank");
	shop = running("shop");
	shutdown_begin(&kernel, 5 * SECOND, now);
	drains(names);
	ck_assert_str_eq(names, "shop ");
	pass(5 * SECOND);
	for (int i = 0; i < 2; i++) {
		ck_assert_ptr_nonnull(step_next_work(&kernel, now, &work));
		ck_assert_uint_eq(work, KERNEL_WORK_TERM);
	}
	pass(2 * SECOND);
	for (int i = 0; i < 2; i++) {
		ck_assert_ptr_nonnull(step_next_work(&kernel, now, &work));
		ck_assert_uint_eq(work, KERNEL_WORK_KILL);
	}
	ended(shop, false);
	ended(bank, false);
	ck_assert(kernel_is_empty(&kernel));
	no_work();
}

TEST(who_waits_is_told_that_the_node_stops)
{
	struct kernel_request *request;

	cell("bank", "");
	request = connect_to(&owner, "bank");
	spawned();
	shutdown_begin(&kernel, SECOND, now);
	expect_refused(request, CELL_UNAVAILABLE, "the node stops");
}

TEST(ends_are_remembered_until_everybody_knows)
{
	struct kernel_instance *bank;
	uint64_t change;

	cell("bank", "restart = never\n");
	bank = running("bank");
	change = kernel.next_change;
	ended(bank, true);
	kernel_forget(&kernel, change);
	ck_assert_uint_eq(kernel.n_gone, 1);
	kernel_forget(&kernel, kernel.next_change);
	ck_assert_uint_eq(kernel.n_gone, 0);
	ck_assert(list_is_empty(&kernel.instances));
}

TEST(many_connections_are_found_again)
{
	struct kernel_instance *bank;
	static uint64_t ids[2000];

	cell("bank", "");
	bank = running("bank");
	owner.quota->limits.max[QUOTA_CONNECTIONS] = 5000;
	owner.quota->limits.max[QUOTA_RING_BYTES] = UINT64_C(1) << 40;
	for (int i = 0; i < 2000; i++) {
		struct kernel_request *request = connect_to(&owner, "bank");

		ids[i] = request->link->id;
		expect_granted(request);
	}
	ck_assert_uint_eq(bank->n_links, 2000);
	for (int i = 0; i < 2000; i += 2)
		ck_assert(link_closed(&kernel, bank->asker, ids[i]));
	ck_assert_uint_eq(kernel.links.n, 1000);
	for (int i = 0; i < 2000; i++)
		ck_assert(link_closed(&kernel, bank->asker, ids[i]) == (i % 2 == 1));
	ck_assert_uint_eq(owner.quota->used[QUOTA_CONNECTIONS], 0);
}

TEST(streams_go_only_to_who_takes_them)
{
	struct kernel_asker stream = { .is_owner = true, .is_stream = true };
	struct kernel_instance *bank;
	struct kernel_request *request;

	broker_asker_init(&stream);
	stream.quota = owner.quota;
	cell("bank", "max-instances = 8\n");
	bank = running("bank");
	bank->takes_streams = false;
	request = order(&stream, KERNEL_CONNECT, "bank");
	request->stream = 0;
	broker_submit(&kernel, request, now);
	expect_refused(request, CELL_FAILED_PRECONDITION, "takes no Unix streams");
	no_work();
	bank->takes_streams = true;
	request = order(&stream, KERNEL_CONNECT, "bank");
	request->stream = 0;
	broker_submit(&kernel, request, now);
	expect(request, KERNEL_GRANTED);
	ck_assert_uint_eq(owner.quota->used[QUOTA_CONNECTIONS], 1);
	ck_assert_uint_eq(owner.quota->used[QUOTA_RING_BYTES], 0);
	done(request);
	all_end();
	ck_assert_uint_eq(owner.quota->used[QUOTA_CONNECTIONS], 0);
}
