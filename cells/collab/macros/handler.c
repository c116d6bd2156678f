/* The method that relays a WebSocket to the cell collab. */
#include "macros.h"

#include <auth_marks.cell.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/macro_method.h>
#include <cell/internal/macro_roles.h>
#include <cell/internal/ticket.h>
#include <errno.h>
#include <http_marks.cell.h>

#define print(...) (cell_macro_printf(work, __VA_ARGS__) ?: "")

/* The symbol has the tag: the linker must not choose between two structs of one kind. */
static const char method_text[] =
	"static int cell_live_relay_$tag$(const void *cell_handlers,\n"
	"\tstruct cell_call *cell_call, void *cell_self, const void *cell_in, void *cell_out)\n"
	"{\n\t(void)cell_handlers;\n\t(void)cell_self;\n\t(void)cell_in;\n"
	"\treturn cell_collab_relay(cell_call, &cell_live_route_$tag$, cell_out);\n}\n\n"
	"const struct cell_linked_method cell_live_method_$tag$ = {\n"
	"\t.linked = { CELL_LINKED_METHOD, sizeof(struct cell_linked_method) },\n"
	"\t.service = \"$service$\",\n"
	"\t.method = { .name = \"$method$\", .full_name = \"$full$/$method$\",\n"
	"\t\t.hash = $hash$, .channel = CELL_CHANNEL_APP,\n"
	"\t\t.flags = CELL_METHOD_CLIENT_STREAM | CELL_METHOD_SERVER_STREAM |\n"
	"\t\t\tCELL_METHOD_NO_STAND_IN,\n"
	"\t\t.in = &cell_collab_request_type, .out = &cell_collab_reply_type },\n"
	"\t.invoke = cell_live_relay_$tag$,\n"
	"\t.doc = \"Opens a live document, by the protocol of y-websocket.\",\n};\n"
	"CELL_LINK(cell_live_link_$tag$, cell_live_method_$tag$);\n";

static const char start_text[] =
	"static int cell_live_start_$NOUN$(struct cell_call *cell_call, void *cell_self)\n"
	"{\n\t(void)cell_self;\n"
	"\treturn cell_collab_declare(cell_call, &cell_live_kind_$NOUN$, $subject$);\n}\n\n"
	"static const struct cell_linked_hook cell_live_hook_$NOUN$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"\", \"documents \" $name$, cell_live_start_$NOUN$\n};\n"
	"CELL_LINK(cell_live_start_link_$NOUN$, cell_live_hook_$NOUN$);\n\n";

/* A struct in a header does not see the service of the file that includes it. */
static const char *service_of(const struct cell_macro_work *work)
{
	return cell_macro_service(work) ?: cell_macro_request(work)->program;
}

int handler_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	if (!*service_of(work))
		return cell_macro_refuse(work, mine, NULL,
					 "its WebSocket belongs to no service; write "
					 "[[cell::service(\"talks\")]]; in this file");
	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_ONCE, "cell_live_method_%s",
				cell_macro_declaration(work)->name);
}

static void route_put(struct cell_piece *piece, const struct live_arguments *live)
{
	/* Compilers only warn of a pointer to another type of function. */
	if (live->access)
		cell_piece_put(
			piece,
			"_Static_assert(__builtin_types_compatible_p(__typeof__(%s),\n"
			"\tint (struct cell_call *, const char *, enum collab_access *)),\n"
			"\t\"write: int %s(struct cell_call *, const char *id, enum collab_access *)\");\n",
			live->access, live->access);
	cell_kit_put(piece,
		     "static const struct cell_collab_route cell_live_route_$NOUN$ = {\n");
	cell_kit_put(piece, "\t.kind = $name$, .write = $write$, .read = $read$,\n"
			    "\t.is_public = $public$, .recheck_ms = $recheck$,\n");
	if (live->access)
		cell_piece_put(piece, "\t.access = %s,\n", live->access);
	cell_piece_put(piece, "};\n\n");
}

static int marks_put(struct cell_macro_work *work, struct cell_piece *piece,
		     const char *method, const struct live_arguments *live)
{
	struct cell_arena *arena = cell_arena(cell_macro_call(work));
	const bool is_guarded = !live->is_public || live->write || live->access;
	const char *path = live->path ?: print("/collab/%s", live->name);
	const struct http_route get = { .get = print("%s/{id=**}", path),
					.public_ = !is_guarded };
	const struct macro_plan_request *request = cell_macro_request(work);
	struct auth_guard users = { .optional = live->is_public };
	const int err = macro_roles_add(work, request->context, request->n_context, &users);
	const char *route = macro_option_text(arena, MARK_ROUTE, &http_route_type, &get);
	const char *guard = macro_option_text(arena, MARK_GUARD, &auth_guard_type, &users);

	if (err || !route || !guard)
		return -ENOMEM;
	cell_piece_put(piece, "CELL_LINK_MARK(\"%s\", \"%s\", \"\", \"%s%s\", 0);\n",
		       service_of(work), method, route, is_guarded ? guard : "");
	return 0;
}

int handler_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const struct live_arguments *live)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	const char *method = macro_camel(work, print("collab_%s", live->name));
	const char *full = macro_service_full_name(work, service_of(work));

	if (!method || !full)
		return -ENOMEM;
	route_put(piece, live);
	if (live->subject)
		cell_kit_put(piece, start_text);
	/* clang-format off */
	cell_piece_template(piece, method_text, (const char *const[]){
		"tag",     cell_macro_declaration(work)->name,
		"service", service_of(work),
		"full",    full,
		"method",  method,
		"hash",    print("0x%08xu", cell_method_hash(print("%s/%s", full, method))),
		NULL,
	});
	/* clang-format on */
	return marks_put(work, piece, method, live);
}
