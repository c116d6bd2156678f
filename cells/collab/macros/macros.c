#include "macros.h"

#include <cell/internal/macro_roles.h>
#include <cell/internal/personal_marks.h>
#include <ctype.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789_"
#define PATH_CHARACTERS NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ-./"

static bool is_made_of(const char *text, const char *characters)
{
	return !text[strspn(text, characters)];
}

static bool is_path(const char *text)
{
	return *text == '/' && is_made_of(text, PATH_CHARACTERS) && strrchr(text, '/')[1];
}

static int role_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const char *argument)
{
	const struct macro_value *role = cell_macro_argument(work, mine, argument);
	const struct macro_plan_request *request = cell_macro_request(work);
	struct auth_guard declared = { 0 };
	const int err =
		macro_roles_add(work, request->context, request->n_context, &declared);

	if (err || !role)
		return err;
	if (!is_made_of(role->text, PATH_CHARACTERS ":"))
		return cell_macro_refuse(
			work, mine, role,
			"name one role; a function in `access` can check several");
	if (declared.n_roles)
		return macro_grant_check(work, mine, role, &declared, false);
	cell_macro_warn(work, mine,
			"no role is declared; add to this file: [[auth::role(\"%s\")]];",
			role->text);
	return 0;
}

static int live_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      void *arguments, struct cell_wrapper *)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	const struct live_arguments *live = arguments;

	if (!*type->tag)
		return cell_macro_refuse(work, mine, NULL, "the struct needs a tag");
	if (!islower((uint8_t)*live->name) || !is_made_of(live->name, NAME_CHARACTERS))
		return cell_macro_refuse(
			work, mine, cell_macro_argument(work, mine, "name"),
			"a name begins with a letter, and has a-z, 0-9 and '_'");
	if (live->path && !is_path(live->path))
		return cell_macro_refuse(
			work, mine, cell_macro_argument(work, mine, "path"),
			"write a path such as \"/live/decks\"; the id follows it");
	if (live->is_public && live->read)
		return cell_macro_refuse(
			work, mine, cell_macro_argument(work, mine, "read"),
			"anybody may read a public document; remove one of the two");
	if (!live->write && !live->read && !live->access && !live->is_public)
		return cell_macro_refuse(
			work, mine, NULL,
			"say who may open it, with `write`, `read`, `access` "
			"or `public = true`");
	if (!live->access && cell_macro_argument(work, mine, "recheck"))
		return cell_macro_refuse(work, mine, NULL,
					 "`recheck` needs a function in `access`");
	if (live->subject && macro_need_kind(work, mine, "subject", live->subject) < 0)
		return CELL_INVALID_ARGUMENT;
	return role_check(work, mine, "write") ?: role_check(work, mine, "read");
}

static int live_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		     const void *arguments)
{
	const struct live_arguments *live = arguments;
	const char *text;
	const int err = functions_text(work, live->name, &(struct macro_kept_of){ 0 }, &text);

	if (err)
		return err;
	return cell_plan_text(work, mine, MACRO_PIECE_KIND_INLINE, text)
		       ?: handler_plan(work, mine);
}

static int live_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *arguments)
{
	const struct live_arguments *live = arguments;
	struct macro_kept_of stored = { 0 };
	const char *text;
	const int err = functions_text(work, live->name, &stored, &text)
				?: lock_update(work, mine, &stored);

	if (err)
		return err;
	cell_piece_put(cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE),
		       "%s", text);
	return handler_expand(work, mine, live);
}

static int member_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *)
{
	if (!cell_macro_has(work, "collab", "live"))
		return cell_macro_refuse(work, mine, NULL, "its struct needs collab::live");
	return macro_need_field(work, mine);
}

#define INTO(member) CELL_KIT_INTO(struct live_arguments, member)

static const struct cell_kit_argument live_arguments[] = {
	{ "name", CELL_KIT_TEXT, INTO(name), .is_positional = true, .is_required = true,
	  .max = 63, .doc = "of this kind of document; it is stored" },
	{ "write", CELL_KIT_TEXT, INTO(write), .min = 1, .max = 64,
	  .doc = "the role that may read and edit" },
	{ "read", CELL_KIT_TEXT, INTO(read), .min = 1, .max = 64,
	  .doc = "the role that may only read" },
	{ "public", CELL_KIT_FLAG, INTO(is_public),
	  .doc = "anybody may read; without `write`, anybody may also edit" },
	{ "access", CELL_KIT_NAME, INTO(access),
	  .doc = "a function that decides who opens which document" },
	{ "recheck", CELL_KIT_MILLISECONDS, INTO(recheck_ms), .fallback = "10s", .min = 100,
	  .max = 86400000, .doc = "how long that function's answer holds" },
	{ "path", CELL_KIT_TEXT, INTO(path),
	  .doc = "of the WebSocket, before the document's id (\"/collab/NAME\")" },
	{ "subject", CELL_KIT_TEXT, INTO(subject),
	  .doc = "a table with security::subject; each id begins with the id of its owner" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "live",
	  .doc = "Makes the struct a Yjs document, which browsers edit together.\n"
		 "It gives a guarded WebSocket, X_read(), X_wait(), and functions for each member.",
	  .arguments = live_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .check = live_check,
	  .plan = live_plan,
	  .expand = live_expand },
	{ .name = "text",
	  .doc = "Makes the member a Y.Text, whose concurrent edits merge.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .plan = member_plan },
	{ .name = "presence",
	  .doc = "Gives each visitor its own value of the member, which is not stored.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .plan = member_plan },
	{ 0 },
};

const struct cell_kit collab_kit = {
	.ns = "collab",
	.macros = macros,
	.header = "<cell/collab.h>",
	.link = "-lcell-collab",
	.calls = "collab",
};
