#include <cell/internal/show.h>

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define TITLE_SIZE 40

/* ---- cells ---- */

static const json_t *member(const json_t *row, const char *key)
{
	for (const char *dot; (dot = strchr(key, '.')); key = dot + 1)
		row = json_object_getn(row, key, (size_t)(dot - key));
	return json_object_get(row, key);
}

/* A mistyped key would look like a column without values. */
static void key_check(const json_t *object, const char *key)
{
	if (json_object_getn(object, key, strcspn(key, ".")))
		return;
	fprintf(stderr, "the result has no member '%s'\n", key);
	abort();
}

const char *show_text(const json_t *row, const char *key)
{
	return json_string_value(member(row, key)) ?: "";
}

uint64_t show_number(const json_t *row, const char *key)
{
	const json_t *value = member(row, key);

	return json_is_string(value) ? strtoull(json_string_value(value), NULL, 10)
				     : (uint64_t)json_integer_value(value);
}

/* The nanoseconds of the unit that KEY ends in; 0 if it has none. */
static uint64_t unit_ns(const char *key)
{
	const char *unit = strrchr(key, '_') ?: "";

	return strcmp(unit, "_ns") == 0   ? 1
	       : strcmp(unit, "_us") == 0 ? 1000
	       : strcmp(unit, "_ms") == 0 ? 1000000
					  : 0;
}

static const char *number_text(char out[OUT_NUMBER_SIZE], const struct show_column *column,
			       int64_t number)
{
	uint64_t unit = unit_ns(column->key), now_ns = clock_ns(CLOCK_REALTIME), ns;
	struct tm tm;

	if (number < 0 || column->as == SHOW_TEXT)
		return NULL;
	if (column->as == SHOW_AGE && !number)
		return "-";
	if (!unit)
		return strstr(column->key, "bytes") ? out_bytes(out, (uint64_t)number) : NULL;
	if (__builtin_mul_overflow(number, unit, &ns))
		return NULL;
	if (column->as == SHOW_AGE)
		ns = now_ns > ns ? (now_ns - ns) / unit * unit : 0;
	if (column->as != SHOW_DAY)
		return out_duration(out, ns);
	(void)localtime_r(&(time_t){ (time_t)(ns / 1000000000) }, &tm);
	return strftime(out, OUT_NUMBER_SIZE, "%Y-%m-%d %H:%M", &tm) ? out : NULL;
}

static void value_put(FILE *file, const struct show_column *column, const json_t *value)
{
	const char *words = column->words ?: "yes|no", *text = json_string_value(value);
	char number[OUT_NUMBER_SIZE], *made = NULL;
	int first = (int)strcspn(words, "|");

	if (json_is_integer(value))
		text = number_text(number, column, json_integer_value(value));
	if (json_is_true(value))
		fprintf(file, "%.*s", first, words);
	else if (json_is_false(value))
		fputs(words + first + 1, file);
	else if (!json_is_array(value))
		fputs(text ?: (made = out_json_text(value, false)) ?: "?", file);
	free(made);
	for (size_t i = 0; i < json_array_size(value); i++) {
		fputs(i ? ", " : "", file);
		value_put(file, column, json_array_get(value, i));
	}
}

static void column_put(struct out_table *table, const struct show_column *column,
		       const json_t *value)
{
	bool is_set = json_is_true(value) || json_number_value(value) != 0 ||
		      json_string_length(value) || json_array_size(value) ||
		      json_object_size(value);
	bool is_shown =
		is_set || json_is_boolean(value) || (json_is_number(value) && !column->none);
	char *text = NULL;
	size_t size;
	FILE *file = is_shown ? open_memstream(&text, &size) : NULL;

	if (file) {
		value_put(file, column, value);
		(void)fclose(file);
	}
	out_cell(table, is_set && column->style_if_set ? column->style_if_set : column->style,
		 "%s", is_shown ? text ?: "?" : column->none ?: "-");
	free(text);
}

/* ---- tables ---- */

static const char *title_make(char out[TITLE_SIZE], const char *key)
{
	const char *name = strrchr(key, '.') ? strrchr(key, '.') + 1 : key;
	size_t len = strlen(name) - (unit_ns(name) ? strlen("_ms") : 0), i;

	for (i = 0; i < len && i < TITLE_SIZE - 1; i++)
		out[i] = (char)(name[i] == '_' ? ' ' : toupper((unsigned char)name[i]));
	out[i] = '\0';
	return out;
}

