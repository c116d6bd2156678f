/* cell registry search: find packages by words. */
#include "cmd.h"

#include "index/config.h"
#include "index/search.h"
#include "store/lent.h"

static struct strings split_words(const struct command *command)
{
	struct strings words = { 0 };

	for (size_t i = 0; command_arg(command, i); i++)
		text_add_words(&words, command_arg(command, i));
	return words;
}

static json_t *hits_json(const struct hits *hits)
{
	json_t *array = json_array();

	for (size_t i = 0; i < hits->n; i++) {
		const struct hit *hit = &hits->items[i];

		(void)json_array_append_new(array,
					    json_pack("{s:s, s:s, s:s, s:s}", "name",
						      hit->row.name, "version",
						      hit->row.version, "index", hit->index,
						      "summary", hit->row.summary));
	}
	return array;
}

static void hits_print(const struct hits *hits, const struct out *out)
{
	static const struct out_column columns[] = {
		{ .title = "NAME" },
		{ .title = "VERSION" },
		{ .title = "INDEX" },
		{ "SUMMARY", .may_shrink = true },
		{ 0 },
	};
	struct out_table *table = out_table_new(columns);

	for (size_t i = 0; i < hits->n; i++) {
		out_cell(table, OUT_BOLD, "%s", hits->items[i].row.name);
		out_cell(table, OUT_PLAIN, "%s", hits->items[i].row.version);
		out_cell(table, OUT_DIM, "%s", hits->items[i].index);
		out_cell(table, OUT_PLAIN, "%s", hits->items[i].row.summary);
	}
	out_table_print(table, out);
	out_table_free(table);
}

int verb_open_indexes(struct command *command, const struct options *options,
		      struct indexes *ret_indexes)
{
	enum index_freshness online = options->refreshes ? INDEX_FRESH : INDEX_RECENT;
	int r;

	if (options->node)
		return lent_indexes(command, options->node, ret_indexes)
			       ?: indexes_select(ret_indexes, options->index,
						 &command->error);
	if (options->is_offline && options->refreshes)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "choose --offline or --refresh");
	r = indexes_open_named(ret_indexes, options->index,
			       options->is_offline ? INDEX_OFFLINE : online, &command->error);
	for (size_t i = 0; r == 0 && i < ret_indexes->n; i++)
		if (ret_indexes->items[i].warning)
			command_note(command, "warning: %s", ret_indexes->items[i].warning);
	return r;
}

static int run(struct command *command, const struct options *options)
{
	struct strings words = split_words(command);
	struct indexes indexes = { 0 };
	struct hits hits;
	int r = verb_open_indexes(command, options, &indexes);

	if (r < 0)
		return r;
	hits = indexes_search(&indexes, &words);
	if (command->is_json)
		return command_json(command, hits_json(&hits));
	if (!hits.n)
		command_note(command, "no package matches");
	hits_print(&hits, &command->out);
	return 0;
}

static const struct opts_option options[] = {
	OPTION_ONLY_INDEX, OPTION_OFFLINE, OPTION_REFRESH, OPTION_NODE, { 0 },
};

static const struct opts_argument arguments[] = {
	{ "WORD", "a part of the name, the keywords or the summary", .is_optional = true,
	  .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry search json parser", "packages that have both words" },
	{ "cell registry search --index work", "all packages of one index" },
	{ 0 },
};

const struct registry_verb search_verb = {
	.table = { .name = "search",
		   .summary = "find packages in your indexes",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments,
		   .has_json = true },
	.run = run,
};
