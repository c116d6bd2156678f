#include "rule.h"

#include "place_marks.cell.h"

#include <cell/error.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/steer_marks.h>

struct reader {
	struct part set;
	struct cell_arena *arena;
	struct cell_error *err;
	struct near_rule rule;
};

#define wrong(reader, ...) cell_fail((reader)->err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static uint32_t number_of(struct part field, uint32_t number)
{
	return (uint32_t)descriptor_get(field, number).value;
}

/* Go on in the message that the field NUMBER of ELEMENT names. */
static int message_enter(struct reader *reader, struct part element, uint32_t number)
{
	const char *name;
	int r = descriptor_text(element, number, reader->arena, &name, reader->err);

	if (r < 0)
		return r;
	if (*name != '.' || !descriptor_lookup(reader->set, DESCRIPTOR_FILE_MESSAGE, name + 1,
					       &reader->rule.message))
		return wrong(reader, "the key is not in a message");
	return 0;
}

/* PATH is "id" or "customer.id". */
static int key_find(struct reader *reader, char *path)
{
	struct steering_layout *layout = &reader->rule.layout;
	uint32_t *numbers =
		cell_arena_calloc(reader->arena, strlen(path) + 1, sizeof *numbers);
	struct part field;
	const char *name;

	if (!numbers)
		return no_memory(reader->err, "a mark");
	layout->path = numbers;
	for (;;) {
		int r;

		name = strsep(&path, ".");
		if (!descriptor_named(reader->rule.message, DESCRIPTOR_MESSAGE_FIELD, name,
				      &field))
			return wrong(reader, "the request has no field '%s'", name);
		if (number_of(field, DESCRIPTOR_FIELD_LABEL) == DESCRIPTOR_REPEATED)
			return wrong(reader, "'%s' is a list", name);
		if (!path)
			break;
		numbers[layout->n_path++] = number_of(field, DESCRIPTOR_FIELD_NUMBER);
		r = message_enter(reader, field, DESCRIPTOR_FIELD_TYPE_NAME);
		if (r < 0)
			return r;
	}
	layout->key_field = number_of(field, DESCRIPTOR_FIELD_NUMBER);
	layout->key_type = number_of(field, DESCRIPTOR_FIELD_TYPE);
	if (layout->key_type <= FIELD_FLOAT || layout->key_type == FIELD_MESSAGE)
		return wrong(reader, "'%s' must be an integer, text or bytes", name);
	return 0;
}

static int data_read(struct reader *reader, struct part method, const char *data)
{
	char *table = cell_arena_strdup(reader->arena, data), *path;
	struct part *message = &reader->rule.message;
	const void *copy;
	int r;

	if (!table)
		return no_memory(reader->err, "a mark");
	if (!steer_data_split(table, &path))
		return wrong(reader, "data must be \"TABLE:{FIELD}\", not \"%s\"", data);
	reader->rule.table.name = table;
	r = message_enter(reader, method, DESCRIPTOR_METHOD_INPUT) ?: key_find(reader, path);
	if (r < 0)
		return r;
	copy = arena_copy(reader->arena, message->at, part_len(message));
	if (!copy)
		return no_memory(reader->err, "a mark");
	*message = descriptor_of(copy, part_len(message));
	return 0;
}

int near_rule_read(struct part set, const struct steering_method *method,
		   struct cell_arena *arena, struct near_rule *ret_rule,
		   struct cell_error *err)
{
	struct reader reader = { .set = set, .arena = arena, .err = err };
	char *name = cell_arena_strdup(arena, method->name);
	const char *service_name = strsep(&name, "/");
	struct part service, found;
	struct place_near mark;
	int r;

	if (!service_name)
		return no_memory(err, "a mark");
	if (!name ||
	    !descriptor_lookup(set, DESCRIPTOR_FILE_SERVICE, service_name, &service) ||
	    !descriptor_named(service, DESCRIPTOR_SERVICE_METHOD, name, &found))
		return cell_fail(err, CELL_NOT_FOUND, "the cell has no such method");
	r = descriptor_decode_mark(descriptor_marks(found, DESCRIPTOR_METHOD_OPTIONS),
				   MARK_NEAR, &place_near_type, &mark, arena, err);
	if (r == 0)
		return cell_fail(err, CELL_NOT_FOUND, "the method has no mark `near`");
	if (r > 0 && !mark.caller)
		r = data_read(&reader, found, mark.data);
	if (r < 0)
		return r;
	reader.rule.table.store = *mark.store ? mark.store : method->cell;
	*ret_rule = reader.rule;
	return 0;
}

struct steering_layout near_rule_layout(const struct near_rule *rule,
					const struct locator_map *map)
{
	struct steering_layout layout = rule->layout;
	struct part home;

	if (descriptor_named(rule->message, DESCRIPTOR_MESSAGE_FIELD, map->home, &home))
		layout.home_field = number_of(home, DESCRIPTOR_FIELD_NUMBER);
	layout.common = map->common;
	layout.homes = map->homes;
	layout.n_homes = map->n_homes;
	layout.leaders = map->leaders;
	layout.n_leaders = map->n_leaders;
	return layout;
}
