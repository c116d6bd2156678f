/* cell search: search a table, or list the indexes. See cell-search(1). */
#include "search.cell.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/row.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <math.h>

struct options {
	bool all, phrase, prefix, no_typos, wait, rebuild;
	uint64_t limit, offset;
	struct opts_list where, facets, sort;
};

#define AT(member) offsetof(struct options, member)

static const struct opts_option option_table[] = {
	{ 'a', "all", OPTS_FLAG, AT(all), .help = "a row must have all words" },
	{ 0, "phrase", OPTS_FLAG, AT(phrase),
	  .help = "all words, side by side and in order" },
	{ 'p', "prefix", OPTS_FLAG, AT(prefix), .help = "the last word may go on" },
	{ 0, "no-typos", OPTS_FLAG, AT(no_typos), .help = "take each word as it is" },
	{ 0, "where", OPTS_LIST, AT(where), .value = "TEST",
	  .help = "a filter, such as 'cents<5000' or brand=Acme" },
	{ 'f', "facet", OPTS_LIST, AT(facets), .value = "MEMBER",
	  .help = "count the hits for each value of it" },
	{ 0, "sort", OPTS_LIST, AT(sort), .value = "MEMBER",
	  .help = "order the rows by it; -MEMBER descends" },
	{ 'n', "limit", OPTS_NUMBER, AT(limit), .value = "N", .min = 1, .max = 200,
	  .help = "show N rows (20)" },
	{ 0, "offset", OPTS_NUMBER, AT(offset), .value = "N", .max = 10000,
	  .help = "skip the best N rows" },
	{ 'w', "wait", OPTS_FLAG, AT(wait), .help = "wait until the index has all commits" },
	{ 0, "rebuild", OPTS_FLAG, AT(rebuild), .help = "build the table's index again" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell search",
	.summary = "find the rows of a table by their words",
	.examples =
		(const struct opts_example[]){
			{ "cell search", "list the indexes" },
			{ "cell search product red shoes", "show the best 20 rows" },
			{ "cell search product shoes --where 'cents<5000'",
			  "only cheap ones" },
			{ "cell search product --sort -cents",
			  "browse all, from the highest price" },
			{ 0 } },
	.options = option_table,
	.arguments =
		(const struct opts_argument[]){
			{ "TABLE", "its name, or STORE/NAME", .is_optional = true },
			{ "WORD", "what to look for", .is_optional = true, .repeats = true },
			{ 0 } },
	.has_json = true,
};

static const struct show listing = {
	.rows = "indexes",
	.columns = { { .key = "store" },
		     { .key = "table" },
		     { .key = "cell" },
		     { .key = "language" },
		     { .key = "state" },
		     { .key = "rows" },
		     { .key = "searches" },
		     { "trouble", .style = OUT_BAD } },
	.none = "no table has an index; see search-macros(7)",
};

/* ---- the request ---- */

static struct table_table_ref ref_of(struct cell_arena *arena, const char *path)
{
	const char *slash = strchr(path, '/');

	return (struct table_table_ref){
		.store = cell_arena_strndup(arena, path, slash ? (size_t)(slash - path) : 0),
		.name = slash ? slash + 1 : path
	};
}

static int filter_add(struct command *command, const char *text, struct search_request *in)
{
	static const struct {
		const char *sign;
		enum search_test test;
	} tests[] = { { "!=", SEARCH_TEST_IS_NOT },   { "<=", SEARCH_TEST_AT_MOST },
		      { ">=", SEARCH_TEST_AT_LEAST }, { "=", SEARCH_TEST_IS },
		      { "<", SEARCH_TEST_BELOW },     { ">", SEARCH_TEST_ABOVE },
		      { "has ", SEARCH_TEST_HAS } };
	struct cell_call *call = command_call(command);
	const size_t len = strcspn(text, " !<=>");
	const char *sign = text + len + strspn(text + len, " ");

	for (size_t i = 0; len && i < sizeof tests / sizeof *tests; i++) {
		const char *value = text_after(sign, tests[i].sign);

		/* "==" and "<>" would quietly become part of a text. */
		if (value && strspn(value, "<=>"))
			break;
		if (value)
			return cell_append(
				call, in->n_filters, in->filters,
				(struct search_filter){
					cell_arena_strndup(cell_arena(call), text, len),
					tests[i].test, value + strspn(value, " ") });
	}
	return command_fail(
		command, CELL_INVALID_ARGUMENT,
		"'%s' is no test: write a member, one of = != < <= > >= has, and a value",
		text);
}

/* ---- the answer ---- */

/* Integers up to here are exact in every reader of JSON. */
#define EXACT_MAX (INT64_C(1) << 53)

static json_t *value_json(struct value value, const struct table_column *column,
			  struct cell_arena *arena)
{
	const bool is_number = !column->n_values && column->type != TABLE_COLUMN_TYPE_TIME;
	json_t *list = value.kind == VALUE_LIST ? json_array() : NULL;
	struct value item;

	while (list && value_next(&value, column->type, &item))
		(void)json_array_append_new(list, value_json(item, column, arena));
	if (list || value.kind == VALUE_NULL)
		return list ?: json_null();
	if (value.kind == VALUE_BOOL)
		return json_boolean(value.boolean);
	if (value.kind == VALUE_TEXT)
		return json_stringn((const char *)value.bytes, value.len);
	if (value.kind == VALUE_REAL && isfinite(value.real))
		return json_real(value.real);
	if (is_number && (value.kind == VALUE_INT || value.kind == VALUE_UINT) &&
	    value.integer <= EXACT_MAX &&
	    value.integer >= (value.kind == VALUE_INT ? -EXACT_MAX : 0))
		return json_integer(value.integer);
	return json_string(value_print(&value, column, arena));
}

static bool is_shown(const struct table_column *column)
{
	return !column->secret && !column->encrypted;
}

/* Replace the bytes of HIT's row in TO by its members. */
static int row_put(struct command *command, const struct schema *schema,
		   const struct search_hit *hit, json_t *to)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	struct value values[SCHEMA_COLUMNS_MAX];
	int r = row_decode(schema, hit->row, hit->n_row, values, arena, &command->error);
	json_t *row = json_object();

	for (size_t i = 0; r == 0 && i < schema->n_columns; i++)
		if (is_shown(schema->columns[i].told))
			(void)json_object_set_new(row, schema->columns[i].told->name,
						  value_json(values[i],
							     schema->columns[i].told, arena));
	(void)json_object_set_new(to, "row", row);
	(void)json_object_set_new(to, "score", json_real(round(hit->score * 1000) / 1000));
	return r;
}

