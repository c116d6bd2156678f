/*
 * Random commands go to a plain model and to two stores. One store runs undisturbed. The
 * other is written, reopened and replaced by snapshots at random. All three must agree.
 */
#include "quick_check.h"
#include "chance.h"
#include "test.h"

#include "keys.h"

#define STEPS  4000
#define LEASES 4

/* In order. */
static const char *const names[] = { "a", "a/",  "a/1", "a/2", "a/2/x", "a0",      "ab",
				     "b", "b/1", "b/2", "c",   "\xff",  "\xff\xff" };
#define KEYS (sizeof names / sizeof *names)

static struct {
	struct kv_pair pairs[KEYS]; /* version 0 = it is not there */
	bool leases[LEASES + 1];
	uint64_t revision;
	struct kv_pair events[STEPS * 4];
	size_t n_events;
} model = { .revision = 1 };

struct request {
	uint64_t id[2];
	struct kv_comparison comparisons[2];
	struct kv_operation operations[6];
	struct kv_transaction in;
	uint64_t clock_ms;
	int code;
	struct kv_outcome outcome;
	struct kv_result results[3];
	struct kv_pair pairs[3][KEYS];
};

static struct request requests[64];
static struct keys steady, restless;
static uint8_t values[4096];

/* ---- The model ---- */

static size_t key_number(const uint8_t *key)
{
	size_t k = 0;

	while (strcmp(names[k], (const char *)key) != 0)
		k++;
	return k;
}

static bool covers(const struct kv_operation *span, const char *name)
{
	const char *key = (const char *)span->key;

	if (span->prefix)
		return strncmp(name, key, span->n_key) == 0;
	if (span->n_end)
		return strcmp(name, key) >= 0 && strcmp(name, (const char *)span->end) < 0;
	return strcmp(name, key) == 0;
}

static bool holds(const struct kv_comparison *comparison)
{
	const struct kv_pair *pair = &model.pairs[key_number(comparison->key)];
	/* A value is a prefix of VALUES, so the longer one is greater. */
	uint64_t fields[] = { pair->n_value, pair->created, pair->modified, pair->version,
			      pair->lease };
	uint64_t is = fields[comparison->field];
	uint64_t wanted = comparison->field ? comparison->number : comparison->n_value;
	bool relations[] = { is == wanted, is != wanted, (is < wanted), (is > wanted) };

	if (comparison->field == KV_FIELD_VALUE && !pair->version)
		return comparison->relation == KV_RELATION_NOT_EQUAL;
	return relations[comparison->relation];
}

/* PUT is NULL for a delete. */
static void model_set(size_t k, const struct kv_operation *put, uint64_t revision)
{
	struct kv_pair *pair = &model.pairs[k],
		       next = { TEXT(key, names[k]), .modified = revision };

	if (put) {
		next.value = put->value;
		next.n_value = put->n_value;
		next.created = pair->version ? pair->created : revision;
		next.version = pair->version + 1;
		next.lease = put->lease;
	}
	*pair = put ? next : (struct kv_pair){ 0 };
	model.events[model.n_events++] = next;
	model.revision = revision;
}

static struct kv_result model_operate(const struct kv_operation *operation,
				      struct kv_pair *pairs, uint64_t revision)
{
	struct kv_result result = { .pairs = pairs };

	for (size_t k = 0, n = 0; k < KEYS; k++) {
		if (!model.pairs[k].version || !covers(operation, names[k]))
			continue;
		result.more = operation->limit && n++ == operation->limit;
		if (result.more)
			break;
		if (operation->action == KV_ACTION_GET || operation->previous)
			pairs[result.n_pairs++] = model.pairs[k];
		if (operation->action == KV_ACTION_DELETE) {
			model_set(k, NULL, revision);
			result.deleted++;
		}
	}
	if (operation->action == KV_ACTION_PUT)
		model_set(key_number(operation->key), operation, revision);
	return result;
}

