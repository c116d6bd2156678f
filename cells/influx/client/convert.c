#include "convert.h"

#include <cell/origin.h>
#include <math.h>

void *cell_influx_calloc(struct cell_call *call, size_t n, size_t size)
{
	void *items = cell_arena_calloc(cell_arena(call), n, size);

	if (!items)
		(void)cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
				     "no memory for points");
	return items;
}

static struct influx_field field_load(const struct cell_influx_member *member, const void *at)
{
	struct influx_field field = { .name = member->name,
				      .kind = INFLUX_KIND_INTEGER,
				      .text = "" };

	switch (member->type) {
	case CELL_INFLUX_BOOL:
		field.kind = INFLUX_KIND_BOOLEAN;
		field.integer = *(const bool *)at;
		break;
	case CELL_INFLUX_FLOAT:
		field.kind = INFLUX_KIND_FLOAT;
		field.number = *(const float *)at;
		break;
	case CELL_INFLUX_DOUBLE:
		field.kind = INFLUX_KIND_FLOAT;
		field.number = *(const double *)at;
		break;
	case CELL_INFLUX_TAG:
	case CELL_INFLUX_TEXT:
		field.kind = INFLUX_KIND_STRING;
		field.text = *(const char *const *)at ?: "";
		break;
	case CELL_INFLUX_INT32: field.integer = *(const int32_t *)at; break;
	case CELL_INFLUX_UINT32: field.integer = *(const uint32_t *)at; break;
	default: field.integer = *(const int64_t *)at;
	}
	return field;
}

int cell_influx_from_struct(struct cell_call *call, const struct cell_influx_layout *layout,
			    const char *from, struct influx_point *point)
{
	struct influx_tag *tags = cell_influx_calloc(call, layout->n_members, sizeof *tags);
	struct influx_field *fields =
		cell_influx_calloc(call, layout->n_members, sizeof *fields);

	if (!tags || !fields)
		return CELL_RESOURCE_EXHAUSTED;
	point->tags = tags;
	point->fields = fields;
	for (size_t i = 0; i < layout->n_members; i++) {
		const struct cell_influx_member *member = &layout->members[i];
		const struct influx_field value = field_load(member, from + member->offset);

		if (member->type == CELL_INFLUX_UINT64 && value.integer < 0)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "%s: '%s' is above INT64_MAX", layout->name,
					   member->name);
		if (member->type == CELL_INFLUX_TIME &&
		    (value.integer < 0 || value.integer >= POINT_END_US))
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "%s: '%s' must be between 1970 and 2200",
					   layout->name, member->name);
		if (member->type == CELL_INFLUX_TIME)
			point->time_ns = value.integer * NS_PER_US;
		else if (member->type == CELL_INFLUX_TAG)
			tags[point->n_tags++] = (struct influx_tag){ .name = member->name,
								     .value = value.text };
		else
			fields[point->n_fields++] = value;
	}
	return 0;
}

/* False if the value does not fit. */
static bool member_store(const struct cell_influx_member *member,
			 const struct influx_point *point, void *at)
{
	static const struct influx_field zero = { .text = "" };
	const struct influx_field *field = cell_influx_field(point, member->name) ?: &zero;
	const struct influx_tag *tag = cell_influx_tag(point, member->name);

	switch (member->type) {
	case CELL_INFLUX_TAG: *(const char **)at = tag ? tag->value : ""; break;
	case CELL_INFLUX_TIME: *(cell_time *)at = point->time_ns / NS_PER_US; break;
	case CELL_INFLUX_TEXT: *(const char **)at = field->text; break;
	case CELL_INFLUX_BOOL: *(bool *)at = field->integer; break;
	case CELL_INFLUX_FLOAT:
		*(float *)at = (float)field->number;
		return isfinite(*(float *)at);
	case CELL_INFLUX_DOUBLE: *(double *)at = field->number; break;
	case CELL_INFLUX_INT64: *(int64_t *)at = field->integer; break;
	case CELL_INFLUX_INT32:
		return !__builtin_add_overflow(field->integer, 0, (int32_t *)at);
	case CELL_INFLUX_UINT32:
		return !__builtin_add_overflow(field->integer, 0, (uint32_t *)at);
	case CELL_INFLUX_UINT64:
		return !__builtin_add_overflow(field->integer, 0, (uint64_t *)at);
	}
	return true;
}

int cell_influx_to_struct(struct cell_call *call, const struct cell_influx_layout *layout,
			  const struct influx_point *point, char *to)
{
	for (size_t i = 0; i < layout->n_members; i++) {
		const struct cell_influx_member *member = &layout->members[i];

		if (!member_store(member, point, to + member->offset))
			return cell_refuse_as(
				call, CELL_ORIGIN_SERVER, CELL_OUT_OF_RANGE,
				"%s: a stored value does not fit '%s'; give it a wider type",
				layout->name, member->name);
	}
	return 0;
}
