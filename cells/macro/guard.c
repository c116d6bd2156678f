#include "guard.h"

#include "auth_handler.h"
#include "auth_marks.cell.h"
#include "message.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/guess.h>
#include <cell/internal/macro_roles.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <cell/kit.h>
#include <string.h>

#define BIT CELL_MACRO_BIT

#define NAME_MAX_BYTES  64
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:/"

#define for_each_item(item, attribute, list)                                                 \
	for (const struct macro_value *item = NULL;                                          \
	     (list) && (item = cell_macro_next((attribute), (list), item));)

static bool is_macro(const struct macro_attribute *attribute, const char *name)
{
	return strcmp(attribute->ns, MACRO_GUARDS) == 0 && strcmp(attribute->name, name) == 0;
}

static bool is_guard(const struct macro_attribute *attribute)
{
	return macro_is_guard(attribute->ns, attribute->name);
}

static int text_add(struct cell_macro_work *work, const char *const **list, size_t *n,
		    const char *text)
{
	const char **grown =
		array_copy(cell_arena(cell_macro_call(work)), *list, *n, 1, sizeof *grown);

	if (!grown)
		return -ENOMEM;
	grown[(*n)++] = text;
	*list = grown;
	return 0;
}

/* --- roles ------------------------------------------------------------------------------ */

/* Those of the file and its headers, and those in the same brackets. */
static int roles_read(struct cell_macro_work *work, struct auth_guard *guard)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	return macro_roles_add(work, request->context, request->n_context, guard)
		       ?: macro_roles_add(work, request->attributes, request->n_attributes,
					  guard);
}

static int name_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const struct macro_value *value)
{
	size_t len = strspn(value->text, NAME_CHARACTERS);

	if (len && len <= NAME_MAX_BYTES && !value->text[len])
		return 0;
	(void)cell_macro_refuse(work, mine, value, "'%.80s' is not a valid name",
				value->text);
	cell_macro_note(work, "a name has up to %d letters, digits and _ - . : /",
			NAME_MAX_BYTES);
	return CELL_INVALID_ARGUMENT;
}

static int role_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_value *may = cell_macro_argument(work, mine, "may");
	struct auth_guard all = { 0 };
	int r = name_check(work, mine, cell_macro_argument(work, mine, "name"))
			?: roles_read(work, &all);

	for_each_item(item, mine, may)
	{
		r = r ?: name_check(work, mine, item);
		if (r == 0 && macro_has_role(&all, item->text))
			r = cell_macro_refuse(work, mine, item,
					      "'%s' is a role; list its permissions instead",
					      item->text);
	}
	return r;
}

/* --- guards ----------------------------------------------------------------------------- */

static int require_read(struct cell_macro_work *work, const struct macro_attribute *mine,
			struct auth_guard *guard)
{
	const struct macro_value *role = cell_macro_argument(work, mine, "role");
	const struct macro_value *grant = cell_macro_argument(work, mine, "grant");
	const struct macro_value *value = role ?: grant;

	if (!role == !grant)
		return cell_macro_refuse(
			work, mine, NULL,
			"needs one role or permission: auth::require(\"admin\")");
	return macro_grant_check(work, mine, value, guard, role)
		       ?: text_add(work, &guard->require, &guard->n_require, value->text);
}

/* The one message that the handler gets; NULL if it gets none, or a stream. */
static const struct macro_type *request_of(struct cell_macro_work *work)
{
	for (size_t i = 1; i < cell_macro_declaration(work)->n_parameters; i++) {
		const struct macro_type *type = cell_macro_pointee(work, i);

		if (type && !cell_macro_is_output(work, i) &&
		    cell_macro_find(type->attributes, type->n_attributes, "cell", "message"))
			return type;
	}
	return NULL;
}

