/* mail::template: reads the files, and makes NAME_send(). compile.c writes its statements. */
#include "macros.h"

#include <cell/internal/decoder.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <strings.h>

#define SUBJECT            "Subject:"
#define TEMPLATE_BYTES_MAX (256 << 10)

struct arguments {
	struct cell_file_argument text, html;
};

/* The functions of client/draft.h. */
static const char prototypes[] =
	"struct mail_message;\n"
	"struct cell_mail_draft *cell_mail_begin(struct cell_call *);\n"
	"void cell_mail_put(struct cell_mail_draft *, int, const char *);\n"
	"void cell_mail_put_text(struct cell_mail_draft *, int, const char *, size_t);\n"
	"void cell_mail_put_number(struct cell_mail_draft *, int, const char *, ...);\n"
	"void cell_mail_put_time(struct cell_mail_draft *, int, int64_t);\n"
	"int cell_mail_end(struct cell_call *, struct cell_mail_draft *, const char *,\n"
	"\tconst struct mail_message *);\n";

static const char about_prototypes[] =
	"void cell_mail_about(struct cell_mail_draft *, const char *, const char *, ...);\n"
	"void cell_mail_about_uuid(struct cell_mail_draft *, const char *, const uint8_t *);\n";

static const char head[] =
	"__attribute__((unused)) static inline int $NOUN$_send_with(struct cell_call *cell_call,\n"
	"\tconst char *cell_address, const struct $NOUN$ *cell_values,\n"
	"\tconst struct mail_message *cell_more)\n"
	"{\n"
	"\tstruct cell_mail_draft *cell_draft = cell_mail_begin(cell_call);\n\n"
	"\t(void)cell_values;\n";

static const char tail[] =
	"\treturn cell_mail_end(cell_call, cell_draft, cell_address, cell_more);\n"
	"}\n\n"
	"__attribute__((unused)) static inline int $NOUN$_send(struct cell_call *cell_call,\n"
	"\tconst char *cell_address, const struct $NOUN$ *cell_values)\n"
	"{\n"
	"\treturn $NOUN$_send_with(cell_call, cell_address, cell_values, 0);\n"
	"}\n";

/* Point SOURCE to the first line of FILE, which the ARGUMENT names. */
static int source_open(struct source *source, const char *argument,
		       const struct cell_file_argument *file)
{
	unsigned line = 1;
	size_t len;
	char *text;

	source->argument = cell_macro_argument(source->work, source->mine, argument);
	source->path = file->path;
	if (file->n_bytes > TEMPLATE_BYTES_MAX)
		return source_refuse(source, line,
				     "it has %zu bytes, limit %d; attach its pictures",
				     file->n_bytes, TEMPLATE_BYTES_MAX);
	text = cell_arena_alloc(cell_arena(cell_macro_call(source->work)),
				DECODER_WHOLE_ROOM(file->n_bytes));
	if (!text)
		return -ENOMEM;
	len = decoder_whole(file->bytes, file->n_bytes, text);
	for (size_t at = 0, n; at < len; at += n) {
		n = utf8_read(text + at, len - at, NULL);
		if (!n || !text[at])
			return source_refuse(source, line,
					     "this is not UTF-8; save the file as UTF-8");
		if (text[at] == '\n')
			line++;
	}
	/* iconv keeps a byte-order mark, and adds its own. */
	source->reader = (struct template_reader){ .text = text_after(text, "\ufeff") ?: text,
						   .line = 1 };
	return 0;
}

/* The file of the text begins with the subject. */
static int text_compile(struct source *source, struct cell_piece *piece)
{
	const char *at = source->reader.text;
	struct source subject = *source;
	int len;

	if (len_before(source->path, ".html") || len_before(source->path, ".htm"))
		return cell_macro_refuse(source->work, source->mine, source->argument,
					 "the first file has the subject and the plain text; "
					 "give this one as html = \"%s\"",
					 source->path);
	if (strncasecmp(at, SUBJECT, strlen(SUBJECT)) != 0)
		return source_refuse(
			source, 1,
			"the first line must be the subject: \"Subject: Welcome\"");
	at += strlen(SUBJECT);
	at += strspn(at, " \t");
	len = (int)strcspn(at, "\n");
	subject.part = DRAFT_SUBJECT;
	subject.reader.text = cell_macro_printf(source->work, "%.*s", len, at);
	if (!subject.reader.text)
		return -ENOMEM;
	at = text_after(at + len, "\n") ?: "";
	at += strspn(at, " \t");
	if (*at && *at != '\n')
		return source_refuse(source, 2, "an empty line must follow the subject");
	source->reader =
		(struct template_reader){ .text = text_after(at, "\n") ?: "", .line = 3 };
	return source_compile(&subject, piece) ?: source_compile(source, piece);
}