static bool is_right(const struct show_column *column, const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (json_is_number(member(json_array_get(rows, i), column->key)))
			return column->as == SHOW_BY_NAME || column->as == SHOW_AGE;
	return false;
}

void show_table(const struct out *out, const json_t *rows, const struct show_column *columns)
{
	struct out_column heads[SHOW_COLUMNS_MAX + 1] = { 0 };
	struct show_column all[SHOW_COLUMNS_MAX + 1] = { 0 };
	char titles[SHOW_COLUMNS_MAX][TITLE_SIZE];
	json_t *first = json_array_get(rows, 0);
	struct out_table *table;
	size_t n = 0;

	for (void *it = json_object_iter(first); it && n < SHOW_COLUMNS_MAX;
	     it = json_object_iter_next(first, it))
		all[n++].key = json_object_iter_key(it);
	columns = columns->key ? columns : all;
	for (n = 0; columns[n].key; n++) {
		cell_assert(n < SHOW_COLUMNS_MAX);
		heads[n] = (struct out_column){
			columns[n].title ?: title_make(titles[n], columns[n].key),
			is_right(&columns[n], rows), columns[n].may_shrink, columns[n].leaves
		};
	}
	table = out_table_new(heads);
	for (size_t i = 0; i < n * json_array_size(rows); i++) {
		const struct show_column *column = &columns[i % n];
		const json_t *row = json_array_get(rows, i / n);

		if (column->put) {
			column->put(table, row);
			continue;
		}
		key_check(row, column->key);
		column_put(table, column, member(row, column->key));
	}
	out_table_print(table, out);
	out_table_free(table);
}

/* ---- results ---- */

int show_json(struct command *command, json_t *value, const struct show *how)
{
	json_t *rows = how->rows ? json_incref(json_object_get(value, how->rows))
				 : json_pack("[O]", value);
	int r = 0;

	if (value && how->rows)
		key_check(value, how->rows);
	if (!value || !rows)
		r = no_memory(&command->error, "the result");
	else if (command->is_json)
		r = command_json(command, json_incref(how->is_bare ? rows : value));
	else if (json_array_size(rows))
		show_table(&command->out, rows, how->columns);
	else if (how->none)
		command_note(command, "%s", how->none);
	json_decref(rows);
	json_decref(value);
	return r;
}

int show_reply(struct command *command, const struct cell_message_type *type,
	       const void *reply, const struct show *how)
{
	return show_json(command, show_value(type, reply, how->keys), how);
}

/* A stream that breaks shows nothing: half a list looks like a whole one. */
static int show_stream(struct command *command, struct cell_stream *stream,
		       const struct cell_message_type *type, const struct show *how)
{
	json_t *rows = json_array();
	int r = 0, err;

	cell_assert(how->rows);
	for (const void *item; r == 0 && (item = cell_stream_recv(stream));)
		r = json_array_append_new(rows, show_value(type, item, how->keys));
	err = cell_stream_end(stream, NULL);
	if (!r && !err)
		return show_json(command, json_pack("{s:o}", how->rows, rows), how);
	json_decref(rows);
	return r ? no_memory(&command->error, "the result") : err;
}

int show_method(struct command *command, struct cell_ref *ref,
		const struct cell_service *service, const char *name, const void *request,
		const struct show *how)
{
	const struct cell_method *method = service->methods;
	struct cell_call *call = command_call(command);
	void *reply;
	int err;

	while (method < service->methods + service->n_methods &&
	       strcmp(method->name, name) != 0)
		method++;
	cell_assert(method < service->methods + service->n_methods);
	cell_assert(!(method->flags & CELL_METHOD_CLIENT_STREAM));
	request = request ?: cell_arena_calloc(cell_arena(call), 1, method->in->size);
	reply = cell_arena_alloc(cell_arena(call), method->out->size);
	if (!request || !reply)
		return no_memory(&command->error, "the result");
	if (method->flags & CELL_METHOD_SERVER_STREAM)
		return show_stream(command, cell_stream_open(call, ref, method, request),
				   method->out, how);
	err = cell_invoke(call, ref, method, request, reply);
	return err ? err : show_reply(command, method->out, reply, how);
}
