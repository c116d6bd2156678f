/* A kit as a provider: its tables become those of cell/macro.h, with one plan and expand. */
#include "kit.h"

#include <cell/cell.h>

struct kit_provider {
	struct cell_macro_provider provider;
	const struct cell_kit *kit;
	const char *namespaces[2], *headers[2], *link[2];
	struct cell_macro macros[]; /* in the order of the kit's */
};

static const struct cell_kit *kit_of(const struct cell_macro_work *work)
{
	const char *macros = (const char *)work->provider->macros;
	const struct kit_provider *made =
		(const void *)(macros - offsetof(struct kit_provider, macros));

	return made->kit;
}

const struct cell_kit_macro *kit_macro_of(const struct cell_macro_work *work,
					  const struct macro_attribute *attribute)
{
	const struct cell_macro *macro = macro_of(work->provider, attribute);

	return macro ? &kit_of(work)->macros[macro - work->provider->macros] : NULL;
}

static int use_read(struct kit_use *use, struct cell_macro_work *work,
		    const struct macro_attribute *mine)
{
	const struct cell_kit_macro *macro = kit_macro_of(work, mine);
	int r = macro->wrapper.order ? cell_macro_need_call(work, mine) : 0;

	*use = (struct kit_use){ work, mine, kit_of(work), macro, .wrapper = macro->wrapper };
	if (r == 0)
		r = kit_arguments_read(use);
	if (r == 0 && macro->check)
		r = macro->check(work, mine, use->arguments, &use->wrapper);
	if (r == 0 && work->is_out_of_memory)
		r = -ENOMEM;
	return r == 0 && use->wrapper.order ? kit_wrapper_place(use) : r;
}

int kit_use_reread(struct kit_use *use, struct cell_macro_work *work,
		   const struct macro_attribute *mine)
{
	struct macro_list before = work->diagnostics;
	int r = use_read(use, work, mine);

	/* The plan has given its warnings. */
	if (r == 0)
		work->diagnostics = before;
	return r;
}

static int declare(const struct kit_use *use)
{
	const struct cell_message_type *type = use->macro->declares;
	const char *first = *(const char *const *)use->values[0];
	const char *name = cell_macro_printf(use->work, "%s %s", use->macro->resource,
					     first ? first : "");
	uint8_t *bytes = cell_arena_alloc(cell_arena(use->work->call),
					  type->bound(use->arguments) + 1);

	use->work->is_out_of_memory |= !bytes;
	if (!name || !bytes)
		return -ENOMEM;
	return cell_macro_declare(use->work, use->mine, name, bytes,
				  (size_t)(type->encode(use->arguments, bytes) - bytes));
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct kit_use use;
	int r = use_read(&use, work, mine);

	if (r == 0 && use.wrapper.order)
		r = kit_wrapper_plan(&use);
	if (r == 0 && use.kit->calls)
		r = cell_plan_use(work, mine, use.kit->calls, "app");
	if (r == 0 && use.kit->calls && use.macro->declares)
		r = cell_plan_use(work, mine, use.kit->calls, "macro");
	return r == 0 && use.macro->plan ? use.macro->plan(work, mine, use.arguments) : r;
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct kit_use use;
	int r = kit_use_reread(&use, work, mine);

	work->use = &use;
	if (r == 0 && use.kit->prototypes && cell_macro_is_first(work, mine))
		cell_piece_put(cell_piece(work, mine, MACRO_ANCHOR_BEFORE,
					  MACRO_PIECE_KIND_DECL),
			       "%s", use.kit->prototypes);
	if (r == 0 && use.macro->declares)
		r = declare(&use);
	if (r == 0 && use.macro->expand)
		r = use.macro->expand(work, mine, use.arguments);
	if (r == 0 && use.wrapper.order)
		r = kit_wrapper_expand(&use);
	work->use = NULL;
	return r;
}

static int macro_make(struct cell_call *call, struct kit_provider *made, size_t i)
{
	const struct cell_kit_macro *from = &made->kit->macros[i];
	const struct cell_wrapper *wrapper = &from->wrapper;
	struct cell_macro_argument *arguments;
	size_t n = 0;
	int r = 0;

	if (wrapper->order ? wrapper->order < 1000 : wrapper->before || wrapper->after)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "macro '%s': its wrapper needs an order, such as "
				   "CELL_ORDER_TRACE",
				   from->name);
	while (from->arguments && from->arguments[n].name)
		n++;
	if (from->declares &&
	    (!from->resource || !n || from->arguments->kind != CELL_KIT_TEXT))
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"macro '%s': `declares` needs `resource`, and a text as the "
			"first argument",
			from->name);
	arguments = cell_arena_calloc(cell_arena(call), n + 1, sizeof *arguments);
	if (!arguments)
		return -ENOMEM;
	for (size_t k = 0; r == 0 && k < n; k++)
		r = kit_argument_describe(call, from, &from->arguments[k], &arguments[k]);
	made->macros[i] = (struct cell_macro){
		.name = from->name,
		.doc = from->doc,
		.places = from->places ? from->places : CELL_MACRO_BIT(MACRO_PLACE_FUNCTION),
		.may = from->may | CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS) |
		       (wrapper->order ? CELL_MACRO_BIT(MACRO_ADDITION_WRAP) : 0),
		.is_repeatable = from->is_repeatable,
		.arguments = arguments,
		.headers = made->headers,
		.link = made->link,
		.plan = plan,
		.expand = expand,
	};
	return r;
}

int cell_kit_provider(struct cell_call *call, const struct cell_kit *kit,
		      const struct cell_macro_provider **ret_provider)
{
	struct kit_provider *made;
	size_t n = 0;
	int r;

	while (kit->macros && kit->macros[n].name)
		n++;
	made = cell_arena_calloc(cell_arena(call), 1,
				 sizeof *made + (n + 1) * sizeof *made->macros);
	r = made ? 0 : -ENOMEM;
	if (made) {
		*made = (struct kit_provider){
			kit->provider, kit, { kit->ns }, { kit->header }, { kit->link }
		};
		made->provider.namespaces = made->namespaces;
		made->provider.macros = kit->macros ? made->macros : NULL;
	}
	for (size_t i = 0; r == 0 && i < n; i++)
		r = macro_make(call, made, i);
	if (r == -ENOMEM)
		return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no memory for a provider");
	if (r == 0)
		r = macro_check_table(call, &made->provider);
	if (r == 0)
		*ret_provider = &made->provider;
	return r;
}

int cell_provide_kit(struct cell_call *call, const struct cell_kit *kit, void *self)
{
	const struct cell_macro_provider *provider = NULL;
	int r = cell_kit_provider(call, kit, &provider);

	return r < 0 ? r : cell_provide_macros(call, provider, self);
}
