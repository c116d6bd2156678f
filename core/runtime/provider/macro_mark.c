/* Marks: a record in the program, which libcell makes an option of the service's schema. */
#include "macro_work.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/text.h>
#include <cell/kit.h>
#include <ctype.h>
#include <string.h>

#define EXTENSION_MIN 1000
#define EXTENSION_MAX 536870911

/* As the first members of struct cell_linked_mark. */
struct target {
	const char *service, *name, *field;
};

static const struct macro_attribute *builtin(const struct macro_attribute *list, size_t n,
					     const char *name)
{
	return cell_macro_find(list, n, "cell", name);
}

static const char *service_name(const struct macro_attribute *service, const char *fallback)
{
	const struct macro_value *first = cell_macro_next(service, NULL, NULL);

	return first ? first->text : fallback;
}

const char *cell_macro_service(const struct cell_macro_work *work)
{
	const struct macro_plan_request *in = work->request;
	const struct macro_attribute *handler =
		builtin(in->attributes, in->n_attributes, "handler");
	const struct macro_attribute *at =
		builtin(in->attributes, in->n_attributes, "service");
	const struct macro_type *state =
		in->declaration->n_parameters > 1 ? cell_macro_pointee(work, 1) : NULL;

	if (at)
		return service_name(at, in->declaration->name);
	if (handler && cell_macro_argument(work, handler, "service"))
		return cell_macro_text(work, handler, "service", NULL);
	at = state ? builtin(state->attributes, state->n_attributes, "service") : NULL;
	if (at)
		return service_name(at, state->tag);
	at = builtin(in->context, in->n_context, "service");
	return at ? service_name(at, NULL) : NULL;
}

const char *macro_camel(struct cell_macro_work *work, const char *name)
{
	char text[256];
	bool begins = true;
	size_t n = 0;

	for (; *name && n + 1 < sizeof text; name++) {
		if (*name != '_' && *name != '-')
			text[n++] = begins ? (char)toupper((unsigned char)*name) : *name;
		begins = *name == '_' || *name == '-';
	}
	return cell_macro_printf(work, "%.*s", (int)n, text);
}

bool macro_is_secret(const struct macro_member *member)
{
	return builtin(member->attributes, member->n_attributes, "secret") ||
	       cell_macro_find(member->attributes, member->n_attributes, "security", "pii");
}

const char *macro_field_name(const struct macro_type *type, size_t i)
{
	const char *name = type->members[i].name;
	const char *rest = text_after(name, "has_") ?: text_after(name, "n_");

	return rest && i + 1 < type->n_members && strcmp(type->members[i + 1].name, rest) == 0
		       ? rest
		       : name;
}

/* The member at which MINE stands, and its field; NULL if it stands elsewhere. */
static const char *member_with(const struct cell_macro_work *work,
			       const struct macro_attribute *mine, const char **ret_field)
{
	const struct macro_declaration *on = work->request->declaration;
	const struct macro_type *type = on->place == MACRO_PLACE_STRUCT
						? cell_macro_plain_type(work, on->type)
						: NULL;

	type = macro_fields(work->request, type);
	for (size_t i = 0; type && i < type->n_members; i++)
		for (size_t k = 0; k < type->members[i].n_attributes; k++)
			if (type->members[i].attributes[k].id == mine->id) {
				*ret_field = macro_field_name(type, i);
				return type->members[i].name;
			}
	return NULL;
}

int macro_need_field(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *field = NULL, *member = member_with(work, mine, &field);

	return member && member != field
		       ? cell_macro_refuse(work, mine, NULL,
					   "put it before '%s', not before '%s'", field,
					   member)
		       : 0;
}

static int target_find(struct cell_macro_work *work, const struct macro_attribute *mine,
		       struct target *ret)
{
	const struct macro_plan_request *in = work->request;
	const struct macro_declaration *on = in->declaration;
	const struct macro_attribute *handler =
		builtin(in->attributes, in->n_attributes, "handler");
	const struct macro_attribute *message =
		builtin(in->attributes, in->n_attributes, "message");
	const char *field = "", *member = member_with(work, mine, &field);

	*ret = (struct target){ cell_macro_service(work) ?: "", "", "" };
	if (handler) {
		ret->name =
			macro_camel(work, cell_macro_text(work, handler, "name", on->name));
	} else if (message) {
		ret->service = "";
		ret->name =
			cell_macro_text(work, message, "name", macro_camel(work, on->name));
		ret->field = field;
	} else if (member || (on->place != MACRO_PLACE_FILE &&
			      !builtin(in->attributes, in->n_attributes, "service"))) {
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' needs the attribute cell::%s", on->name,
					 on->place == MACRO_PLACE_STRUCT ? "message"
									 : "handler");
	}
	return ret->name ? macro_need_field(work, mine) : -ENOMEM;
}

static void put_escaped(struct cell_piece *piece, const uint8_t *at, const uint8_t *end)
{
	for (; at < end; at++)
		if (isalnum(*at) || (*at && strchr(" /.-_{}", *at)))
			cell_piece_put(piece, "%c", *at);
		else
			cell_piece_put(piece, "\\%03o", *at);
}

int cell_macro_mark(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct cell_mark *mark)
{
	struct cell_bytes value = { .at = (const uint8_t *)"" };
	struct cell_piece *piece;
	struct target target;
	uint8_t head[20], *end;
	int r;

	if (mark->number < EXTENSION_MIN || mark->number > EXTENSION_MAX)
		return macro_bug(work, mine, "%u is not the number of a custom option",
				 mark->number);
	r = target_find(work, mine, &target);
	if (r < 0 || !work->go)
		return r;
	if (mark->type)
		value = message_encode(cell_arena(work->call), mark->type, mark->value);
	if (!value.at)
		return -ENOMEM;
	end = cell_encode_varint(head, mark->number << 3 | (mark->type ? 2 : 0));
	end = cell_encode_varint(end, mark->type ? value.len : 1);
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE);
	cell_piece_put(piece, "CELL_LINK_MARK(\"%s\", \"%s\", \"%s\", \"", target.service,
		       target.name, target.field);
	put_escaped(piece, head, end);
	put_escaped(piece, value.at, value.at + value.len);
	cell_piece_put(piece, "\", %s%s);\n", mark->definition ? "&" : "",
		       mark->definition ?: "0");
	return 0;
}

bool macro_is_without(const struct cell_macro_work *work, const char *change)
{
	return strings_have(work->request->features_off, work->request->n_features_off,
			    change);
}

bool macro_is_without_marks(const struct cell_macro_work *work)
{
	return macro_is_without(work, MACRO_MARKS);
}
