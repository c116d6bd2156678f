/* Deployed cells: revisions fail apart, and the resolver places every connection. */
#include "cellcore/deployment.h"

#include "cellcore/broker.h"
#include "cellcore/step.h"
#include "test.h"

#include <cell/internal/node.h>
#include <string.h>

#define SECOND (1000 * MS)

static const struct cell_manifest closed = { .max_instances = 8 };
static const struct cell_manifest open_to_all = { .max_instances = 8,
						  .serves_any_uid = true };

static struct settings conf;
static struct kernel kernel;
static struct kernel_cell *hello;
static struct kernel_instance *resolver, *gateway;
static struct kernel_revision one = { .number = 1, .manifest = &closed, .is_listed = true };
static struct kernel_revision two = { .number = 2,
				      .manifest = &open_to_all,
				      .is_listed = true };
static struct kernel_asker client = { .is_owner = true }, control;
static struct kernel_request request;
static uint64_t now = 100 * SECOND;

static struct kernel_instance *made_ready(struct kernel_instance *instance)
{
	unsigned work;

	instance->asker = &control;
	instance->takes_streams = true;
	while (step_next_work(&kernel, now, &work))
		continue;
	step_ready(&kernel, instance, now);
	return instance;
}

static struct kernel_instance *running(struct kernel_revision *revision)
{
	return made_ready(kernel_revision_start(&kernel, hello, revision, NULL, now));
}

static struct kernel_instance *part(const char *name)
{
	struct kernel_cell *cell = kernel_cell_add(&kernel, name);

	cell->manifest = &closed;
	return made_ready(kernel_instance_start(&kernel, cell, NULL, now));
}

static void setup(void)
{
	settings_init(&conf);
	strcpy(conf.resolver, "nucleus");
	strcpy(conf.gateway, "gateway");
	kernel_init(&kernel, &conf, NULL, NULL);
	broker_asker_init(&client);
	client.quota = kernel_quota_uid(&kernel, 0, true);
	resolver = part("nucleus");
	gateway = part("gateway");
	hello = kernel_cell_add(&kernel, "hello");
	hello->has_deployment = true;
	list_append(&hello->revisions, &one.in_cell);
	list_append(&hello->revisions, &two.in_cell);
}

TEST_DEFAULTS(.before = setup);

static void pass(uint64_t ns)
{
	now += ns;
	(void)kernel_next_due(&kernel);
	step_tick(&kernel, now);
}

static void crash(struct kernel_instance *instance)
{
	instance->asker = NULL;
	step_ended(&kernel, instance, &(struct kernel_end){ .reason = "crashed" }, now);
}

static void submit(struct kernel_request wanted)
{
	broker_request_deinit(&request);
	request = wanted;
	request.asker = &client;
	request.stream = -1;
	strcpy(request.cell_name, "hello");
	broker_submit(&kernel, &request, now);
}

static void expect(enum kernel_outcome outcome)
{
	ck_assert_ptr_eq(broker_next_outcome(&kernel), &request);
	ck_assert_msg(request.outcome == outcome, "%d: %s", request.outcome,
		      request.err.text);
	request.resolve_id = outcome == KERNEL_ASK;
}

static struct kernel_instance *server(void)
{
	expect(KERNEL_GRANTED);
	return request.link->server;
}

static void prefer(const char *node, uint64_t id)
{
	struct kernel_remote remote = { .is_set = true,
					.instance = id | CELL_PLACE_PREFERRED };

	strcpy(remote.node, node);
	expect(KERNEL_ASK);
	broker_resolved(&kernel, 1, &remote, &(struct cell_error){ 0 }, now);
}

static void resolver_says(int status)
{
	expect(KERNEL_ASK);
	broker_resolved(&kernel, 1, NULL, &(struct cell_error){ status, "no" }, now);
}

#define CONNECT(...) submit((struct kernel_request){ .order = KERNEL_CONNECT, __VA_ARGS__ })

TEST(a_failed_revision_shows_beside_a_good_one_until_it_is_spawned_again)
{
	struct kernel_instance *bad = kernel_revision_start(&kernel, hello, &two, NULL, now);

	running(&one);
	for (crash(bad); bad->state == KERNEL_BACKOFF; crash(bad)) {
		pass(bad->deadline_ns - now);
		bad = kernel_cell_in_state(hello, KERNEL_STARTING);
		ck_assert_ptr_eq(bad->revision, &two);
	}
	ck_assert_int_eq(bad->state, KERNEL_FAILED);
	ck_assert_uint_eq(one.restarts, 0);
	ck_assert_uint_gt(two.restarts, 0);
	submit((struct kernel_request){ .order = KERNEL_SPAWN, .revision = 1 });
	ck_assert_str_eq(kernel_instance_reason(made_ready(request.instance)), "");
	expect(KERNEL_DONE);
	ck_assert_int_eq(bad->state, KERNEL_FAILED);
	submit((struct kernel_request){ .order = KERNEL_SPAWN, .revision = 2 });
	ck_assert_int_eq(bad->state, KERNEL_GONE);
}

