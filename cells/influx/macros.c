/* influx::measurement describes its struct as a table, which the code of client/ reads. */
#include "macros.h"

#include "client/point.h"

#include <cell/internal/macrocheck.h>
#include <cell/internal/strbuf.h>
#include <errno.h>
#include <inttypes.h>

struct measurement {
	const char *name;
	int64_t retention_s;
	/* check() makes these of the members. The texts are lines of C. */
	struct strbuf members, tags, summaries;
	size_t n_fields;
	bool has_time;
};

#define INLINE "__attribute__((unused)) static inline "

static const char functions[] = INLINE
	"int $NOUN$_write_all(struct cell_call *cell_call,\n"
	"\tconst struct $NOUN$ *cell_points, size_t cell_n)\n"
	"{\n\treturn cell_influx_write(cell_call, &cell_influx_of_$NOUN$, cell_points, cell_n);\n}\n\n" INLINE
	"int $NOUN$_write(struct cell_call *cell_call,\n"
	"\tconst struct $NOUN$ *cell_point)\n"
	"{\n\treturn $NOUN$_write_all(cell_call, cell_point, 1);\n}\n\n" INLINE
	"int $NOUN$_flush(struct cell_call *cell_call)\n"
	"{\n\treturn cell_influx_flush(cell_call);\n}\n\n" INLINE
	"int $NOUN$_read(struct cell_call *cell_call,\n"
	"\tconst struct $NOUN$_range *cell_range, size_t *cell_n, struct $NOUN$ **cell_points)\n"
	"{\n\treturn cell_influx_read(cell_call, &cell_influx_of_$NOUN$, cell_range, cell_n, cell_points);\n}\n\n" INLINE
	"int $NOUN$_windows(struct cell_call *cell_call,\n"
	"\tconst struct $NOUN$_range *cell_range, cell_time cell_every, size_t *cell_n,\n"
	"\tstruct $NOUN$_window **cell_windows)\n"
	"{\n\treturn cell_influx_windows(cell_call, &cell_influx_of_$NOUN$, cell_range, cell_every,\n"
	"\t\tcell_n, cell_windows);\n}\n";

static bool has_mark(const struct cell_macro_member *member, const char *ns, const char *name)
{
	return cell_macro_find(member->at->attributes, member->at->n_attributes, ns, name);
}

static int member_add(struct cell_macro_work *work, struct measurement *it,
		      const struct cell_macro_member *member)
{
	static const char *const types[CELL_MEMBER_POINTER + 1] = {
		[CELL_MEMBER_BOOL] = "BOOL",     [CELL_MEMBER_INT32] = "INT32",
		[CELL_MEMBER_UINT32] = "UINT32", [CELL_MEMBER_INT64] = "INT64",
		[CELL_MEMBER_UINT64] = "UINT64", [CELL_MEMBER_FLOAT] = "FLOAT",
		[CELL_MEMBER_DOUBLE] = "DOUBLE", [CELL_MEMBER_ENUM] = "INT32",
		[CELL_MEMBER_TEXT] = "TEXT",
	};
	const char *name = member->at->name, *type = types[member->kind];
	const bool is_time = cell_macro_is_time(work, member->value);
	const bool is_tag = has_mark(member, "influx", "tag");
	struct cell_error why;

	if (!type || member->is_repeated || member->has)
		return cell_macro_refuse_member(
			work, name,
			"'%s' must be one number, bool or const char * that is always there",
			name);
	if (macro_is_secret(member->at))
		return cell_macro_refuse_member(work, name,
						"points are shown, so '%s' cannot be secret",
						name);
	if (is_tag && member->kind != CELL_MEMBER_TEXT)
		return cell_macro_refuse_member(work, name, "a tag is a const char *");
	if (is_time && it->has_time)
		return cell_macro_refuse_member(
			work, name, "a point has one cell_time; make '%s' an int64_t", name);
	if (!is_time && cell_influx_check_name(name, &why) < 0)
		return cell_macro_refuse_member(work, name, "%s", why.text);
	if (is_time) {
		type = "TIME";
		it->has_time = true;
	} else if (is_tag) {
		type = "TAG";
		strbuf_put(&it->tags, "\t\tconst char *%s;\n", name);
	} else {
		it->n_fields++;
		if (member->kind != CELL_MEMBER_BOOL && member->kind != CELL_MEMBER_TEXT)
			strbuf_put(&it->summaries, "\tstruct cell_influx_summary %s;\n",
				   name);
	}
	strbuf_put(&it->members,
		   "\t{ \"%s\", CELL_INFLUX_%s, __builtin_offsetof(struct %s, %s) },\n", name,
		   type, cell_macro_declaration(work)->name, name);
	return 0;
}

