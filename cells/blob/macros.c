/* blob::bucket: a descriptor, and functions that pass it to client/. */
#include "client/rows.h"
#include "release.h"

#include <cell/internal/encode.h>
#include <cell/internal/manifest.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/own_macro.h>
#include <engines.list.h>
#include <string.h>

struct arguments {
	const char *name, *of, *database, *subject;
	int64_t max;
	bool seal_names;
	const char *const *readers, *const *writers;
};

static const struct function {
	const char *verb, *parameters, *arguments;
} functions[] = {
	{ "put", "const char *name, const void *bytes, size_t len, const char *type",
	  "name, bytes, len, type" },
	{ "get", "const char *name, struct cell_blob *ret_object", "name, ret_object" },
	{ "stat", "const char *name, struct cell_blob *ret_object", "name, ret_object" },
	{ "list", "const char *prefix, const char *after, struct cell_blob_page *ret_page",
	  "prefix, after, ret_page" },
	{ "delete", "const char *name", "name" },
	{ "create",
	  "const char *name, const char *type, struct cell_blob_writer **ret_writer",
	  "name, type, ret_writer" },
	{ "open",
	  "const char *name, uint64_t offset, uint64_t length,\n\tstruct cell_blob_reader **ret_reader",
	  "name, offset, length, ret_reader" },
	{ "url",
	  "const char *name, const struct cell_blob_url_options *options, const char **ret_url",
	  "name, options, ret_url" },
	{ "upload_url",
	  "const char *name, const struct cell_blob_url_options *options, const char **ret_url",
	  "name, options, ret_url" },
	{ 0 },
};

static const char members_text[] = "\t.name = $name$, .of = $of$, .max_bytes = $max$,\n"
				   "\t.readers = $readers$,\n\t.writers = $writers$\n};\n\n";

static const char function_text[] =
	"__attribute__((unused)) static inline int $name$_$verb$(struct cell_call *call,\n"
	"\t$parameters$)\n"
	"{\n\treturn cell_blob_$verb$(call, &$name$_bucket, $arguments$);\n}\n\n";

static const char start_text[] =
	"static int cell_blob_start_$name$(struct cell_call *call, void *self)\n"
	"{\n\t(void)self;\n\treturn cell_blob_attach(call, &$name$_bucket, 0);\n}\n\n"
	"static const struct cell_linked_hook cell_blob_hook_$name$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"\", \"bucket $name$\", cell_blob_start_$name$\n};\n"
	"CELL_LINK(cell_blob_link_$name$, cell_blob_hook_$name$);\n"
	"CELL_LINK(cell_blob_table_$name$, cell_blob_table);\n";

static int cells_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const char *argument, const char *const *cells)
{
	for (; cells && *cells; cells++)
		if (!cell_name_is_valid(*cells))
			return cell_macro_refuse(work, mine,
						 cell_macro_argument(work, mine, argument),
						 "'%s' is no name of a cell", *cells);
	return 0;
}

static int check(struct cell_macro_work *work, const struct macro_attribute *mine,
		 void *arguments, struct cell_wrapper *)
{
	const struct arguments *it = arguments;
	struct cell_error why;

	if (cell_blob_bucket_check(it->name, &why) < 0)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "name"),
					 "%s", why.text);
	if (cells_check(work, mine, "readers", it->readers) < 0 ||
	    cells_check(work, mine, "writers", it->writers) < 0)
		return CELL_INVALID_ARGUMENT;
	if (it->subject && macro_need_kind(work, mine, "subject", it->subject) < 0)
		return CELL_INVALID_ARGUMENT;
	if (it->seal_names && !it->subject)
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, "seal_names"),
					 "seal_names needs a subject, whose key seals them");
	if (!it->of)
		return 0;
	if (it->max || it->readers || it->writers || it->database || it->subject)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "of"),
					 "only %s can give its bucket other arguments",
					 it->of);
	return cells_check(work, mine, "of", (const char *const[]){ it->of, NULL });
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *arguments)
{
	const struct arguments *it = arguments;
	const char *database = own_macro_engine(it->database);
	int r = cell_plan_use(work, mine, BLOB_CELL, "app");

	if (r < 0)
		return r;
	r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_bucket", it->name);
	for (const struct function *at = functions; r == 0 && at->verb; at++)
		r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_%s", it->name,
				     at->verb);
	if (r < 0 || it->of)
		return r;
	r = cell_plan_use(work, mine, BLOB_CELL, "macro");
	if (r == 0 && it->seal_names)
		r = cell_plan_use(work, mine, "security", "app");
	if (r < 0)
		return r;
	r = cell_plan_use(work, mine, database, "app");
	if (r < 0)
		return r;
	return cell_plan_use(work, mine, database, "macro");
}

