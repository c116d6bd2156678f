/* secret::value: two functions for each named secret. client/secret.c has their code. */
#include "secret.h"

#include <errno.h>

/* It declares what it calls, so a source needs no further header. */
static const char functions[] =
	"int cell_secret_text(struct cell_call *, const char *, const char **);\n"
	"int cell_secret_bytes(struct cell_call *, const char *, struct cell_bytes *);\n\n"
	"__attribute__((unused)) static inline int $function$(struct cell_call *call,\n"
	"\tconst char **ret_text)\n"
	"{\n\treturn cell_secret_text(call, \"$name$\", ret_text);\n}\n\n"
	"__attribute__((unused)) static inline int $function$_bytes(struct cell_call *call,\n"
	"\tstruct cell_bytes *ret_bytes)\n"
	"{\n\treturn cell_secret_bytes(call, \"$name$\", ret_bytes);\n}\n\n"
	"static int cell_secret_start_$function$(struct cell_call *call, void *self)\n"
	"{\n\tstruct cell_bytes bytes;\n\n\t(void)self;\n"
	"\treturn $function$_bytes(call, &bytes);\n}\n\n"
	"static const struct cell_linked_hook cell_secret_hook_$function$ = {\n"
	"\t{ CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
	"\t\"\", \"$function$\", cell_secret_start_$function$\n};\n"
	"CELL_LINK(cell_secret_link_$function$, cell_secret_hook_$function$);\n\n";

static int plan_one(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct macro_value *value)
{
	/* cellc looks for the name in `[sandbox] secrets`. */
	const char *need = cell_macro_printf(work, "secret:%s", value->text);

	if (!need)
		return -ENOMEM;
	return cell_plan_use(work, mine, "secret", need)
		?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s", value->name)
		?: cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_bytes", value->name);
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	int r = cell_plan_use(work, mine, "secret", "app")
			?: cell_plan_use(work, mine, "secret", "macro");
	struct cell_error err;

	for (size_t i = 0; r == 0 && (i == 0 || i < mine->n_values); i++) {
		const struct macro_value *value = mine->n_values ? &mine->values[i] : NULL;

		if (!value || !*value->name || value->kind != MACRO_VALUE_KIND_STRING)
			return cell_macro_refuse(
				work, mine, value,
				"write a function's name and a secret's name: "
				"stripe_key = \"stripe-key\"");
		if (record_check_name(value->text, &err) < 0)
			return cell_macro_refuse(work, mine, value, "%s", err.text);
		r = plan_one(work, mine, value);
	}
	return r;
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	int r = 0;

	for (size_t i = 0; r == 0 && i < mine->n_values; i++) {
		const struct macro_value *value = &mine->values[i];
		const char *title = cell_macro_printf(work, "secret %s", value->text);

		cell_piece_template(piece, functions,
				    (const char *const[]){ "function", value->name, "name",
							   value->text, NULL });
		r = title ? cell_macro_declare(work, mine, title, value->text,
					       strlen(value->text))
			  : -ENOMEM;
	}
	return r;
}

/* It only warns: the program may be meant for another node. Its start does the real check. */
static int provision(struct cell_macro_work *work, const struct macro_declared *declared,
		     bool)
{
	const char *name =
		cell_macro_printf(work, "%.*s", (int)declared->n_body, declared->body);

	if (cell_name_is_valid(name) && !store_find_live(cell_macro_self(work), name))
		cell_macro_warn(
			work,
			&(struct macro_attribute){ .id = declared->attribute,
						   .ns = declared->ns },
			"this node has no secret %s, so the cell will not start here; "
			"run: cell secret set %s",
			name, name);
	return 0;
}

static const struct cell_macro macros[] = {
	{ .name = "value",
	  .doc = "Makes functions that give a secret's current value.\n"
		 "stripe_key = \"stripe-key\" gives stripe_key() for text, and stripe_key_bytes().\n"
		 "The cell's manifest must list the name under [sandbox] secrets.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .is_repeatable = true,
	  .takes_any_argument = true,
	  .headers = (const char *const[]){ "<cell/cell.h>", NULL },
	  .link = (const char *const[]){ "-lcell-secret", NULL },
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_macro_provider secret_provider = {
	.namespaces = (const char *const[]){ "secret", NULL },
	.macros = macros,
	.provision = provision,
};