static void model_commit(struct request *request)
{
	const struct kv_transaction *in = &request->in;
	uint64_t revision = model.revision + 1;
	const struct kv_operation *operations;
	bool held = true;
	size_t n;

	for (size_t i = 0; i < in->n_comparisons; i++)
		held &= holds(&in->comparisons[i]);
	operations = held ? in->then : in->otherwise;
	n = held ? in->n_then : in->n_otherwise;
	for (size_t i = 0; i < n; i++)
		if (operations[i].lease && !model.leases[operations[i].lease])
			request->code = CELL_NOT_FOUND;
	for (size_t i = 0; !request->code && i < n; i++)
		request->results[i] =
			model_operate(&operations[i], request->pairs[i], revision);
	request->outcome = (struct kv_outcome){ .held = held,
						.revision = model.revision,
						.n_results = n,
						.results = request->results };
}

/* ---- Steps ---- */

static void same_pair(const struct kv_pair *got, const struct kv_pair *want)
{
	ck_assert(got->n_key == want->n_key && memcmp(got->key, want->key, got->n_key) == 0);
	ck_assert_uint_eq(got->n_value, want->n_value);
	ck_assert(!got->n_value || memcmp(got->value, values, got->n_value) == 0);
	ck_assert(got->created == want->created && got->modified == want->modified);
	ck_assert(got->version == want->version && got->lease == want->lease);
}

static void same_outcome(const struct kv_outcome *got, const struct kv_outcome *want)
{
	ck_assert(got->held == want->held && got->revision == want->revision);
	ck_assert_uint_eq(got->n_results, want->n_results);
	for (size_t i = 0; i < got->n_results; i++) {
		const struct kv_result *a = &got->results[i], *b = &want->results[i];

		ck_assert(a->n_pairs == b->n_pairs && a->deleted == b->deleted &&
			  a->more == b->more);
		for (size_t p = 0; p < a->n_pairs; p++)
			same_pair(&a->pairs[p], &b->pairs[p]);
	}
}

static void run(struct kv_command command, int code)
{
	ck_assert_int_eq(keys_run(&steady, command), code);
	ck_assert_int_eq(keys_run(&restless, command), code);
	ck_assert_uint_eq(kv_revision(restless.kv), model.revision);
	ck_assert_uint_eq(kv_hash(restless.kv), kv_hash(steady.kv));
}

static struct kv_operation operation_draw(enum kv_action action)
{
	const char *key = names[draw(KEYS)], *end = names[draw(KEYS)];
	struct kv_operation operation = { .action = action,
					  TEXT(key, key),
					  .previous = draw(2) };

	if (action == KV_ACTION_PUT) {
		operation.value = values;
		operation.n_value = draw(draw(2) ? 4 : sizeof values);
		operation.lease = draw(3) ? 0 : 1 + draw(LEASES);
		return operation;
	}
	operation.limit = draw(4);
	operation.prefix = !draw(3);
	operation.end = (const uint8_t *)end;
	operation.n_end = operation.prefix || draw(2) ? 0 : strlen(end);
	return operation;
}

static void request_draw(struct request *request)
{
	*request = (struct request){ .id = { draw(RAND_MAX), steady.index },
				     .clock_ms = steady.clock_ms };
	for (size_t i = 0; i < 2; i++) {
		const char *key = names[draw(KEYS)];

		request->comparisons[i] = (struct kv_comparison){
			TEXT(key, key),
			.field = draw(5),
			.relation = draw(4),
			.value = values,
			.n_value = draw(4),
			.number = draw(2) ? draw(3) : model.revision - draw(9)
		};
	}
	for (size_t i = 0; i < 6; i++)
		request->operations[i] = operation_draw(i ? draw(3) : KV_ACTION_PUT);
	request->in = (struct kv_transaction){
		.n_request = sizeof request->id,
		.request = (const uint8_t *)request->id,
		.n_comparisons = draw(3),
		.comparisons = request->comparisons,
		.n_then = 1 + draw(3),
		.then = request->operations,
		.n_otherwise = draw(4),
		.otherwise = request->operations + 3,
	};
}

