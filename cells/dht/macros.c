/* dht::announce: a start hook that calls cell_announce() for a service. */
#include "dht.h"

#include <cell/internal/units.h>
#include <cell/macro.h>

#define TTL_DEFAULT "1h"
#define SECOND_NS   UINT64_C(1000000000)

struct announced {
	const char *name, *data;
	uint32_t ttl_s;
};

static int refuse(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const char *argument, const char *rule)
{
	return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, argument),
				 "%s must be %s", argument, rule);
}

static int announced_read(struct cell_macro_work *work, const struct macro_attribute *mine,
			  struct announced *announced)
{
	const struct macro_declaration *declaration = cell_macro_declaration(work);
	const struct macro_type *type = cell_macro_type(work, declaration->type);
	const struct macro_attribute *service =
		type ? cell_macro_find(type->attributes, type->n_attributes, "cell",
				       "service")
		     : NULL;
	uint64_t ns;

	if (!service) {
		(void)cell_macro_refuse(work, mine, NULL, "only a service can be announced");
		cell_macro_note(work, "write: struct [[cell::service, dht::announce]] %s",
				declaration->name);
		return CELL_INVALID_ARGUMENT;
	}
	announced->name =
		cell_macro_text(work, mine, "name",
				cell_macro_text(work, service, "name", declaration->name));
	announced->data = cell_macro_text(work, mine, "data", "");
	if (!*announced->name || strlen(announced->name) > CELL_ANNOUNCE_NAME_MAX)
		return refuse(work, mine, "name", "1 to 255 bytes");
	if (strlen(announced->data) > CELL_ANNOUNCE_DATA_MAX)
		return refuse(work, mine, "data", "at most 128 bytes");
	if (cell_duration_parse(cell_macro_text(work, mine, "ttl", TTL_DEFAULT), &ns) < 0 ||
	    ns % SECOND_NS || ns < CELL_ANNOUNCE_TTL_MIN_S * SECOND_NS ||
	    ns / SECOND_NS > CELL_ANNOUNCE_TTL_MAX_S)
		return refuse(work, mine, "ttl",
			      "whole seconds from 2s to 168h, such as \"1h\"");
	announced->ttl_s = (uint32_t)(ns / SECOND_NS);
	return 0;
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct announced announced;
	int r = announced_read(work, mine, &announced);

	return r < 0 ? r : cell_plan_use(work, mine, "dht", "app");
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *const words[] = { "tag", cell_macro_declaration(work)->name, NULL };
	struct announced announced = { 0 };
	struct cell_piece *piece;
	int r = announced_read(work, mine, &announced);

	if (r < 0)
		return r;
	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_ONCE);
	cell_piece_template(
		piece,
		"static int cell_announce_$tag$(struct cell_call *call, void *self)\n"
		"{\n"
		"\t(void)self;\n"
		"\treturn cell_announce(call, ",
		words);
	cell_piece_literal(piece, announced.name);
	cell_piece_put(piece, ", ");
	cell_piece_literal(piece, announced.data);
	cell_piece_put(piece, ", %zu, %u);\n}\n\n", strlen(announced.data), announced.ttl_s);
	cell_piece_template(
		piece,
		"static const struct cell_linked_hook cell_announce_$tag$_hook = {\n"
		"\t.linked = { CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
		"\t.service = \"\",\n"
		"\t.name = \"dht::announce\",\n"
		"\t.run = cell_announce_$tag$,\n"
		"};\n"
		"CELL_LINK(cell_announce_$tag$_link, cell_announce_$tag$_hook);\n",
		words);
	return 0;
}

static const struct cell_macro_argument arguments[] = {
	{ .name = "name",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .is_positional = true,
	  .doc = "under which others find it; default: the service's name" },
	{ .name = "ttl",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .fallback = "\"" TTL_DEFAULT "\"",
	  .doc = "how long it stays listed after its node has vanished" },
	{ .name = "data",
	  .kind = MACRO_VALUE_KIND_STRING,
	  .doc = "up to 128 bytes for those who find it" },
	{ 0 },
};

static const struct cell_macro macros[] = {
	{ .name = "announce",
	  .doc = "Lists the service in the DHT while it is healthy.\n"
		 "It is withdrawn when it ends. `cell dht find NAME` shows where it runs.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .arguments = arguments,
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_macro_provider dht_macros = {
	.namespaces = (const char *const[]){ "dht", NULL },
	.macros = macros,
};