static void found_print(struct command *command, const json_t *json,
			const struct search_found *found)
{
	static const struct show_column facets[] = {
		{ .key = "member" }, { .key = "value" }, { .key = "count" }, { 0 }
	};
	struct show_column columns[SHOW_COLUMNS_MAX + 1] = { { .key = "score" } };
	struct cell_arena *arena = cell_arena(command_call(command));

	for (size_t i = 0, n = 1; i < found->table->n_columns && n < SHOW_COLUMNS_MAX; i++) {
		const struct table_column *column = &found->table->columns[i];
		char *title = cell_arena_strdup(arena, column->name);

		for (char *at = title; at && *at; at++)
			*at = (char)toupper((unsigned char)*at);
		if (is_shown(column))
			columns[n++] = (struct show_column){
				cell_arena_printf(arena, "row.%s", column->name), title,
				.may_shrink = column->type == TABLE_COLUMN_TYPE_TEXT
			};
	}
	show_table(&command->out, json_object_get(json, "hits"), columns);
	if (found->n_facets) {
		out_print(&command->out, OUT_PLAIN, "\n");
		show_table(&command->out, json_object_get(json, "facets"), facets);
	}
	if (!found->total)
		command_note(command, "no row matches");
	else if (found->total > found->n_hits)
		command_note(command, "%zu of %" PRIu64 " rows", found->n_hits, found->total);
}

static int found_show(struct command *command, const struct search_found *found)
{
	const struct cell_bytes body = message_encode(cell_arena(command_call(command)),
						      &table_table_type, found->table);
	json_t *json =
		show_value(&search_found_type, found, "total hits(score marks) facets");
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	int r = json ? schema_new(&schema, body.at, body.len, &command->error)
		     : no_memory(&command->error, "the rows");

	for (size_t i = 0; r == 0 && i < found->n_hits; i++)
		r = row_put(command, schema, &found->hits[i],
			    json_array_get(json_object_get(json, "hits"), i));
	if (r == 0 && command->is_json)
		return command_json(command, json);
	if (r == 0)
		found_print(command, json, found);
	json_decref(json);
	return r;
}

static int find(struct command *command, const struct options *options,
		const struct table_table_ref *ref)
{
	struct cell_call *call = command_call(command);
	struct strbuf text = strbuf_new(cell_arena(call));
	struct search_request in = {
		.table = ref,
		.match = options->phrase ? SEARCH_MATCH_PHRASE
			 : options->all  ? SEARCH_MATCH_ALL
					 : SEARCH_MATCH_ANY,
		.prefix = options->prefix,
		.no_typos = options->no_typos,
		.wait = options->wait,
		.limit = (uint32_t)options->limit,
		.offset = (uint32_t)options->offset,
		.n_facets = options->facets.n,
		.facets = options->facets.items,
		.n_sort = options->sort.n,
		.sort = options->sort.items,
		.browse = !command_arg(command, 1),
	};
	struct search_found found;
	int r = 0;

	for (size_t i = 1; command_arg(command, i); i++)
		strbuf_put(&text, "%s%s", i > 1 ? " " : "", command_arg(command, i));
	in.text = (const uint8_t *)text.text;
	in.n_text = text.len;
	for (size_t i = 0; r == 0 && i < options->where.n; i++)
		r = filter_add(command, options->where.items[i], &in);
	if (r == 0)
		r = search_find(call, &in, &found);
	if (r == 0 && (in.n_sort || in.browse) && !found.knows_sort)
		return command_fail(
			command, CELL_UNIMPLEMENTED,
			"the cell search is too old to sort or browse: upgrade its node");
	return r ?: found_show(command, &found);
}

static int run(struct command *command, const struct options *options)
{
	struct table_table_ref ref;
	int r;

	if (!command_arg(command, 0))
		return show_method(command, &search_ref, &search_service, "List", NULL,
				   &listing);
	ref = ref_of(cell_arena(command_call(command)), command_arg(command, 0));
	if (!options->rebuild)
		return find(command, options, &ref);
	r = search_rebuild(command_call(command), &ref);
	if (r == 0)
		command_note(command,
			     "the index is being built; `cell search` shows how far it is");
	return r;
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	if (options.rebuild && (!command_arg(&command, 0) || command_arg(&command, 1)))
		return command_usage(&command, "--rebuild takes one table, and no word");
	return command_end(&command, run(&command, &options));
}
