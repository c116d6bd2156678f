/* The macros that stand on a member of a message. */
#include "macros.h"

#include <string.h>
#include <cell/internal/text.h>

#define KIND(name) (1u << CELL_MEMBER_##name)
#define TEXTS      (KIND(TEXT) | KIND(CHARS))
#define INTEGERS   (KIND(INT32) | KIND(UINT32) | KIND(INT64) | KIND(UINT64))
#define SCALARS    (TEXTS | INTEGERS | KIND(BOOL) | KIND(FLOAT) | KIND(DOUBLE) | KIND(ENUM))

enum binding {
	HEADER,
	COOKIE,
	STATUS,
	RAW,
	FILENAME,
	TIME,
	ADDRESS,
	SENT,
	SENT_NULL,
	BUTTON,
	EVENT_ID,
	PROTOCOL,
	TEXT_FRAME
};

static const struct {
	const char *macro;
	unsigned one, list; /* the kinds of member that it takes */
	const char *needs;
} bindings[] = {
	[HEADER] = { "header", SCALARS, SCALARS,
		     "a text, number or enum, or a list of them" },
	[COOKIE] = { "cookie", TEXTS, 0, "a text" },
	[STATUS] = { "status", INTEGERS, 0, "an integer" },
	[RAW] = { "raw", KIND(BYTES), KIND(STRUCT), "bytes, or a list of names and values" },
	[FILENAME] = { "filename", TEXTS, 0, "a text" },
	[TIME] = { "time", KIND(INT64), KIND(INT64), "an int64_t" },
	[ADDRESS] = { "address", TEXTS, 0, "a text" },
	[SENT] = { "sent", KIND(BOOL), 0, "a bool" },
	[SENT_NULL] = { "sent_null", KIND(BOOL), 0, "a bool" },
	[BUTTON] = { "button", KIND(BOOL), 0, "a bool" },
	[EVENT_ID] = { "event_id", TEXTS | INTEGERS, 0, "a text or an integer" },
	[PROTOCOL] = { "protocol", TEXTS, 0, "a text" },
	[TEXT_FRAME] = { "text_frame", KIND(BOOL), 0, "a bool" },
};

static void serial_warn(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct macro_member *member)
{
	if (!cell_macro_find(member->attributes, member->n_attributes, "db", "serial"))
		return;
	cell_macro_warn(work, mine,
			"'%s' is a db::serial, and rows do not commit in that order; "
			"a page that resumes from it loses events",
			member->name);
	cell_macro_note(work, "take the id from a topic; see cell-broadcast(7)");
}

static int type_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      enum binding binding)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	struct cell_macro_member member;

	/* On any other struct, the mark itself is refused. */
	for (size_t i = 0; cell_macro_has(work, "cell", "message") && i < type->n_members;) {
		const struct macro_attribute *found;
		int r = cell_macro_member(work, type, &i, &member);

		if (r < 0)
			return r;
		found = cell_macro_find(member.at->attributes, member.at->n_attributes,
					"http", mine->name);
		if (!found || found->id != mine->id)
			continue;
		if (binding == EVENT_ID)
			serial_warn(work, mine, member.at);
		if (cell_macro_is_time(work, member.value))
			return cell_macro_refuse(work, mine, NULL,
						 "'%s' is a cell_time, and must be %s",
						 member.at->name, bindings[binding].needs);
		if (!((member.is_repeated ? bindings[binding].list : bindings[binding].one) &
		      1u << member.kind))
			return cell_macro_refuse(work, mine, NULL, "'%s' must be %s",
						 member.at->name, bindings[binding].needs);
	}
	return 0;
}

/* Whether PATH begins with a member of the struct. The registration checks the rest. */
static bool names_member(struct cell_macro_work *work, const char *path)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);

	for (size_t i = 0; i < type->n_members; i++) {
		const char *rest = text_after(path, type->members[i].name);

		if (rest && (!*rest || *rest == '.'))
			return true;
	}
	return false;
}

int member_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	const struct arguments *in = arguments;
	enum binding binding = HEADER;
	struct http_member mark = { 0 };

	while (strcmp(bindings[binding].macro, mine->name) != 0)
		binding++;
	if (binding <= COOKIE && in->text[token_len(in->text)])
		return cell_macro_refuse_at(work, mine,
					    cell_macro_argument(work, mine, "name"),
					    token_len(in->text),
					    "the name of a %s cannot have this character",
					    mine->name);
	if ((binding == SENT || binding == SENT_NULL) && !names_member(work, in->text))
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, "member"),
					 "the struct has no member '%s'", in->text);
	switch (binding) {
	case HEADER: mark.header = in->text; break;
	case COOKIE:
		mark = (struct http_member){ .cookie = in->text,
					     .cookie_attributes = in->more };
		break;
	case STATUS: mark.status = true; break;
	case RAW: mark.raw = true; break;
	case FILENAME: mark.filename = true; break;
	case TIME: mark.time = in->text; break;
	case ADDRESS:
		/* An older door knows only the header, and so lets no client fill the member.
		 */
		mark = (struct http_member){ .address = true, .header = "x-forwarded-for" };
		break;
	case SENT: mark.sent = in->text; break;
	case SENT_NULL: mark.sent_null = in->text; break;
	case BUTTON: mark.button = true; break;
	case EVENT_ID: mark.event_id = true; break;
	case PROTOCOL: mark.protocol = true; break;
	case TEXT_FRAME: mark.text_frame = true; break;
	}
	return type_check(work, mine, binding)
		       ?: mark_put(work, mine, MARK_MEMBER, &http_member_type, &mark);
}
