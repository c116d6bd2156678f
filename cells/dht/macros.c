/* dht::announce: a start hook that calls cell_announce() for a service. */
#include "dht.h"

#include <string.h>

struct announced {
	const char *name, *data;
};

static int check(struct cell_macro_work *work, const struct macro_attribute *mine,
		 void *arguments, struct cell_wrapper *)
{
	const struct macro_declaration *declaration = cell_macro_declaration(work);
	const struct macro_type *type = cell_macro_type(work, declaration->type);
	const struct macro_attribute *service =
		type ? cell_macro_find(type->attributes, type->n_attributes, "cell",
				       "service")
		     : NULL;
	struct announced *it = arguments;

	if (!service) {
		(void)cell_macro_refuse(work, mine, NULL, "only a service can be announced");
		cell_macro_note(work, "write: struct [[cell::service, dht::announce]] %s",
				declaration->name);
		return CELL_INVALID_ARGUMENT;
	}
	if (!it->data)
		it->data = "";
	if (!it->name)
		it->name = cell_macro_text(work, service, "name", declaration->name);
	if (!*it->name || strlen(it->name) > CELL_ANNOUNCE_NAME_MAX)
		return cell_macro_refuse(work, mine, NULL, "name must have 1 to %d bytes",
					 CELL_ANNOUNCE_NAME_MAX);
	return 0;
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_ONCE);

	cell_kit_put(piece,
		     "static int cell_announce_$NOUN$(struct cell_call *call, void *self)\n"
		     "{\n"
		     "\t(void)self;\n"
		     "\treturn cell_announce(call, $name$, $data$, ");
	cell_piece_put(piece, "%zu", strlen(((const struct announced *)arguments)->data));
	cell_kit_put(piece,
		     ", $ttl$);\n}\n\n"
		     "static const struct cell_linked_hook cell_announce_$NOUN$_hook = {\n"
		     "\t.linked = { CELL_LINKED_START, sizeof(struct cell_linked_hook) },\n"
		     "\t.service = \"\",\n"
		     "\t.name = \"dht::announce\",\n"
		     "\t.run = cell_announce_$NOUN$,\n"
		     "};\n"
		     "CELL_LINK(cell_announce_$NOUN$_link, cell_announce_$NOUN$_hook);\n");
	return 0;
}

static const struct cell_kit_argument arguments[] = {
	{ "name", CELL_KIT_TEXT, CELL_KIT_INTO(struct announced, name), .is_positional = true,
	  .min = 1, .max = CELL_ANNOUNCE_NAME_MAX,
	  .doc = "under which others find it; default: the service's name" },
	{ "ttl", CELL_KIT_SECONDS, .fallback = "1h", .min = CELL_ANNOUNCE_TTL_MIN_S,
	  .max = CELL_ANNOUNCE_TTL_MAX_S,
	  .doc = "how long it stays listed after its node has vanished" },
	{ "data", CELL_KIT_TEXT, CELL_KIT_INTO(struct announced, data),
	  .max = CELL_ANNOUNCE_DATA_MAX, .doc = "up to 128 bytes for those who find it" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "announce",
	  .doc = "Lists the service in the DHT while it is healthy.\n"
		 "It is withdrawn when it ends. `cell dht find NAME` shows where it runs.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT),
	  .arguments = arguments,
	  .check = check,
	  .expand = expand },
	{ 0 },
};

/* No `link`: libcell has the functions, and users' locks hold the macros' signatures. */
const struct cell_kit dht_kit = { .ns = "dht", .macros = macros, .calls = "dht" };
