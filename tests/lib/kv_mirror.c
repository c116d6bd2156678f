/*
 * kv_mirror DIR SEED COUNT: send random transactions to the node's empty store, and apply
 * them to our own store in DIR. The answers must be the same but for the numbers of
 * revisions. Each change is also repeated after the next transaction, and must get its first
 * answer.
 */
#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/kv/inside.h"
#include "chance.h"

#define STEPS_MAX 12
#define COUNT_MAX 100000

struct sample {
	struct kv_transaction in;
	struct kv_outcome expected;
	uint64_t id[2], revision;
	struct kv_comparison comparisons[2];
	struct kv_operation then[STEPS_MAX], otherwise[STEPS_MAX];
	bool changes;
	bool renews; /* it deletes a key and puts it again: etcd keeps that key's age */
};

static struct cell_call *call;
static struct kv *model;
static unsigned long seed, turn;
/* The node's revision for each of the model's. */
static uint64_t revisions[COUNT_MAX + 2] = { 0, 1 };

#define expect(claim) ((claim) ? (void)0 : fail(#claim))

static _Noreturn void fail(const char *claim)
{
	fprintf(stderr, "kv_mirror: seed %lu, transaction %lu: not %s (%s)\n", seed, turn,
		claim, cell_error(call)->text);
	exit(1);
}

/* Few enough to collide, and more than the first page of a read has. */
static const uint8_t *word_pick(size_t len, size_t *ret_len)
{
	uint8_t *word = cell_arena_alloc(cell_arena(call), len);

	for (size_t i = 0; i < len; i++)
		word[i] = (uint8_t) "\0/0a\xff"[draw(5)];
	*ret_len = len;
	return word;
}

static struct kv_operation operation_pick(void)
{
	struct kv_operation op = { .action = draw(8) ? draw(2) : KV_ACTION_DELETE,
				   .previous = draw(2) };
	unsigned shape = op.action == KV_ACTION_PUT ? 0 : draw(3);

	op.key = word_pick(draw(3) + (!shape || op.action == KV_ACTION_DELETE), &op.n_key);
	op.value = word_pick(draw(2), &op.n_value);
	op.prefix = shape == 1;
	if (shape == 2)
		op.end = word_pick(1 + draw(2), &op.n_end);
	op.limit = draw(op.action == KV_ACTION_GET && draw(2) ? 50 : 5);
	return op;
}

/* Whether OTHER changes the key of PUT. */
static bool clashes(const struct kv_operation *put, const struct kv_operation *other)
{
	struct kv_span span = { { other->key, other->n_key },
				{ other->end, other->n_end },
				other->prefix };

	return put->action == KV_ACTION_PUT && other->action != KV_ACTION_GET &&
	       kv_span_compare(&span, (struct cell_store_bytes){ put->key, put->n_key }) == 0;
}

static size_t branch_pick(struct sample *sample, struct kv_operation *ops)
{
	size_t n = draw(STEPS_MAX + 1);

	for (size_t i = 0; i < n; i++) {
		ops[i] = operation_pick();
		/* etcd refuses to change a key that it has just put. */
		for (size_t j = 0; j < i; j++)
			if (clashes(&ops[j], &ops[i]))
				ops[i].action = KV_ACTION_GET;
		for (size_t j = 0; j < i; j++)
			sample->renews |= clashes(&ops[i], &ops[j]);
		sample->changes |= ops[i].action != KV_ACTION_GET;
	}
	return n;
}

static bool is_of_revision(const struct kv_comparison *comparison)
{
	return comparison->field == KV_FIELD_CREATED ||
	       comparison->field == KV_FIELD_MODIFIED;
}

/* Delete the keys that LAST has put, so that both stores agree on all ages again. */
static void sweep_pick(struct sample *sample, const struct sample *last)
{
	bool held = last->expected.held;
	const struct kv_operation *ops = held ? last->then : last->otherwise;

	for (size_t i = 0; i < (held ? last->in.n_then : last->in.n_otherwise); i++)
		if (ops[i].action == KV_ACTION_PUT)
			sample->then[sample->in.n_then++] =
				(struct kv_operation){ .action = KV_ACTION_DELETE,
						       .n_key = ops[i].n_key,
						       .key = ops[i].key };
}