static int member_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct macro_value *value)
{
	const struct macro_type *request = request_of(work);
	struct guess guess = { .word = value->text };

	if (!request)
		return cell_macro_refuse(work, mine, NULL, "'%s' does not take one request",
					 cell_macro_declaration(work)->name);
	for (size_t i = 0; i < request->n_members; i++) {
		const struct macro_member *member = &request->members[i];
		const struct macro_type *type = cell_macro_plain_type(work, member->type);
		const struct macro_type *item =
			type ? cell_macro_plain_type(work, type->element) : NULL;

		if (strcmp(member->name, value->text) != 0)
			guess_try(&guess, member->name);
		else if (item && item->kind == MACRO_TYPE_KIND_CHAR)
			return 0;
		else
			return cell_macro_refuse(
				work, mine, value,
				"'%s' is not a text, so it cannot name a user", value->text);
	}
	if (guess.best)
		return cell_macro_refuse(
			work, mine, value,
			"'struct %s' has no member '%s' (did you mean '%s'?)", request->tag,
			value->text, guess.best);
	return cell_macro_refuse(work, mine, value, "'struct %s' has no member '%s'",
				 request->tag, value->text);
}

static int owner_read(struct cell_macro_work *work, const struct macro_attribute *mine,
		      struct auth_guard *guard)
{
	const struct macro_value *member = cell_macro_argument(work, mine, "member");
	const struct macro_value *others = cell_macro_argument(work, mine, "or");
	int r = cell_macro_has(work, "cell", "handler") ? member_check(work, mine, member)
							: 0;

	guard->owner = member->text;
	for_each_item(item, mine, others)
		r = r		      ?: macro_grant_check(work, mine, item, guard, false)
			    ?: text_add(work, &guard->owner_or, &guard->n_owner_or, item->text);
	return r;
}

static int optional_read(struct cell_macro_work *work, const struct macro_attribute *mine,
			 struct auth_guard *guard)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	guard->optional = true;
	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *other = &request->attributes[i];

		if (is_guard(other) && !is_macro(other, "optional"))
			return cell_macro_refuse(
				work, mine, NULL,
				"auth::%s needs a user; remove one of the two", other->name);
	}
	return 0;
}

/* All guards of the declaration, as one. */
static int guard_read(struct cell_macro_work *work, struct auth_guard *guard)
{
	const struct macro_plan_request *request = cell_macro_request(work);
	int r = roles_read(work, guard);

	guard->off = macro_is_without(work, MACRO_GUARDS);
	for (size_t i = 0; r == 0 && i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		if (is_macro(it, "require"))
			r = require_read(work, it, guard);
		else if (is_macro(it, "owner"))
			r = owner_read(work, it, guard);
		else if (is_macro(it, "optional"))
			r = optional_read(work, it, guard);
	}
	return r;
}

/*
 * An older libcell.so would skip the mark and let everybody in. So the program gets a pointer
 * to a function which that library lacks, and the loader refuses to start it.
 */
static int need_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct auth_guard *guard)
{
	const char *name = cell_macro_declaration(work)->name;
	uint8_t digest[MESSAGE_DIGEST_SIZE], *bytes;
	struct cell_piece *piece;
	size_t len;

	bytes = message_bytes(cell_arena(cell_macro_call(work)), &auth_guard_type, guard,
			      &len);
	if (!bytes)
		return -ENOMEM;
	message_digest(bytes, len, digest);
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE);
	cell_piece_put(piece,
		       "extern const char *cell_auth_user(const struct cell_call *);\n"
		       "static __typeof__(cell_auth_user) *const cell_guarded_%s_%u_",
		       name, (unsigned)cell_macro_declaration(work)->place);
	for (size_t i = 0; !*name && i < 8; i++)
		cell_piece_put(piece, "%02x", digest[i]);
	cell_piece_put(piece, "\n\t__attribute__((used, retain)) = cell_auth_user;\n");
	return 0;
}

static const struct macro_attribute *first_guard(const struct cell_macro_work *work)
{
	const struct macro_attribute *it = cell_macro_request(work)->attributes;

	while (!is_guard(it))
		it++;
	return it;
}

/* libcell may waive a GUARD that only requires names. auth::protected then needs its own
 * mark. */
static bool hides_protected(const struct cell_macro_work *work,
			    const struct auth_guard *guard)
{
	return guard->off && guard->n_require && !guard->n_roles && !guard->owner &&
	       cell_macro_has(work, MACRO_GUARDS, "protected");
}

