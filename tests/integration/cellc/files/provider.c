/* A provider from outside the tree: embed::file defines the bytes of a file as an array. */
#include <cell/cell.h>
#include <cell/kit.h>

struct embed {
	const char *name;
	struct cell_file_argument file;
};

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *arguments)
{
	const struct embed *embed = arguments;

	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s", embed->name);
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	const struct embed *embed = arguments;

	cell_kit_put(piece, "static const unsigned char $name$[] = { ");
	for (size_t i = 0; i <= embed->file.n_bytes; i++)
		cell_piece_put(piece, "%u, ", embed->file.bytes[i]);
	cell_piece_put(piece, "};\n");
	return 0;
}

static const struct cell_kit_argument arguments[] = {
	{ "name", CELL_KIT_NAME, CELL_KIT_INTO(struct embed, name), .is_positional = true,
	  .is_required = true, .doc = "The array." },
	{ "from", CELL_KIT_FILE, CELL_KIT_INTO(struct embed, file), .is_positional = true,
	  .is_required = true, .max = 1000, .doc = "The file." },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ "file", "Embeds a file.", arguments, .plan = plan, .expand = expand,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE) },
	{ 0 },
};

int main(void)
{
	static const struct cell_kit kit = { .ns = "embed", .macros = macros };
	struct cell_call *call = cell_open("embed");

	return cell_exit(call, cell_provide_kit(call, &kit, NULL) ?: cell_loop_run(call));
}