static int declare(struct cell_macro_work *work, const struct macro_attribute *mine,
		   const struct arguments *it)
{
	const struct blob_bucket bucket = { .name = it->name,
					    .subject = it->subject,
					    .seals_names = it->seal_names,
					    .max_bytes = (uint64_t)it->max,
					    .n_readers = names_count(it->readers),
					    .readers = it->readers,
					    .n_writers = names_count(it->writers),
					    .writers = it->writers };
	const struct cell_bytes body =
		message_encode(cell_arena(cell_macro_call(work)), &blob_bucket_type, &bucket);
	const char *title = cell_macro_printf(work, "bucket %s", it->name);

	if (!body.at || !title)
		return -ENOMEM;
	return cell_macro_declare(work, mine, title, body.at, body.len);
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	const struct arguments *it = arguments;
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	const char *hint = cell_macro_printf(work, "bucket_%s", it->name);

	if (!hint)
		return -ENOMEM;
	cell_piece_put(piece, "static const struct cell_blob_bucket %s_bucket = {\n",
		       it->name);
	if (it->subject)
		cell_kit_put(piece, "\t.subject = $subject$,\n");
	if (it->seal_names)
		cell_piece_put(piece, "\t.sealing = &cell_blob_sealing,\n");
	cell_kit_put(piece, members_text);
	for (const struct function *at = functions; at->verb; at++)
		cell_piece_template(piece, function_text,
				    (const char *const[]){ "name", it->name, "verb", at->verb,
							   "parameters", at->parameters,
							   "arguments", at->arguments,
							   NULL });
	if (it->of)
		return 0;
	cell_piece_template(piece, start_text,
			    (const char *const[]){ "name", it->name, NULL });
	return declare(work, mine, it)
		       ?: own_macro_hint(work, piece, hint, it->database,
					 CELL_OWN_PREFER_RAFT);
}

#define INTO(member) CELL_KIT_INTO(struct arguments, member)

static const struct cell_kit_argument bucket_arguments[] = {
	{ "name", CELL_KIT_TEXT, INTO(name), .is_positional = true, .is_required = true,
	  .doc = "it is stored, and begins the names of the functions" },
	{ "max", CELL_KIT_SIZE, INTO(max), .min = 1,
	  .doc = "the size of the largest object; default: no limit" },
	{ "readers", CELL_KIT_TEXTS, INTO(readers), .doc = "other cells that may read it" },
	{ "writers", CELL_KIT_TEXTS, INTO(writers),
	  .doc = "other cells that may read and change it" },
	{ "of", CELL_KIT_TEXT, INTO(of), .doc = "use the bucket that this program shares" },
	{ "database", CELL_KIT_TEXT, INTO(database),
	  .choices = (const char *const[]){ "raft", OTHER_ENGINES_AND_NULL },
	  .doc = "where the names are; default: with the program's tables, or else raft" },
	{ "subject", CELL_KIT_TEXT, INTO(subject),
	  .doc = "a table with security::subject; each name begins with the id of its owner" },
	{ "seal_names", CELL_KIT_FLAG, INTO(seal_names), .fallback = "false",
	  .doc = "store each name under the key of its subject" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "bucket",
	  .doc = "Keeps files of any size under names.\n"
		 "It gives NAME_put(), NAME_get(), NAME_list() and NAME_delete(), and streams.\n"
		 "Inside a transaction, a put or delete commits with it.",
	  .arguments = bucket_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .is_repeatable = true,
	  .check = check,
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_kit blob_kit = {
	.ns = BLOB_CELL,
	.macros = macros,
	.header = "<cell/blob.h>",
	.link = "-lcell-blob",
	.provider.provision = release_provision,
};
