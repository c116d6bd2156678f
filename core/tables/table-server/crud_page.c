#include "crud_page.h"

#include <cell/internal/gen.h>

struct job {
	struct text *out;
	const struct read *read;
	const char *prefix, *name;
};

#define FIELD(n, field, of_kind, text)                                                       \
	.number = (n), .name = (field), .member = (field), .kind = (of_kind),                \
	.origin = { .doc = (text), .note = "" }

static struct gen_message message_of(const char *tag, const char *name)
{
	return (struct gen_message){ .full_name = gen_printf(".%s", name),
				     .tag = tag,
				     .type = gen_printf("struct cell_%s", tag),
				     .is_hidden = true,
				     .linkage = "static __attribute__((unused)) ",
				     .origin = { .doc = "", .note = "" } };
}

static void put_message(struct gen_text *out, const char *tag, struct gen_field *fields,
			size_t n, const char *members)
{
	struct gen_message m = message_of(tag, gen_name_camel(tag));

	m.fields = fields;
	m.n_fields = n;
	gen_message_sort(&m);
	gen_put(out, "%s {\n%s};\n\n", m.type, members);
	gen_emit_bound(out, &m);
	gen_emit_encode(out, &m);
	gen_emit_init(out, &m);
	gen_emit_merge(out, &m);
	gen_emit_description(out, &m);
	gen_emit_type(out, &m,
		      gen_printf("\t.schema = &cell_%s_schema,\n%s", tag,
				 gen_emit_shape(out, &m)));
}

static int put_messages(void *userdata)
{
	const struct job *job = userdata;
	const char *tag = job->read->tag, *noun = job->read->noun;
	struct gen_message row = message_of(job->prefix, job->name ?: gen_name_camel(tag));
	struct gen_field request[] = {
		{ FIELD(1, "limit", GEN_UINT32, "Rows at most: up to 1000. 0 is 100.") },
		{ FIELD(2, "page_token", GEN_STRING,
			"Of the last reply. Empty: the first page.") },
		{ FIELD(3, "backwards", GEN_BOOL, "From the last key to the first.") },
		{ FIELD(4, "count", GEN_BOOL, "Also count all rows of the table.") },
	};
	struct gen_field reply[] = {
		{ FIELD(1, "rows", GEN_MESSAGE, ""), .is_repeated = true, .message = &row },
		{ FIELD(2, "next_page_token", GEN_STRING, "Empty: this is the last page.") },
		{ FIELD(3, "count", GEN_UINT64, "All rows of the table, if asked for.") },
	};
	struct gen_text text = { .len = 0 };

	row.type = gen_printf("struct %s", tag);
	put_message(
		&text, gen_printf("page_%s_request", noun), request, 4,
		"\tuint32_t limit;\n\tconst char *page_token;\n\tbool backwards;\n\tbool count;\n");
	put_message(&text, gen_printf("page_%s_reply", noun), reply, 3,
		    gen_printf("\tsize_t n_rows;\n\tconst %s *rows;\n"
			       "\tconst char *next_page_token;\n\tuint64_t count;\n",
			       row.type));
	text_add(job->out, text.bytes);
	return 0;
}

int crud_page_messages(struct text *out, const struct read *read, const char *prefix,
		       const char *name)
{
	return gen_run(put_messages, &(struct job){ out, read, prefix, name });
}
