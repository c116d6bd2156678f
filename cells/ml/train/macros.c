#include "macros.h"

#include "declaration.h"

#include <cell/internal/table/external_macro.h>
#include <cell/internal/encode.h>
#include <cell/internal/guess.h>
#include <cell/internal/table/noun.h>
#include <cell/internal/text.h>
#include <reader.cell.h>

struct arguments {
	const char *target;
	int64_t every_ms, rounds, depth;
};

static const char type_text[] = "\nstruct $noun$_prediction {\n"
				"\t$type$ value; /* of $target$ */\n"
				"$probability$"
				"\tuint32_t version; /* of the model */\n"
				"};\n";

static const char head_text[] =
	"/* Predict $target$. CELL_FAILED_PRECONDITION while no model fits these features. */\n"
	"static inline int $noun$_predict(struct cell_call *call, const struct $tag$ *row,\n"
	"\tstruct $noun$_prediction *ret_prediction)\n"
	"{\n"
	"\tconst uint32_t cell_features[] = {\n";

static const char tail_text[] =
	"\t};\n"
	"\tstruct cell_ml_answer cell_answer;\n"
	"\tint cell_err = cell_ml_predict(call, &cell_$noun$_table, \"$title$\",\n"
	"\t\tcell_features, sizeof cell_features / sizeof *cell_features, &cell_answer);\n"
	"\n"
	"\tif (cell_err)\n"
	"\t\treturn cell_err;\n"
	"\tret_prediction->value = ($type$)cell_answer.value;\n"
	"$copy$"
	"\tret_prediction->version = cell_answer.version;\n"
	"\treturn 0;\n"
	"}\n"
	"/* Train a model now, and wait for the end of that run. */\n"
	"static inline int $noun$_train(struct cell_call *call)\n"
	"{\n"
	"\treturn cell_ml_train(call, &cell_$noun$_table, \"$title$\");\n"
	"}\n";

static const struct macro_type *struct_of(const struct cell_macro_work *work)
{
	return cell_macro_plain_type(work, cell_macro_declaration(work)->type);
}

/* ---- planning ---- */

int train_plan(struct cell_macro_work *work, const struct macro_attribute *mine, const void *)
{
	const struct macro_attribute *table = table_engine_attribute(work, "table");
	const char *noun = table_noun(work);
	int err;

	if (!table)
		return cell_macro_refuse(work, mine, NULL,
					 "'%s' is not a table: add db::table",
					 cell_macro_declaration(work)->name);
	if (external_refuse_watcher(work, mine) < 0)
		return CELL_INVALID_ARGUMENT;
	err = cell_plan_wants(work, mine, table->ns, "table", false)
		      ?: cell_plan_use(work, mine, "ml", "macro");
	if (err)
		return err;
	return cell_plan_tag(work, mine, "%s_prediction", noun)
		?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_predict", noun)
		?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_train", noun);
}

int ignore_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *)
{
	if (cell_macro_has(work, "ml", "train"))
		return 0;
	return cell_macro_refuse(work, mine, NULL, "'%s' has no ml::train",
				 cell_macro_declaration(work)->name);
}

/* ---- the declaration ---- */

static const struct table_column *column_find(const struct table_table *table,
					      const char *name)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (strcmp(table->columns[i].name, name) == 0)
			return &table->columns[i];
	return NULL;
}

static int target_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct table_table *table, const char *name)
{
	const struct macro_value *at = cell_macro_argument(work, mine, "target");
	const struct table_column *column = column_find(table, name);
	struct guess guess = { .word = name };

	if (column && !target_obstacle(table, column))
		return 0;
	if (column)
		return cell_macro_refuse(work, mine, at,
					 "'%s' is %s, so it cannot be the target", name,
					 target_obstacle(table, column));
	(void)cell_macro_refuse(work, mine, at, "'%s' has no column '%s'", table->name, name);
	for (size_t i = 0; i < table->n_columns; i++)
		guess_try(&guess, table->columns[i].name);
	if (guess.best)
		cell_macro_note(work, "did you mean '%s'?", guess.best);
	return CELL_INVALID_ARGUMENT;
}

static int member_declare(struct cell_call *call, const struct macro_member *from,
			  const struct table_table *table, struct ml_declaration *to)
{
	const struct table_column *column = column_find(table, from->name);
	struct ml_member member = { .name = from->name };

	if (!column || strcmp(from->name, to->target->name) == 0)
		return 0;
	member.kind = feature_kind(column);
	member.reason = feature_obstacle(table, column);
	if (!member.reason &&
	    cell_macro_find(from->attributes, from->n_attributes, "ml", "ignore"))
		member.reason = "ignored";
	if (member.reason)
		return cell_append(call, to->n_left_out, to->left_out, member);
	return cell_append(call, to->n_features, to->features, member);
}

static int members_declare(struct cell_macro_work *work, const struct table_table *table,
			   struct ml_declaration *to)
{
	const struct table_column *target = column_find(table, to->target->name);
	struct cell_call *call = cell_macro_call(work);
	const struct macro_type *type = struct_of(work);
	int err = 0;

	for (size_t i = 0; !err && i < target->n_values; i++)
		err = cell_append(call, to->n_classes, to->classes, target->values[i].number);
	for (size_t i = 0; !err && i < type->n_members; i++)
		err = member_declare(call, &type->members[i], table, to);
	to->signature = declaration_sign(to, table);
	return err;
}

