#include "guard.h"

#include <cell/internal/array.h>
#include <cell/internal/deliver.h>
#include <cell/internal/memory.h>
#include <cell/internal/part.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <stdlib.h>

/* Field numbers of descriptor.proto. Each part has its name as 1. */
enum {
	NAME = 1,
	FILE_PACKAGE = 2,
	FILE_MESSAGE = 4,
	FILE_SERVICE = 6,
	MESSAGE_FIELD = 2,
	MESSAGE_NESTED = 3,
	FIELD_NUMBER = 3,
	FIELD_LABEL = 4,
	FIELD_TYPE = 5,
	SERVICE_METHOD = 2,
	SERVICE_OPTIONS = 3,
	METHOD_INPUT = 2,
	METHOD_OPTIONS = 4
};
enum { LABEL_REPEATED = 3, TYPE_STRING = 9 };

/* And those of auth_marks.proto. */
enum {
	GUARD_REQUIRE = 1,
	GUARD_OPTIONAL,
	GUARD_OWNER,
	GUARD_OWNER_OR,
	GUARD_ROLES,
	GUARD_OFF
};
enum { ROLE_MAY = 2 };

struct reader {
	struct runtime *rt;
	const struct cell_service *service;
	const char *method; /* its full name */
	bool has_no_memory;
	struct cell_error *err;
};

/* --- finding parts of the schema ----------------------------------------------------- */

/* Whether NAME begins with the text of PART. Then *ret_rest follows it, and its dot. */
static bool skip_name(const char *name, struct part part, const char **ret_rest)
{
	const size_t len = part_len(&part);

	if (len && (strnlen(name, len) < len || memcmp(name, part.at, len) != 0 ||
		    (name[len] != '.' && name[len] != '\0')))
		return false;
	*ret_rest = name + len + (len && name[len]);
	return true;
}

/* The field NUMBER of OUTER that has this NAME. Dots lead into nested messages. */
static bool find_named(struct part outer, uint32_t number, const char *name, struct part *ret)
{
	const char *rest;

	while (part_next(&outer.at, outer.end, ret)) {
		if (ret->field != number || !skip_name(name, part_find(ret, NAME), &rest))
			continue;
		if (!*rest)
			return true;
		if (rest == name)
			continue;
		outer = *ret;
		number = MESSAGE_NESTED;
		name = rest;
	}
	return false;
}

static bool find_in(const struct cell_service *service, uint32_t number,
		    const char *full_name, struct part *ret)
{
	const uint8_t *at = service->schema, *end = at ? at + service->schema_len : at;
	const char *name;
	struct part file;

	while (part_next(&at, end, &file))
		if (skip_name(full_name, part_find(&file, FILE_PACKAGE), &name) &&
		    find_named(file, number, name, ret))
			return true;
	return false;
}

/* cell-host gives all its files to the first service. */
static bool find(const struct reader *reader, uint32_t number, const char *full_name,
		 struct part *ret)
{
	bool is_found = find_in(reader->service, number, full_name, ret);

	for (unsigned i = reader->rt->n_services; !is_found && i-- > 0;)
		is_found = find_in(reader->rt->services[i], number, full_name, ret);
	return is_found;
}

/* --- reading marks ------------------------------------------------------------------- */

/* Without memory these two go on with less, and the end of the reading fails. */
static const char *text_of(struct reader *reader, struct part part)
{
	const char *text = cell_arena_strndup(&reader->rt->guards->arena,
					      (const char *)part.at, part_len(&part));

	reader->has_no_memory |= !text;
	return text ? text : "";
}

static void names_add(struct reader *reader, struct names *names, struct part part)
{
	const char *text = text_of(reader, part);
	const char **items = arena_extend(&reader->rt->guards->arena, names->items,
					  names->n * sizeof text, &text, sizeof text);

	reader->has_no_memory |= !items;
	if (items)
		*names = (struct names){ items, names->n + 1 };
}

/* Many marks repeat the same roles. */
static void role_add(struct reader *reader, struct part mark)
{
	struct guards *guards = reader->rt->guards;
	const struct part name = part_find(&mark, NAME);
	struct role *role = NULL;
	struct part may;

	for (size_t i = 0; i < guards->n_roles; i++)
		if (part_is(&name, guards->roles[i].name))
			role = &guards->roles[i];
	if (!role) {
		const struct role first = { .name = text_of(reader, name) };

		role = arena_extend(&guards->arena, guards->roles,
				    guards->n_roles * sizeof first, &first, sizeof first);
		reader->has_no_memory |= !role;
		if (!role)
			return;
		guards->roles = role;
		role += guards->n_roles++;
	}
	while (part_next(&mark.at, mark.end, &may)) {
		bool is_new = may.field == ROLE_MAY;

		for (size_t i = 0; is_new && i < role->may.n; i++)
			is_new = !part_is(&may, role->may.items[i]);
		if (is_new)
			names_add(reader, &role->may, may);
	}
}

