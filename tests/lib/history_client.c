/*
 * One client of the cell consensus, which prints its history (tests/linear/history.h).
 *
 *	history_client NUMBER PREFIX [stale | table]
 *
 * It works on a few keys that begin with PREFIX, until SIGTERM. After an unknown outcome, a
 * client with an even number repeats the request with the same id; the others leave it open.
 * "stale" plants a fault: it records stale reads as if they were linearizable.
 * "table" works on a table of celldb instead (history_table.h), and never repeats.
 */
#include "history_table.h"
#include "kv.cell.h"
#include "latency.h"
#include "tests/linear/mix.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/uuid.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEYS        5
#define TXN_PERCENT 20
#define PAUSE_US    30000
#define TRIES       4
/* One is shorter than an election. The other outlasts a stopped leader. */
#define SHORT_MS 200
#define LONG_MS  3000

struct client {
	struct cell_call *call;
	struct mix mix;
	const char *prefix;
	bool is_stale, has_table;
};

static volatile sig_atomic_t must_stop;

static void on_term(int number)
{
	(void)number;
	must_stop = 1;
}

static const uint8_t *bytes_of(const char *text, size_t *ret_len)
{
	*ret_len = text ? strlen(text) : 0;
	return (const uint8_t *)text;
}

static const uint8_t *key_of(const struct client *client, const char *key, size_t *ret_len)
{
	return bytes_of(cell_arena_printf(cell_arena(client->call), "%s%s", client->prefix,
					  key),
			ret_len);
}

static struct cell_call *limited(struct client *client)
{
	return cell_within_ms(client->call,
			      chance(&client->mix.random) < 0.5 ? SHORT_MS : LONG_MS);
}

static struct history_item item_of(const struct client *client, const struct kv_pair *pairs,
				   size_t n)
{
	if (!n)
		return (struct history_item){ .there = HISTORY_ABSENT };
	return (struct history_item){
		.there = HISTORY_PRESENT,
		.value = cell_arena_strndup(cell_arena(client->call),
					    (const char *)pairs->value, pairs->n_value),
		.revision = pairs->modified,
	};
}

static int get(struct client *client, struct history_op *op)
{
	struct kv_range_request request = { .stale = client->is_stale };
	struct kv_range_reply reply;
	int err;

	request.key = key_of(client, op->then.actions->key, &request.n_key);
	err = kv_key_value_range(limited(client), &request, &reply);
	op->outcome = err ? HISTORY_FAILED : HISTORY_OK;
	if (err)
		return err;
	op->revision = reply.revision;
	op->then.actions->seen = item_of(client, reply.pairs, reply.n_pairs);
	return 0;
}

static void fill_comparisons(const struct client *client, const struct history_op *op,
			     struct kv_comparison *to)
{
	for (size_t i = 0; i < op->n_conditions; i++, to++) {
		const struct history_item *item = &op->conditions[i].item;

		*to = (struct kv_comparison){ .field = item->revision ? KV_FIELD_MODIFIED
								      : KV_FIELD_CREATED,
					      .number = item->revision };
		if (item->value)
			to->field = KV_FIELD_VALUE;
		to->key = key_of(client, op->conditions[i].key, &to->n_key);
		to->value = bytes_of(item->value, &to->n_value);
	}
}

static void fill_operations(const struct client *client, const struct history_branch *branch,
			    struct kv_operation *to)
{
	static const enum kv_action actions[] = { [HISTORY_GET] = KV_ACTION_GET,
						  [HISTORY_PUT] = KV_ACTION_PUT,
						  [HISTORY_DELETE] = KV_ACTION_DELETE };

	for (size_t i = 0; i < branch->n; i++, to++) {
		const struct history_action *action = &branch->actions[i];

		*to = (struct kv_operation){ .action = actions[action->kind],
					     .previous = action->kind != HISTORY_GET };
		to->key = key_of(client, action->key, &to->n_key);
		to->value = bytes_of(action->value, &to->n_value);
	}
}

static void note_outcome(const struct client *client, struct history_op *op,
			 const struct kv_outcome *outcome)
{
	struct history_branch *done = outcome->held ? &op->then : &op->otherwise;

	cell_assert(outcome->n_results == done->n);
	op->outcome = outcome->held ? HISTORY_OK : HISTORY_NO;
	op->revision = outcome->revision;
	for (size_t i = 0; i < done->n; i++)
		done->actions[i].seen = item_of(client, outcome->results[i].pairs,
						outcome->results[i].n_pairs);
}