static const struct macro_type *struct_of(struct cell_macro_work *work)
{
	return cell_macro_plain_type(work, cell_macro_declaration(work)->type);
}

static int check(struct cell_macro_work *work, const struct macro_attribute *mine,
		 void *arguments, struct cell_wrapper *)
{
	const struct macro_type *type = struct_of(work);
	struct measurement *it = arguments;
	struct cell_error why;

	if (!*cell_macro_declaration(work)->name)
		return cell_macro_refuse(work, mine, NULL, "the struct needs a name");
	if (!it->name)
		it->name = cell_macro_declaration(work)->name;
	if (cell_influx_check_name(it->name, &why) < 0)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "name"),
					 "%s", why.text);
	it->members = it->tags = it->summaries =
		(struct strbuf){ .arena = cell_arena(cell_macro_call(work)) };
	for (size_t i = 0; i < type->n_members;) {
		struct cell_macro_member member;
		const int err = cell_macro_member(work, type, &i, &member)
					?: member_add(work, it, &member);

		if (err)
			return err;
	}
	if (!it->n_fields)
		return cell_macro_refuse(
			work, mine, NULL,
			"add a field: a member that is neither a tag nor the time");
	if (type->n_members - it->has_time > POINT_MEMBERS_MAX)
		return cell_macro_refuse(work, mine, NULL,
					 "a measurement has at most %d tags and fields",
					 POINT_MEMBERS_MAX);
	return it->members.failed || it->tags.failed || it->summaries.failed ? -ENOMEM : 0;
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *)
{
	static const char *const verbs[] = { "write", "write_all", "flush", "read",
					     "windows" };
	const char *noun = cell_macro_declaration(work)->name;
	int err = cell_plan_tag(work, mine, "%s_range", noun)
			  ?: cell_plan_tag(work, mine, "%s_window", noun);

	for (size_t i = 0; !err && i < sizeof verbs / sizeof *verbs; i++)
		err = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_%s", noun,
				       verbs[i]);
	return err;
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL);
	const char *noun = cell_macro_declaration(work)->name;
	const struct measurement *it = arguments;

	cell_piece_put(
		piece,
		"struct %s_range {\n\tcell_time from, to;\n\tuint32_t limit;\n\t_Bool newest_first;\n",
		noun);
	if (it->tags.len)
		cell_piece_put(piece, "\tstruct {\n%s\t} tags;\n", it->tags.text);
	cell_piece_put(piece, "};\n\nstruct %s_window {\n\tcell_time time;\n%s};\n", noun,
		       it->summaries.text ?: "");

	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	cell_piece_put(
		piece,
		"static const struct cell_influx_member cell_influx_members_%s[] = {\n%s};\n",
		noun, it->members.text);
	cell_piece_put(piece,
		       "static const struct cell_influx_layout cell_influx_of_%s = {\n"
		       "\t\"%s\", %" PRId64
		       ", sizeof(struct %s), cell_influx_members_%s, %zu\n};\n\n",
		       noun, it->name, it->retention_s, noun, noun,
		       struct_of(work)->n_members);
	cell_kit_put(piece, functions);
	return 0;
}

static int tag_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const void *)
{
	if (cell_macro_has(work, "influx", "measurement"))
		return 0;
	return cell_macro_refuse(work, mine, NULL, "add influx::measurement to the struct");
}

static const struct cell_kit_argument arguments[] = {
	{ "name", CELL_KIT_TEXT, CELL_KIT_INTO(struct measurement, name),
	  .is_positional = true, .doc = "of the measurement; default: that of the struct" },
	{ "retention", CELL_KIT_SECONDS, CELL_KIT_INTO(struct measurement, retention_s),
	  .fallback = "30d", .min = 1, .max = RETENTION_MAX_S,
	  .doc = "how long the table keeps a point; InfluxDB has its own policy" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "measurement",
	  .doc = "Makes a time series of the struct, with NAME_write(), NAME_read() and NAME_windows().\n"
		 "Inside db::atomic, a point commits with the rows.",
	  .arguments = arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .check = check,
	  .plan = plan,
	  .expand = expand },
	{ .name = "tag",
	  .doc = "This text tells the series of a measurement apart, and reads can choose by it.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_MEMBER),
	  .plan = tag_plan },
	{ 0 },
};

const struct cell_kit influx_kit = {
	.ns = "influx",
	.macros = macros,
	.header = "<cell/influx.h>",
	.link = "-lcell-influx",
	.calls = "influx",
};
