/*
 * cell consensus txn: a transaction from the words of the command line.
 *
 *	[if FIELD KEY RELATION OPERAND | if locked FENCE]...
 *	[then] OPERATION... [else OPERATION...]
 *
 * A word's position decides what it is, so a key or a value may be "then" or "put".
 */
#include "cmd.h"

#include <string.h>

/* In the order of their enums in kv.proto. */
static const char *const fields[] = {
	"value", "created", "modified", "version", "lease", NULL
};
static const char *const relations[] = { "eq", "ne", "lt", "gt", NULL };
static const char *const actions[] = { "get", "put", "delete", NULL };

struct parser {
	struct command *command;
	size_t at; /* the next word */
	int err;   /* the first error; later ones are dropped */
	struct kv_comparison comparisons[STEPS_MAX];
	struct kv_operation operations[STEPS_MAX];
	size_t n_comparisons, n_operations;
};

static bool word_skip(struct parser *parser, const char *expected)
{
	const char *word = command_arg(parser->command, parser->at);
	bool is_there = word && strcmp(word, expected) == 0;

	parser->at += is_there;
	return is_there;
}

static const char *word_take(struct parser *parser, const char *what)
{
	const char *word = command_arg(parser->command, parser->at++);

	if (!word && !parser->err)
		parser->err =
			command_fail(parser->command, CELL_INVALID_ARGUMENT,
				     "word %zu is missing: expected %s", parser->at, what);
	return word ? word : "";
}

static unsigned word_choose(struct parser *parser, const char *const *choices,
			    const char *what)
{
	const char *word = word_take(parser, what);

	for (unsigned i = 0; choices[i]; i++)
		if (strcmp(word, choices[i]) == 0)
			return i;
	if (!parser->err)
		parser->err = command_fail(parser->command, CELL_INVALID_ARGUMENT,
					   "word %zu is '%.40s': expected %s", parser->at,
					   word, what);
	return 0;
}

static const uint8_t *bytes_take(struct parser *parser, const char *what, size_t *ret_len)
{
	const char *word = word_take(parser, what);

	*ret_len = strlen(word);
	return (const uint8_t *)word;
}

static bool has_room(struct parser *parser)
{
	if (!parser->err && parser->n_comparisons + parser->n_operations == STEPS_MAX)
		parser->err = command_fail(
			parser->command, CELL_INVALID_ARGUMENT,
			"a transaction has at most %d comparisons and operations", STEPS_MAX);
	return !parser->err;
}

static void comparison_parse(struct parser *parser)
{
	struct kv_comparison *it = &parser->comparisons[parser->n_comparisons++];
	const char *number;

	if (word_skip(parser, "locked")) {
		parser->err = fence_parse(parser->command, word_take(parser, "a fence"), it);
		return;
	}
	it->field = word_choose(parser, fields,
				"value, created, modified, version, lease or locked");
	it->key = bytes_take(parser, "a key", &it->n_key);
	it->relation = word_choose(parser, relations, "eq, ne, lt or gt");
	if (it->field == KV_FIELD_VALUE) {
		it->value = bytes_take(parser, "a value", &it->n_value);
		return;
	}
	number = word_take(parser, "a number");
	if (!parser->err)
		parser->err =
			number_parse(parser->command, number, fields[it->field], &it->number);
}

static void operation_parse(struct parser *parser, uint64_t lease)
{
	struct kv_operation *it = &parser->operations[parser->n_operations++];

	it->action = word_choose(parser, actions, "get, put or delete");
	it->key = bytes_take(parser, "a key", &it->n_key);
	if (it->action == KV_ACTION_PUT) {
		it->value = bytes_take(parser, "a value", &it->n_value);
		it->lease = lease;
	}
}

static struct kv_transaction transaction_parse(struct parser *parser, uint64_t lease)
{
	size_t n_words = parser->command->opts.n_args, n_then;

	while (word_skip(parser, "if") && has_room(parser))
		comparison_parse(parser);
	(void)word_skip(parser, "then");
	while (parser->at < n_words && !word_skip(parser, "else") && has_room(parser))
		operation_parse(parser, lease);
	n_then = parser->n_operations;
	while (parser->at < n_words && has_room(parser))
		operation_parse(parser, lease);
	return (struct kv_transaction){
		.comparisons = parser->comparisons,
		.n_comparisons = parser->n_comparisons,
		.then = parser->operations,
		.n_then = n_then,
		.otherwise = parser->operations + n_then,
		.n_otherwise = parser->n_operations - n_then,
	};
}

static json_t *outcome_json(const struct kv_outcome *outcome)
{
	json_t *results = json_array();

	for (size_t i = 0; i < outcome->n_results; i++) {
		const struct kv_result *result = &outcome->results[i];
		json_t *pair = result->n_pairs ? pair_json(result->pairs, true) : json_null();

		(void)json_array_append_new(results,
					    json_pack("{s:o, s:I}", "pair", pair, "deleted",
						      (json_int_t)result->deleted));
	}
	return json_pack("{s:b, s:I, s:o}", "held", outcome->held, "revision",
			 (json_int_t)outcome->revision, "results", results);
}

static int outcome_print(struct command *command, const struct kv_outcome *outcome)
{
	for (size_t i = 0; i < outcome->n_results; i++)
		if (outcome->results[i].more)
			return command_fail(
				command, CELL_RESOURCE_EXHAUSTED,
				"the '%s' part is done, but its values do not fit into one answer",
				outcome->held ? "then" : "else");
	if (command->is_json)
		return command_json(command, outcome_json(outcome));
	for (size_t i = 0; i < outcome->n_results; i++)
		if (outcome->results[i].n_pairs)
			pair_print(command, outcome->results[i].pairs, true);
	return 0;
}

int cmd_txn(struct command *command, const struct options *options)
{
	struct parser parser = { .command = command };
	struct kv_transaction transaction = transaction_parse(&parser, options->lease);
	struct kv_outcome outcome;
	int err = parser.err ? parser.err : commit(command, options, transaction, &outcome);

	if (!err)
		err = outcome_print(command, &outcome);
	if (err || outcome.held)
		return err;
	return command_fail(command, CELL_ABORTED, "a comparison failed: %s",
			    transaction.n_otherwise ? "the 'else' part is done" : "not done");
}