/* ---- the code ---- */

static int feature_put(struct cell_macro_work *work, struct cell_piece *piece,
		       const char *name)
{
	const struct macro_type *type = struct_of(work);
	struct cell_macro_member member;
	size_t i = 0;

	while (strcmp(type->members[i].name, name) != 0)
		i++;
	if (i && strcmp(text_after(type->members[i - 1].name, "has_") ?: "", name) == 0)
		i--;
	/* A has_x that is no bool is a member of its own. */
	do {
		if (cell_macro_member(work, type, &i, &member) < 0)
			return CELL_INVALID_ARGUMENT;
	} while (strcmp(member.at->name, name) != 0);
	cell_piece_put(piece, "\t\t");
	if (member.has)
		cell_piece_put(piece, "!row->%s ? CELL_ML_ABSENT : ", member.has->name);
	if (member.kind == CELL_MEMBER_TEXT)
		cell_piece_put(piece, "cell_ml_text(row->%s, (size_t)-1),\n", name);
	else if (member.kind == CELL_MEMBER_CHARS)
		cell_piece_put(piece, "cell_ml_text(row->%s, sizeof row->%s),\n", name, name);
	else if (member.kind == CELL_MEMBER_ENUM)
		cell_piece_put(piece, "cell_ml_enum((int32_t)row->%s),\n", name);
	else
		cell_piece_put(piece, "cell_ml_number((double)row->%s),\n", name);
	return 0;
}

static int code_put(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct ml_declaration *from, const char *title)
{
	const char *tag = cell_macro_declaration(work)->name, *target = from->target->name;
	const char *type =
		cell_macro_printf(work, "__typeof__(((struct %s *)0)->%s)", tag, target);
	const bool is_number = from->target->kind == ML_KIND_NUMBER;
	/* clang-format off */
	const char *const words[] = {
		"noun",        table_noun(work),
		"tag",         tag,
		"target",      target,
		"title",       title,
		"type",        is_number ? "double" : type,
		"probability", is_number ? "" : "\tdouble probability;\n",
		"copy",        is_number ? "" : "\tret_prediction->probability = cell_answer.probability;\n",
		NULL,
	};
	/* clang-format on */
	struct cell_piece *piece;
	int err = 0;

	if (!type)
		return -ENOMEM;
	cell_piece_template(cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL),
			    type_text, words);
	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	cell_piece_template(piece, head_text, words);
	for (size_t i = 0; !err && i < from->n_features; i++)
		err = feature_put(work, piece, from->features[i].name);
	cell_piece_template(piece, tail_text, words);
	return err;
}

static int table_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			const struct arguments *from, const struct reader_facts *facts)
{
	const struct table_table *table = facts->table;
	const struct ml_member target = {
		.name = from->target, .kind = feature_kind(column_find(table, from->target))
	};
	struct ml_declaration declaration = { .cell = facts->cell,
					      .store = table->store,
					      .table = table->name,
					      .target = &target,
					      .every_ms = from->every_ms,
					      .rounds = (uint32_t)from->rounds,
					      .depth = (uint32_t)from->depth };
	const char *title =
		cell_macro_printf(work, TRAINING_TITLE "%s/%s", table->store, table->name);
	struct cell_bytes body;
	struct cell_error why;
	const int err = members_declare(work, table, &declaration);

	if (err)
		return err;
	if (declaration_check(&declaration, &why) < 0)
		return cell_macro_refuse(work, mine, NULL, "%s", why.text);
	body = message_encode(cell_arena(cell_macro_call(work)), &ml_declaration_type,
			      &declaration);
	if (!body.at || !title)
		return -ENOMEM;
	return code_put(work, mine, &declaration, title)
		       ?: cell_macro_declare(work, mine, title, body.at, body.len);
}

int train_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		 const void *arguments)
{
	const char *ns = table_engine_attribute(work, "table")->ns;
	const struct arguments *from = arguments;
	struct reader_facts facts = { 0 };
	struct cell_bytes fact;

	if (cell_macro_query(work, ns, "table", &fact.at, &fact.len, NULL) < 0 ||
	    message_decode(cell_arena(cell_macro_call(work)), &reader_facts_type, fact,
			   &facts, NULL) < 0 ||
	    !facts.table)
		return cell_macro_refuse(work, mine, NULL, "%s:: has not described the table",
					 ns);
	return target_check(work, mine, facts.table, from->target)
		       ?: table_expand(work, mine, from, &facts);
}

#define INTO(member) CELL_KIT_INTO(struct arguments, member)

const struct cell_kit_argument train_arguments[] = {
	{ "target", CELL_KIT_NAME, INTO(target), .is_positional = true, .is_required = true,
	  .doc = "the member to predict: a bool, an enum or a number" },
	{ "every", CELL_KIT_MILLISECONDS, INTO(every_ms), .fallback = "7d",
	  .min = EVERY_MIN_MS, .max = EVERY_MAX_MS, .doc = "the time between two runs" },
	{ "rounds", CELL_KIT_INTEGER, INTO(rounds), .fallback = "100", .min = 1,
	  .max = ROUNDS_MAX, .doc = "of boosting; each adds a tree" },
	{ "depth", CELL_KIT_INTEGER, INTO(depth), .fallback = "6", .min = 1, .max = DEPTH_MAX,
	  .doc = "of each tree" },
	{ 0 },
};
