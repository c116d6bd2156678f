#include "guard.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/deliver.h>
#include <cell/internal/descriptor.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <stdlib.h>

/* Field numbers of auth_marks.proto. */
enum {
	GUARD_REQUIRE = 1,
	GUARD_OPTIONAL,
	GUARD_OWNER,
	GUARD_OWNER_OR,
	GUARD_ROLES,
	GUARD_OFF
};
enum { ROLE_NAME = 1, ROLE_MAY };

#define WAIVED_ADVICE "declare their roles, and say auth = on in .cell/project"

struct reader {
	struct runtime *rt;
	const struct cell_service *service;
	const char *method; /* its full name */
	bool has_no_memory;
	struct cell_error *err;
};

/* --- finding parts of the schema ----------------------------------------------------- */

static struct part schema_of(const struct cell_service *service)
{
	return descriptor_of(service->schema, service->schema_len);
}

/* cell-host gives all its files to the first service. */
static bool find(const struct reader *reader, uint32_t number, const char *full_name,
		 struct part *ret)
{
	bool is_found = descriptor_lookup(schema_of(reader->service), number, full_name, ret);

	for (unsigned i = reader->rt->n_services; !is_found && i-- > 0;)
		is_found = descriptor_lookup(schema_of(reader->rt->services[i]), number,
					     full_name, ret);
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
	const struct part name = descriptor_get(mark, ROLE_NAME);
	struct role *role = NULL;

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
	descriptor_walk(may, mark, ROLE_MAY) {
		bool is_new = true;

		for (size_t i = 0; is_new && i < role->may.n; i++)
			is_new = !part_is(&may, role->may.items[i]);
		if (is_new)
			names_add(reader, &role->may, may);
	}
}

static int malformed(const struct reader *reader)
{
	return cell_fail(reader->err, CELL_INVALID_ARGUMENT, "%s: its guard is malformed",
			 reader->method);
}

static int read_field(struct reader *reader, struct guard *guard, struct owner_rule *owner,
		      struct part field)
{
	const bool is_flag = field.field == GUARD_OPTIONAL || field.field == GUARD_OFF;

	if (field.field <= GUARD_OFF && field.wire != (is_flag ? 0 : 2))
		return malformed(reader);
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

static bool is_waivable(struct part mark)
{
	descriptor_walk(field, mark, 0)
		if (field.field != GUARD_REQUIRE && field.field != GUARD_OFF)
			return false;
	return descriptor_get(mark, GUARD_REQUIRE).field &&
	       descriptor_get(mark, GUARD_OFF).value;
}

/* Add the marks NUMBER of OPTIONS to GUARD. An option may come in several pieces. */
static int read_marks(struct reader *reader, struct guard *guard, struct owner_rule *owner,
		      struct descriptor_marks options, uint32_t number)
{
	struct part mark, field;

	if (descriptor_mark(options, number).field)
		guard->is_optional = false;
	while (descriptor_next_mark(&options, number, &mark)) {
		reader->rt->guards->has_binding |= !is_waivable(mark);
		while (mark.wire == 2 && descriptor_next(&mark, 0, &field)) {
			int r = read_field(reader, guard, owner, field);

			if (r < 0)
				return r;
		}
		if (part_len(&mark))
			return malformed(reader);
	}
	return 0;
}

static int find_owner(struct reader *reader, struct owner_rule *owner, struct part method,
		      uint32_t flags)
{
	const char *input = text_of(reader, descriptor_get(method, DESCRIPTOR_METHOD_INPUT));
	struct part message, field;

	if (flags & CELL_METHOD_CLIENT_STREAM)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "%s: its client streams, so no request can name an owner",
				 reader->method);
	if (!find(reader, DESCRIPTOR_FILE_MESSAGE, input + (*input == '.'), &message) ||
	    !descriptor_named(message, DESCRIPTOR_MESSAGE_FIELD, owner->member, &field) ||
	    descriptor_get(field, DESCRIPTOR_FIELD_TYPE).value != FIELD_STRING ||
	    descriptor_get(field, DESCRIPTOR_FIELD_LABEL).value == DESCRIPTOR_REPEATED)
		return cell_fail(reader->err, CELL_INVALID_ARGUMENT,
				 "%s: its guard names the owner '%s', which is no text of %s",
				 reader->method, owner->member, input + (*input == '.'));
	owner->number = (uint32_t)descriptor_get(field, DESCRIPTOR_FIELD_NUMBER).value;
	return 0;
}

static int read_guard(struct reader *reader, struct method_entry *entry,
		      struct descriptor_marks options, struct part method)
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
				  descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS),
				  MARK_GUARD);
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
static int read_delivered(struct reader *reader, struct method_entry *entry,
			  struct descriptor_marks own)
{
	if (descriptor_mark(own, MARK_GUARD).field)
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
	struct descriptor_marks options;
	struct part described, method;
	bool covers_all;
	int r = 0;

	/* A damaged part could hide a guard. */
	if (!descriptor_is_valid(schema_of(service)))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s: its schema is no valid FileDescriptorSet",
				 service->name);
	if (!find(&reader, DESCRIPTOR_FILE_SERVICE, service->name, &described))
		return 0;
	options = descriptor_marks(described, DESCRIPTOR_SERVICE_OPTIONS);
	covers_all = descriptor_mark(options, MARK_SERVICE_GUARD).field;
	for (size_t i = 0; r == 0 && i < service->n_methods; i++) {
		struct descriptor_marks own;

		reader.method = service->methods[i].full_name;
		if (!descriptor_named(described, DESCRIPTOR_SERVICE_METHOD,
				      service->methods[i].name, &method))
			method = (struct part){ 0 };
		own = descriptor_marks(method, DESCRIPTOR_METHOD_OPTIONS);
		entries[i].deliverer = deliverer_of(own);
		if (entries[i].deliverer)
			r = read_delivered(&reader, &entries[i], own);
		else if (covers_all || descriptor_mark(own, MARK_GUARD).field)
			r = read_guard(&reader, &entries[i], options, method);
	}
	return r;
}

void guards_settle(struct runtime *rt, bool has_routes)
{
	/* Only a program of attributes has features. */
	if (!rt->guards || rt->guards->has_binding || has_routes || !rt->linked)
		return;
	rt->guards->are_waived = true;
	cell_log(CELL_LOG_WARN, "auth", "guards_waived", "guards=%u advice=\"%s\"",
		 rt->guards->n_guards, WAIVED_ADVICE);
}

const char *guards_warning(const struct runtime *rt)
{
	if (rt->guards && rt->guards->are_waived)
		return "warning: its guards let every call in; " WAIVED_ADVICE;
	return "";
}

void guards_free(struct runtime *rt)
{
	if (rt->guards)
		cell_arena_deinit(&rt->guards->arena);
	free(rt->guards);
	rt->guards = NULL;
}
