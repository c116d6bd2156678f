#include "auth_handler.h"

#include "auth_marks.cell.h"

#include <cell/cell.h>
#include <cell/internal/auth_handler.h>
#include <cell/internal/encode.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/ticket.h>
#include <cell/internal/units.h>
#include <cell/kit.h>

#define SECOND_NS UINT64_C(1000000000)

const struct cell_macro_argument auth_handler_arguments[] = {
	{ "header", MACRO_VALUE_KIND_STRING,
	  .doc = "The header with the credential; default: Authorization." },
	{ "scheme", MACRO_VALUE_KIND_STRING,
	  .doc = "The first word of its value, such as \"Basic\"." },
	{ "cache", MACRO_VALUE_KIND_STRING, .fallback = "\"1m\"",
	  .doc = "How long the front door may believe an answer." },
	{ 0 },
};

struct arguments {
	struct auth_handler mark;
	uint64_t cache_ns;
};

static bool has_signature(struct cell_macro_work *work)
{
	const struct macro_declaration *on = cell_macro_declaration(work);
	const struct macro_type *text, *out;

	if (!cell_macro_is_fallible(work) || on->n_parameters != 3)
		return false;
	text = cell_macro_plain_type(work, on->parameters[1].type);
	if (text)
		text = cell_macro_plain_type(work, text->element);
	if (!text || text->kind != MACRO_TYPE_KIND_CHAR || cell_macro_is_output(work, 1))
		return false;
	out = cell_macro_pointee(work, 2);
	return out && strcmp(out->tag, "auth_identity") == 0 && cell_macro_is_output(work, 2);
}

static int arguments_read(struct cell_macro_work *work, const struct macro_attribute *mine,
			  struct arguments *it)
{
	const char *name = cell_macro_declaration(work)->name, *fault;

	it->mark =
		(struct auth_handler){ .header = cell_macro_text(work, mine, "header",
								 "Authorization"),
				       .scheme = cell_macro_text(work, mine, "scheme", "") };
	fault = handler_fault(it->mark.header, it->mark.scheme);
	if (fault)
		return cell_macro_refuse(work, mine, NULL, "%s", fault);
	if (cell_duration_parse(cell_macro_text(work, mine, "cache", "1m"), &it->cache_ns) <
		    0 ||
	    it->cache_ns < 2 * SECOND_NS || it->cache_ns / 1000000 > TICKET_LIFE_MAX_MS)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "cache"),
					 "write a time from \"2s\" to \"5m\"");
	if (has_signature(work))
		return 0;
	(void)cell_macro_refuse(work, mine, NULL,
				"'%s' must take the call, a credential and an identity",
				name);
	cell_macro_note(work,
			"int %s(struct cell_call *, const char *, struct auth_identity *)",
			name);
	return CELL_INVALID_ARGUMENT;
}

int auth_handler_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	int r = arguments_read(work, mine, &(struct arguments){ 0 });

	if (r < 0 || macro_is_without(work, MACRO_GUARDS))
		return r;
	return cell_plan_use(work, mine, AUTH_CELL, "issue");
}

static void octal_put(struct cell_piece *piece, const uint8_t *at, const uint8_t *end)
{
	for (; at < end; at++)
		cell_piece_put(piece, "\\%03o", *at);
}

/* The function is no method, so the mark goes on its service. */
static int mark_put(struct cell_macro_work *work, struct cell_piece *piece,
		    const struct auth_handler *handler)
{
	const struct auth_handler_list mark = { .n_handler = 1, .handler = handler };
	const struct cell_bytes value = message_encode(cell_arena(cell_macro_call(work)),
						       &auth_handler_list_type, &mark);
	uint8_t head[20], *end;

	if (!value.at)
		return -ENOMEM;
	end = cell_encode_varint(head, MARK_HANDLERS << 3 | 2);
	end = cell_encode_varint(end, value.len);
	cell_piece_put(piece, "CELL_LINK_MARK(\"%s\", \"\", \"\", \"",
		       cell_macro_service(work) ?: "");
	octal_put(piece, head, end);
	octal_put(piece, value.at, value.at + value.len);
	cell_piece_put(piece, "\", 0);\n");
	return 0;
}

static const char start_hook[] =
	"static int cell_identify_$name$(struct cell_call *call, void *self)\n"
	"{\n"
	"\t(void)self;\n"
	"\treturn cell_issue_handle(call, \"$header$\", \"$scheme$\", $cache$, $name$);\n"
	"}\n\n"
	"static const struct cell_linked_hook cell_identify_$name$_hook = {\n"
	"\t.linked = { CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t.service = \"\",\n"
	"\t.name = \"$name$\",\n"
	"\t.run = cell_identify_$name$,\n"
	"};\n"
	"CELL_LINK(cell_identify_$name$_link, cell_identify_$name$_hook);\n";

int auth_handler_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct cell_piece *piece;
	struct arguments it;
	const char *cache_s;
	int r = arguments_read(work, mine, &it);

	if (r < 0)
		return r;
	cache_s = cell_macro_printf(work, "%u", (unsigned)(it.cache_ns / SECOND_NS));
	if (!cache_s)
		return -ENOMEM;
	piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	cell_piece_template(piece, start_hook,
			    (const char *const[]){ "name", cell_macro_declaration(work)->name,
						   "header", it.mark.header, "scheme",
						   it.mark.scheme, "cache", cache_s, NULL });
	return mark_put(work, piece, &it.mark);
}