/* With the precision 0, the number 0 prints as nothing. */
static void about_put(struct cell_piece *piece, const char *of,
		      const struct cell_macro_member *id)
{
	const char *name = id->at->name;

	if (id->kind == CELL_MEMBER_BLOCK) {
		cell_piece_put(
			piece,
			"\tcell_mail_about_uuid(cell_draft, \"%s\", cell_values->%s);\n", of,
			name);
		return;
	}
	cell_piece_put(piece, "\tcell_mail_about(cell_draft, \"%s\", ", of);
	if (id->kind == CELL_MEMBER_TEXT)
		cell_piece_put(piece, "\"%%s\", cell_values->%s ? cell_values->%s : \"\"",
			       name, name);
	else if (id->kind == CELL_MEMBER_CHARS)
		cell_piece_put(piece, "\"%%.%zus\", cell_values->%s", (size_t)id->length,
			       name);
	else if (id->kind == CELL_MEMBER_UINT64)
		cell_piece_put(piece, "\"%%.0llu\", (unsigned long long)cell_values->%s",
			       name);
	else
		cell_piece_put(piece, "\"%%.0lld\", (long long)cell_values->%s", name);
	cell_piece_put(piece, ");\n");
}

/* The start of NAME_send_with(). The cell security checks the struct's subject. */
static int head_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		    struct cell_piece *piece)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	const struct macro_member *personal = macro_find_pii(work, type);
	const char *program = cell_macro_request(work)->program;
	struct macro_subject subject;

	if (!macro_subject(work, type, &subject) || !subject.of) {
		cell_kit_put(piece, head);
		if (!personal)
			return 0;
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' is personal, so struct %s needs "
					 "security::subject(MEMBER, of = \"TABLE\")",
					 personal->name, type->tag);
	}
	if (*program && !strchr(subject.of, '/'))
		subject.of = cell_macro_printf(work, "%s/%s", program, subject.of);
	if (!subject.of)
		return -ENOMEM;
	cell_kit_put(piece, about_prototypes);
	cell_kit_put(piece, head);
	for (size_t i = 0; i < type->n_members; i++) {
		struct cell_macro_member id;

		if (strcmp(type->members[i].name, subject.member) != 0)
			continue;
		if (cell_macro_member(work, type, &(size_t){ i }, &id) < 0)
			return CELL_INVALID_ARGUMENT;
		about_put(piece, subject.of, &id);
	}
	return 0;
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *)
{
	const char *name = cell_macro_declaration(work)->name;
	int err;

	if (!*name)
		return cell_macro_refuse(work, mine, NULL, "the struct needs a tag");
	err = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_send", name);
	if (err)
		return err;
	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_send_with", name);
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	struct source text = { .work = work, .mine = mine, .part = DRAFT_TEXT };
	struct source html = { .work = work, .mine = mine, .part = DRAFT_HTML };
	const struct arguments *files = arguments;
	int err = head_put(work, mine, piece);

	if (err)
		return err;
	err = source_open(&text, "text", &files->text) ?: text_compile(&text, piece);
	if (err)
		return err;
	if (files->html.path) {
		err = source_open(&html, "html", &files->html);
		if (err)
			return err;
		err = source_compile(&html, piece);
	}
	cell_kit_put(piece, tail);
	return err;
}

static const struct cell_kit_argument arguments[] = {
	{ "text", CELL_KIT_FILE, CELL_KIT_INTO(struct arguments, text), .is_positional = true,
	  .is_required = true, .doc = "the file with the subject and the plain text" },
	{ "html", CELL_KIT_FILE, CELL_KIT_INTO(struct arguments, html),
	  .doc = "the file with the same mail as HTML" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "template",
	  .doc = "Makes NAME_send(), which fills a template with the struct and mails it.\n"
		 "Inside db::atomic, the mail commits with the rows.",
	  .arguments = arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_kit mail_kit = {
	.ns = "mail",
	.macros = macros,
	.prototypes = prototypes,
	.link = "-lcell-mail",
	.calls = "mail",
};