static int read_field(struct reader *reader, struct guard *guard, struct owner_rule *owner,
		      struct part field)
{
	switch (field.field) {
	case GUARD_REQUIRE: names_add(reader, &guard->require, field); break;
	case GUARD_OPTIONAL: guard->is_optional = field.value; break;
	case GUARD_OWNER_OR: names_add(reader, &owner->or, field); break;
	case GUARD_ROLES: role_add(reader, field); break;
	case GUARD_OFF: guard->is_off |= field.value != 0; break;
	case GUARD_OWNER:
		if (owner->member && !part_is(&field, owner->member))
			return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
					 "%s: its guard names two owners", reader->method);
		owner->member = part_len(&field) ? text_of(reader, field) : NULL;
		break;
	default:
		/* A later release may add a rule, and skipping it would let users in. */
		return cell_fail(reader->err, CELL_UNIMPLEMENTED,
				 "%s: its guard has the unknown field %u; upgrade Cell",
				 reader->method, field.field);
	}
	return 0;
}

/* Add the marks NUMBER of OPTIONS to GUARD. An option may come in several pieces. */
static int read_marks(struct reader *reader, struct guard *guard, struct owner_rule *owner,
		      struct part options, uint32_t number)
{
	struct part mark, field;
	int r = 0;

	if (part_find(&options, number).field)
		guard->is_optional = false;
	while (part_next(&options.at, options.end, &mark))
		while (r == 0 && mark.field == number &&
		       part_next(&mark.at, mark.end, &field))
			r = read_field(reader, guard, owner, field);
	return r;
}

static int find_owner(struct reader *reader, struct owner_rule *owner, struct part method,
		      uint32_t flags)
{
	const char *input = text_of(reader, part_find(&method, METHOD_INPUT));
	struct part message, field;

	if (flags & CELL_METHOD_CLIENT_STREAM)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "%s: its client streams, so no request can name an owner",
				 reader->method);
	if (strchr(owner->member, '.') ||
	    !find(reader, FILE_MESSAGE, input + (*input == '.'), &message) ||
	    !find_named(message, MESSAGE_FIELD, owner->member, &field) ||
	    part_find(&field, FIELD_TYPE).value != TYPE_STRING ||
	    part_find(&field, FIELD_LABEL).value == LABEL_REPEATED)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "%s: its guard names the owner '%s', which is no text of %s",
				 reader->method, owner->member, input + (*input == '.'));
	owner->number = (uint32_t)part_find(&field, FIELD_NUMBER).value;
	return 0;
}

static int read_guard(struct reader *reader, struct method_entry *entry, struct part options,
		      struct part method)
{
	struct guards *guards = reader->rt->guards;
	struct guard *guard;
	int r;

	if (!guards && (guards = reader->rt->guards = calloc(1, sizeof *guards)))
		cell_arena_init(&guards->arena, 0);
	guard = guards ? cell_arena_calloc(&guards->arena, 1, sizeof *guard) : NULL;
	if (!guard)
		return no_memory(reader->err, "the guard of %s", reader->method);
	r = read_marks(reader, guard, &guard->owners[0], options, MARK_SERVICE_GUARD)
		    ?: read_marks(reader, guard, &guard->owners[1],
				  part_find(&method, METHOD_OPTIONS), MARK_GUARD);
	for (size_t i = 0; r == 0 && i < 2; i++)
		if (guard->owners[i].member) {
			guard->has_owner = true;
			r = find_owner(reader, &guard->owners[i], method,
				       entry->method->flags);
		}
	if (reader->has_no_memory)
		return no_memory(reader->err, "the guard of %s", reader->method);
	guard->is_optional &= !guard->require.n && !guard->has_owner;
	guard->number = guards->n_guards++;
	entry->guard = guard;
	return r;
}

/* A delivery has no user. The channel keeps all other callers out. */
static int read_delivered(struct reader *reader, struct method_entry *entry, struct part own)
{
	if (part_find(&own, MARK_GUARD).field)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "%s: the cell %s calls it without a user; remove its guard",
				 reader->method, entry->deliverer);
	if (entry->method->flags & (CELL_METHOD_CLIENT_STREAM | CELL_METHOD_SERVER_STREAM))
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "%s: the cell %s calls it, so it cannot stream",
				 reader->method, entry->deliverer);
	entry->channel = CELL_CHANNEL_DELIVER;
	return 0;
}

int guards_read(struct runtime *rt, const struct cell_service *service,
		struct method_entry *entries, struct cell_error *err)
{
	struct reader reader = { .rt = rt, .service = service, .err = err };
	struct part described, options, method;
	bool covers_all;
	int r = 0;

	if (!find(&reader, FILE_SERVICE, service->name, &described))
		return 0;
	options = part_find(&described, SERVICE_OPTIONS);
	covers_all = part_find(&options, MARK_SERVICE_GUARD).field;
	for (size_t i = 0; r == 0 && i < service->n_methods; i++) {
		struct part own;

		reader.method = service->methods[i].full_name;
		if (!find_named(described, SERVICE_METHOD, service->methods[i].name, &method))
			method = (struct part){ 0 };
		own = part_find(&method, METHOD_OPTIONS);
		entries[i].deliverer = deliverer_of(own);
		if (entries[i].deliverer)
			r = read_delivered(&reader, &entries[i], own);
		else if (covers_all || part_find(&own, MARK_GUARD).field)
			r = read_guard(&reader, &entries[i], options, method);
	}
	return r;
}

void guards_free(struct runtime *rt)
{
	if (rt->guards)
		cell_arena_deinit(&rt->guards->arena);
	free(rt->guards);
	rt->guards = NULL;
}