static void sample_pick(struct sample *sample, const struct sample *last)
{
	struct kv_transaction *in = &sample->in;

	*sample = (struct sample){ .id = { seed, turn } };
	*in = (struct kv_transaction){ .n_request = sizeof sample->id,
				       .request = (const uint8_t *)sample->id,
				       .comparisons = sample->comparisons,
				       .then = sample->then,
				       .otherwise = sample->otherwise };
	if (last->renews) {
		sweep_pick(sample, last);
		return;
	}
	in->n_comparisons = draw(3);
	in->n_then = branch_pick(sample, sample->then);
	in->n_otherwise = branch_pick(sample, sample->otherwise);
	for (size_t i = 0; i < in->n_comparisons; i++) {
		struct kv_comparison *comparison = &sample->comparisons[i];

		comparison->key = word_pick(1 + draw(2), &comparison->n_key);
		comparison->value = word_pick(draw(2), &comparison->n_value);
		comparison->field = draw(KV_FIELD_LEASE + 1);
		comparison->relation = draw(KV_RELATION_GREATER + 1);
		comparison->number = draw(3);
		if (is_of_revision(comparison) && comparison->number)
			comparison->number =
				kv_revision(model) - draw(8) % kv_revision(model);
	}
}

/* Afterwards the sample's comparisons have the node's revisions. */
static void model_apply(struct sample *sample)
{
	struct kv_command command = { .kind = KV_COMMIT, .commit = &sample->in };
	struct cell_error *err = cell_error_slot(call);
	struct kv_answer answer;
	struct cell_bytes entry;

	expect(kv_encode(model, &command, cell_arena(call), &entry, err) == 0);
	expect(kv_apply(model, turn, 1, entry.at, entry.len, cell_arena(call), &answer,
			err) == 0);
	sample->expected = answer.outcome;
	for (size_t i = 0; i < sample->in.n_comparisons; i++)
		if (is_of_revision(&sample->comparisons[i]))
			sample->comparisons[i].number =
				revisions[sample->comparisons[i].number];
}

static void result_compare(const struct sample *sample, const struct kv_result *got,
			   const struct kv_result *expected)
{
	expect(got->deleted == expected->deleted);
	expect(got->more == expected->more);
	expect(got->n_pairs == expected->n_pairs);
	for (size_t i = 0; i < got->n_pairs; i++) {
		const struct kv_pair *a = &got->pairs[i], *b = &expected->pairs[i];

		expect(a->n_key == b->n_key && !memcmp(a->key, b->key, a->n_key));
		expect(a->n_value == b->n_value && (!a->n_value || *a->value == *b->value));
		expect(a->modified == revisions[b->modified]);
		if (sample->renews && b->created == sample->expected.revision)
			continue;
		expect(a->created == revisions[b->created]);
		expect(a->version == b->version);
	}
}

static void node_compare(struct sample *sample)
{
	const struct kv_outcome *expected = &sample->expected;
	struct kv_outcome got;

	expect(kv_key_value_commit(call, &sample->in, &got) == 0);
	expect(!sample->revision || got.revision == sample->revision);
	sample->revision = got.revision;
	if (!revisions[expected->revision])
		revisions[expected->revision] = got.revision;
	expect(got.held == expected->held);
	expect(got.n_results == expected->n_results);
	for (size_t i = 0; i < got.n_results; i++)
		result_compare(sample, &got.results[i], &expected->results[i]);
}

int main(int argc, char **argv)
{
	static struct sample samples[2];
	unsigned long count = argc == 4 ? strtoul(argv[3], NULL, 10) : 0;

	if (!count || count > COUNT_MAX) {
		fprintf(stderr, "usage: kv_mirror DIR SEED COUNT\n");
		return 2;
	}
	call = cell_open("kv_mirror");
	seed = strtoul(argv[2], NULL, 10);
	draw_state = seed;
	expect(kv_open(&model, argv[1], &(struct kv_options){ 0 }, cell_error_slot(call)) ==
	       0);
	for (turn = 1; turn <= count; turn++) {
		struct sample *sample = &samples[turn % 2], *last = &samples[(turn + 1) % 2];

		sample_pick(sample, last);
		model_apply(sample);
		node_compare(sample);
		if (last->changes)
			node_compare(last);
	}
	kv_close(model);
	return cell_exit(call, 0);
}