static int guard_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		     struct auth_guard *guard)
{
	enum macro_place place = cell_macro_declaration(work)->place;
	const struct cell_mark mark = { place == MACRO_PLACE_FUNCTION ? MARK_GUARD
								      : MARK_SERVICE_GUARD,
					&auth_guard_type, .value = guard };
	int r;

	if (place == MACRO_PLACE_STRUCT && (!cell_macro_has(work, "cell", "service") ||
					    cell_macro_has(work, "cell", "message")))
		return cell_macro_refuse(work, mine, NULL,
					 "put it on a handler, on the struct with "
					 "cell::service, or at file scope");
	r = guard_read(work, guard) ?: cell_macro_mark(work, mine, &mark);
	if (r < 0 || !hides_protected(work, guard))
		return r;
	return cell_macro_mark(work, mine,
			       &(struct cell_mark){
				       mark.number, mark.type,
				       .value = &(struct auth_guard){ .off = true } });
}

static int guard_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	return mine == first_guard(work) ? guard_put(work, mine, &(struct auth_guard){ 0 })
					 : 0;
}

static int guard_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct auth_guard guard = { 0 };

	if (mine != first_guard(work))
		return 0;
	return guard_put(work, mine, &guard) ?: need_put(work, mine, &guard);
}

/* --- the table -------------------------------------------------------------------------- */

static const struct cell_macro_argument role_arguments[] = {
	{ "name", MACRO_VALUE_KIND_STRING, .is_positional = true, .is_required = true,
	  .doc = "The role's name." },
	{ "may", MACRO_VALUE_KIND_LIST, MACRO_VALUE_KIND_STRING, .doc = "Its permissions." },
	{ 0 },
};
static const struct cell_macro_argument require_arguments[] = {
	{ "grant", MACRO_VALUE_KIND_STRING, .is_positional = true,
	  .doc = "A role or a permission." },
	{ "role", MACRO_VALUE_KIND_STRING, .doc = "Instead: a role." },
	{ 0 },
};
static const struct cell_macro_argument owner_arguments[] = {
	{ "member", MACRO_VALUE_KIND_IDENTIFIER, .is_positional = true, .is_required = true,
	  .doc = "A text member of the request." },
	{ "or", MACRO_VALUE_KIND_LIST, MACRO_VALUE_KIND_STRING,
	  .doc = "A user with one of these roles or permissions need not be the owner." },
	{ 0 },
};

#define GUARD                                                                                \
	.places =                                                                            \
		BIT(MACRO_PLACE_FILE) | BIT(MACRO_PLACE_STRUCT) | BIT(MACRO_PLACE_FUNCTION), \
	.may = BIT(MACRO_ADDITION_DECLARATIONS), .plan = guard_plan, .expand = guard_expand

static const struct cell_macro macros[] = {
	{ "role", .doc = "Declares a role and its permissions.",
	  .places = BIT(MACRO_PLACE_FILE), .is_repeatable = true, .arguments = role_arguments,
	  .plan = role_plan },
	{ "require", GUARD, .is_repeatable = true, .arguments = require_arguments,
	  .doc = "Takes only users with this role or permission.\n"
		 "If it is given several times, the user needs all of them." },
	{ "protected", GUARD, .doc = "Takes any user, but no call without one." },
	{ "optional", GUARD,
	  .doc = "Takes any user, and also a call without one.\n"
		 "On a method, it lifts the auth::protected of its service." },
	{ "owner", GUARD, .arguments = owner_arguments,
	  .doc = "Takes only the user whom a member of the request names." },
	{ "handler", .places = BIT(MACRO_PLACE_FUNCTION),
	  .may = BIT(MACRO_ADDITION_DECLARATIONS), .arguments = auth_handler_arguments,
	  .headers = (const char *const[]){ "<cell/issue.h>", NULL },
	  .link = (const char *const[]){ "-lcell-issue", NULL }, .plan = auth_handler_plan,
	  .expand = auth_handler_expand,
	  .doc = "Finds the cell's own user for a header, or for a name and password.\n"
		 "The front door calls it for the cell's guarded routes." },
	{ 0 },
};

const struct cell_macro_provider guard_provider = {
	.namespaces = (const char *const[]){ MACRO_GUARDS, NULL },
	.macros = macros,
};