static int probe(const struct client *client)
{
	struct cell_call *call = cell_within_ms(client->call, LONG_MS);
	struct kv_cluster_status status;

	if (client->has_table)
		return history_table_probe(call);
	return kv_cluster_status(call, &(struct kv_status_request){ 0 }, &status);
}

/* Changes sent to a node that is down would all stay open, and show nothing. */
static void await_node(const struct client *client)
{
	do
		(void)usleep(PAUSE_US);
	while (!must_stop && probe(client));
}

/* kv.proto promises that all other errors mean "not done". The history holds it to that. */
static bool is_unknown(int err)
{
	return err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED ||
	       err == CELL_CANCELLED;
}

static int commit(struct client *client, struct history_op *op)
{
	struct kv_comparison comparisons[HISTORY_PARTS_MAX];
	struct kv_operation then[HISTORY_PARTS_MAX], otherwise[HISTORY_PARTS_MAX];
	uint8_t id[UUID_BYTES];
	bool repeats = op->client % 2 == 0;
	const struct kv_transaction request = { .n_request = repeats ? sizeof id : 0,
						.request = id,
						.n_comparisons = op->n_conditions,
						.comparisons = comparisons,
						.n_then = op->then.n,
						.then = then,
						.n_otherwise = op->otherwise.n,
						.otherwise = otherwise };
	struct kv_outcome outcome;
	int err;

	uuid_make(id);
	fill_comparisons(client, op, comparisons);
	fill_operations(client, &op->then, then);
	fill_operations(client, &op->otherwise, otherwise);
	err = kv_key_value_commit(limited(client), &request, &outcome);
	op->outcome = is_unknown(err) ? HISTORY_OPEN : HISTORY_FAILED;
	for (int i = 1; err && repeats && op->outcome == HISTORY_OPEN && i < TRIES; i++) {
		await_node(client);
		err = kv_key_value_commit(limited(client), &request, &outcome);
	}
	if (!err)
		note_outcome(client, op, &outcome);
	return err;
}

static int use_table(struct client *client, struct history_op *op)
{
	bool may_be_done;
	int err = history_table_run(limited(client), client->prefix, op, &may_be_done);

	if (err)
		op->outcome = may_be_done && is_unknown(err) ? HISTORY_OPEN : HISTORY_FAILED;
	return err;
}

static void run_one(struct client *client)
{
	struct cell_arena_mark mark = cell_mark(client->call);
	struct history_op op;
	bool is_get;
	int err;

	mix_next(&client->mix, &op);
	is_get = !op.n_conditions && op.then.n == 1 && op.then.actions->kind == HISTORY_GET;
	op.start_ns = clock_ns(CLOCK_MONOTONIC);
	if (client->has_table)
		err = use_table(client, &op);
	else
		err = is_get ? get(client, &op) : commit(client, &op);
	op.end_ns = clock_ns(CLOCK_MONOTONIC);
	history_write(stdout, &op);
	if (err) {
		printf("# %s: %s\n", cell_status_name(err), cell_error(client->call)->text);
		if (!client->has_table || err != CELL_ABORTED) /* a lost race */
			await_node(client);
	} else {
		mix_learn(&client->mix, &op);
	}
	free(op.line);
	cell_rewind(client->call, mark);
}

int main(int argc, char **argv)
{
	struct client client = { .mix = { .n_keys = KEYS, .txn_percent = TXN_PERCENT } };

	client.is_stale = argc == 4 && strcmp(argv[3], "stale") == 0;
	client.has_table = argc == 4 && strcmp(argv[3], "table") == 0;
	if (argc != 3 && !client.is_stale && !client.has_table) {
		(void)fputs("usage: history_client NUMBER PREFIX [stale | table]\n", stderr);
		return 2;
	}
	client.call = cell_open("history_client");
	client.mix.client = (unsigned)strtoul(argv[1], NULL, 10);
	client.mix.random = clock_ns(CLOCK_MONOTONIC);
	client.prefix = argv[2];
	(void)signal(SIGTERM, on_term);
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	while (!must_stop) {
		run_one(&client);
		/* All clients wake at the same moments, so that their operations overlap. */
		if (chance(&client.mix.random) < 0.5)
			(void)usleep((useconds_t)(PAUSE_US - clock_ns(CLOCK_MONOTONIC) /
								     1000 % PAUSE_US));
	}
	return cell_exit(client.call, 0);
}