/* A new request, or a repeat within five minutes. */
static void commit(void)
{
	struct request *request = &requests[draw(sizeof requests / sizeof *requests)];

	if (draw(4) || steady.clock_ms - request->clock_ms >= 300000) {
		request_draw(request);
		model_commit(request);
	}
	run((struct kv_command){ .kind = KV_COMMIT, .commit = &request->in }, request->code);
	if (request->code)
		return;
	same_outcome(&steady.answer.outcome, &request->outcome);
	same_outcome(&restless.answer.outcome, &request->outcome);
}

static void grant_or_revoke(void)
{
	struct kv_grant_request grant = { .lease = 1 + draw(LEASES), .ttl_ms = 1000 };
	struct kv_lease_request revoke = { .lease = grant.lease };
	int code = model.leases[grant.lease] ? 0 : CELL_NOT_FOUND;
	uint64_t revision = model.revision + 1;

	model.leases[grant.lease] = draw(3);
	if (model.leases[grant.lease]) {
		run((struct kv_command){ .kind = KV_GRANT, .grant = &grant }, 0);
		return;
	}
	for (size_t k = 0; k < KEYS; k++)
		if (model.pairs[k].lease == grant.lease)
			model_set(k, NULL, revision);
	run((struct kv_command){ .kind = KV_REVOKE, .revoke = &revoke }, code);
}

/* From one of the changes that KEYS must still have. */
static void watch(struct keys *keys, size_t kept)
{
	struct kv_operation span = operation_draw(KV_ACTION_GET);
	struct kv_watch_request in = { .n_key = span.n_key,
				       .key = span.key,
				       .n_end = span.n_end,
				       .end = span.end,
				       .prefix = span.prefix };
	size_t at = model.n_events - 1 - draw(kept < model.n_events ? kept : model.n_events);
	struct kv_changes changes = { .revision = model.events[at].modified };

	while (changes.revision < model.revision) {
		uint64_t after = changes.revision;
		size_t n = 0;

		ck_ok(kv_changes(keys->kv, &in, after, &keys->arena, &changes, &keys->err),
		      keys);
		for (; at < model.n_events && model.events[at].modified <= changes.revision;
		     at++) {
			const struct kv_pair *want = &model.events[at];

			if (want->modified <= after ||
			    !covers(&span, (const char *)want->key))
				continue;
			ck_assert(n < changes.n_events &&
				  changes.events[n].deleted == !want->version);
			same_pair(changes.events[n++].pair, want);
		}
		ck_assert_uint_eq(n, changes.n_events);
	}
}

static void disturb(void)
{
	unsigned what = draw(500);

	if (what == 0)
		ck_ok(keys_install(&restless, keys_snapshot(draw(2) ? &steady : &restless)),
		      &restless);
	else if (what == 1)
		keys_reopen(&restless);
	else if (what < 6)
		ck_ok(kv_settle(restless.kv, &restless.err), &restless);
	else if (what < 25)
		restless.clock_ms = steady.clock_ms += draw(100000);
}

/* SEED in the environment gives other runs. */
TEST(two_stores_follow_the_model, .times = 2, .timeout_s = 100)
{
	const char *text = getenv("SEED");

	draw_state = (unsigned)_i + (text ? 1000 * (unsigned)strtoul(text, NULL, 10) : 0);
	for (size_t i = 0; i < sizeof values; i++)
		values[i] = (uint8_t)draw(256);
	keys_init(&steady);
	keys_init(&restless);
	restless.options.keep_changes = 200;
	keys_reopen(&restless);
	for (int step = 0; step < STEPS; step++) {
		if (draw(10))
			commit();
		else
			grant_or_revoke();
		if (model.n_events && !draw(20)) {
			watch(&steady, 2000);
			watch(&restless, 200);
		}
		disturb();
	}
	keys_deinit(&steady);
	keys_deinit(&restless);
}
