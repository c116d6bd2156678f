/* A user's provider with the name NAME of an engine. Its macros are its own. */
#include <cell/cell.h>
#include <cell/kit.h>

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine, const void *)
{
	return cell_macro_declare(work, mine, "table legs", "\xff four", 6);
}

static int query_expand(struct cell_macro_work *work, const struct macro_attribute *mine, const void *)
{
	if (cell_macro_kept(work, "legs"))
		return cell_macro_refuse(work, mine, NULL, "it has never kept that");
	return 0;
}

static int provision(struct cell_macro_work *, const struct macro_declared *, bool)
{
	return 0;
}

static const struct cell_kit_macro macros[] = {
	{ "table", "A piece of furniture.", .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT), .expand = expand },
	{ "atomic", "A mark.", .places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION) },
	{ "query", "A question.", .places = CELL_MACRO_BIT(MACRO_PLACE_FUNCTION), .expand = query_expand },
	{ 0 },
};

int main(void)
{
	static const struct cell_kit kit = { .ns = NAME, .macros = macros, .provider.provision = provision };
	struct cell_call *call = cell_open(NAME);

	return cell_exit(call, cell_provide_kit(call, &kit, NULL) ?: cell_loop_run(call));
}