TEST(a_restart_that_waits_ends_with_its_revision)
{
	struct kernel_instance *instance = running(&one);

	crash(instance);
	ck_assert_int_eq(instance->state, KERNEL_BACKOFF);
	one.is_listed = false;
	deployment_changed(&kernel, hello, 0, now);
	ck_assert_int_eq(instance->state, KERNEL_GONE);
	ck_assert(!deployment_is_done_with(&kernel, &one));
	kernel_forget(&kernel, UINT64_MAX);
	ck_assert(deployment_is_done_with(&kernel, &one));
}

TEST(the_preferred_instance_serves_or_one_of_its_revision_or_any)
{
	struct kernel_instance *other = running(&one), *twin = running(&two);
	struct kernel_instance *preferred = running(&two);

	CONNECT(.excluded = { preferred->id }, .n_excluded = 1);
	prefer("node", preferred->id);
	ck_assert_ptr_eq(server(), preferred);
	kernel_instance_retire(&kernel, preferred, SECOND, false, "retired", now);
	CONNECT();
	prefer("node", preferred->id);
	ck_assert_ptr_eq(server(), twin);
	crash(twin);
	CONNECT();
	prefer("node", preferred->id);
	ck_assert_ptr_eq(server(), other);
	CONNECT();
	prefer("far", 7);
	ck_assert_ptr_eq(server(), gateway);
}

TEST(the_resolver_is_asked_again_until_an_instance_takes_the_connection)
{
	struct kernel_instance *instance;

	CONNECT();
	prefer("node", 99);
	ck_assert_ptr_null(broker_next_outcome(&kernel));
	pass(100 * MS);
	resolver_says(CELL_DEADLINE_EXCEEDED);
	instance = running(&one);
	resolver_says(CELL_DEADLINE_EXCEEDED);
	prefer("node", instance->id);
	ck_assert_ptr_eq(server(), instance);

	crash(instance);
	CONNECT(.deadline_ns = now + 10 * MS);
	prefer("node", instance->id);
	expect(KERNEL_REFUSED);
	ck_assert_int_eq(request.err.code, CELL_UNAVAILABLE);
	ck_assert_uint_eq(client.quota->used[QUOTA_PENDING], 0);
}

TEST(a_client_that_names_the_node_or_an_instance_is_not_placed)
{
	struct kernel_instance *instance = running(&one);

	CONNECT(.node = "node");
	ck_assert_ptr_eq(server(), instance);
	CONNECT(.instance_id = instance->id);
	ck_assert_ptr_eq(server(), instance);
}

TEST(a_local_instance_stands_in_for_a_resolver_or_gateway_that_fails)
{
	struct kernel_instance *instance = running(&one);

	CONNECT();
	resolver_says(CELL_INTERNAL);
	ck_assert_ptr_eq(server(), instance);
	CONNECT();
	resolver_says(CELL_NOT_FOUND);
	ck_assert_ptr_eq(server(), instance);
	CONNECT();
	expect(KERNEL_ASK);
	pass(CELL_RESOLVE_TIMEOUT_MS * MS);
	ck_assert_ptr_eq(server(), instance);

	client.quota->used[QUOTA_PENDING] = CELL_QUOTA_PENDING;
	CONNECT();
	ck_assert_ptr_eq(server(), instance);
	client.quota->used[QUOTA_PENDING] = 0;

	crash(gateway);
	CONNECT();
	prefer("far", 7);
	ck_assert_ptr_eq(server(), instance);
	ck_assert(!request.remote.is_set);
	crash(resolver);
	CONNECT();
	ck_assert_ptr_eq(server(), instance);
}

TEST(a_client_gets_only_a_revision_that_serves_it)
{
	struct kernel_instance *shut = running(&one), *wide = running(&two);

	client.is_owner = false;
	CONNECT();
	prefer("node", shut->id);
	ck_assert_ptr_eq(server(), wide);
	CONNECT(.instance_id = shut->id);
	expect(KERNEL_REFUSED);
	ck_assert_int_eq(request.err.code, CELL_PERMISSION_DENIED);
}
