/* The argument `seal` of the macros that store messages. */
#include <cell/internal/macro_oneof.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/personal_marks.h>
#include <cell/internal/table/engine.h>
#include <errno.h>

/* The option (cell.security.sealed) = true, as a literal of C. */
#define OPTION "\\200\\210\\147\\001"

struct walk {
	struct cell_macro_work *work;
	struct cell_piece *piece; /* gets the marks; or NULL */
	const struct macro_type *const *seen;
	size_t n_seen, n_found;
};

bool macro_is_encrypted(const struct cell_macro_work *work, const struct macro_member *member)
{
	return table_engine_find(work, member->attributes, member->n_attributes, "encrypted");
}

static int type_walk(struct walk *walk, const struct macro_type *type);

static int member_walk(struct walk *walk, const char *message,
		       const struct cell_macro_member *member)
{
	const bool is_struct =
		member->kind == CELL_MEMBER_STRUCT || member->kind == CELL_MEMBER_POINTER;
	struct cell_macro_work *work = walk->work;

	if (!macro_is_encrypted(work, member->at))
		return is_struct ? type_walk(walk, cell_macro_plain_type(work, member->value))
				 : 0;
	walk->n_found++;
	if (walk->piece)
		cell_piece_put(walk->piece,
			       "CELL_LINK_MARK(\"\", \"%s\", \"%s\", \"" OPTION "\", 0);\n",
			       message, member->at->name);
	return 0;
}

static int type_walk(struct walk *walk, const struct macro_type *type)
{
	struct cell_macro_work *work = walk->work;
	const struct macro_attribute *message =
		type ? cell_macro_find(type->attributes, type->n_attributes, "cell",
				       "message")
		     : NULL;
	const char *name;
	int r;

	if (!message)
		return 0;
	for (size_t i = 0; i < walk->n_seen; i++)
		if (walk->seen[i] == type)
			return 0;
	name = cell_macro_text(work, message, "name", macro_camel(work, type->tag));
	if (!name)
		return -ENOMEM;
	r = cell_append(cell_macro_call(work), walk->n_seen, walk->seen, type);
	type = macro_fields(cell_macro_request(work), type);
	for (size_t i = 0; r == 0 && i < type->n_members;) {
		struct cell_macro_member member;

		r = cell_macro_member(work, type, &i, &member)
			    ?: member_walk(walk, name, &member);
	}
	return r;
}

int macro_seal_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct macro_type *first, const struct macro_type *second)
{
	struct walk walk = { .work = work };
	const int r = type_walk(&walk, first) ?: type_walk(&walk, second);

	if (r < 0)
		return r;
	if (!walk.n_found)
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "seal"),
					 "no member has db::encrypted; personal members need "
					 "no `seal`");
	return cell_plan_use(work, mine, "security", "app");
}

int macro_seal_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const struct macro_type *first, const struct macro_type *second)
{
	struct walk walk = {
		.work = work,
		.piece = cell_piece(work, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_INLINE),
	};

	return type_walk(&walk, first) ?: type_walk(&walk, second);
}
