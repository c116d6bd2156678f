/* image::variant: a recipe, and functions that pass it to the library of the cell blob. */
#include "recipe.h"
#include "state.h"

#include <errno.h>
#include <string.h>

#define NAME_MAX_BYTES  40
#define DEFAULT_QUALITY 80

struct arguments {
	const char *name, *of, *format;
	int64_t width, height, quality;
	bool crop;
};

static const char variant_text[] =
	"static const struct cell_blob_variant cell_image_$name$ = {\n"
	"\t.bucket = &$of$_bucket, .name = \"$name$\", .recipe = \"$recipe$\"\n};\n\n"
	"__attribute__((unused)) static inline int $name$_url(struct cell_call *call,\n"
	"\tconst char *name, const struct cell_blob_url_options *options, const char **ret_url)\n"
	"{\n\treturn cell_blob_variant_url(call, &cell_image_$name$, name, options, ret_url);\n}\n\n"
	"__attribute__((unused)) static inline int $name$_get(struct cell_call *call,\n"
	"\tconst char *name, struct cell_blob *ret_object)\n"
	"{\n\treturn cell_blob_variant_get(call, &cell_image_$name$, name, ret_object);\n}\n";

static int name_check(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const char *argument, const char *name)
{
	if (*name >= 'a' && !name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")])
		return 0;
	return cell_macro_refuse(
		work, mine, cell_macro_argument(work, mine, argument),
		"a name has lower-case letters, digits and '_', and begins with a letter");
}

static int check(struct cell_macro_work *work, const struct macro_attribute *mine,
		 void *arguments, struct cell_wrapper *)
{
	const struct arguments *it = arguments;
	int r;

	if (!it->width && !it->height)
		return cell_macro_refuse(work, mine, NULL,
					 "a variant needs a width, a height or both");
	if (it->crop && (!it->width || !it->height))
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "crop"),
					 "crop needs both a width and a height");
	if (it->quality && strcmp(it->format, "png") == 0)
		return cell_macro_refuse(work, mine,
					 cell_macro_argument(work, mine, "quality"),
					 "a PNG is lossless, so it has no quality");
	r = name_check(work, mine, "name", it->name);
	if (r < 0)
		return r;
	return name_check(work, mine, "of", it->of);
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		const void *arguments)
{
	const struct arguments *it = arguments;
	int r = cell_plan_use(work, mine, "image", "macro");

	if (r < 0)
		return r;
	r = cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_url", it->name);
	if (r < 0)
		return r;
	return cell_plan_symbol(work, mine, MACRO_PIECE_KIND_INLINE, "%s_get", it->name);
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		  const void *arguments)
{
	const struct arguments *it = arguments;
	const struct recipe recipe = {
		.width = (int)it->width ?: RECIPE_SIDE_MAX,
		.height = (int)it->height ?: RECIPE_SIDE_MAX,
		.crops = it->crop,
		.quality = (int)it->quality ?: DEFAULT_QUALITY,
		.format = it->format,
	};
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);
	const char *title = cell_macro_printf(work, "variant %s", it->name);
	char text[RECIPE_TEXT_SIZE];

	if (!title)
		return -ENOMEM;
	recipe_print(&recipe, text);
	/* The compiler then points there if no such bucket is declared. */
	cell_piece_from_value(piece, mine, cell_macro_argument(work, mine, "of"));
	cell_piece_template(piece, variant_text,
			    (const char *const[]){ "name", it->name, "of", it->of, "recipe",
						   text, NULL });
	return cell_macro_declare(work, mine, title, text, strlen(text));
}

/* There is nothing to make. The declaration keeps a program off nodes without this cell. */
static int provision(struct cell_macro_work *, const struct macro_declared *, bool)
{
	return 0;
}

#define INTO(member) CELL_KIT_INTO(struct arguments, member)

static const struct cell_kit_argument variant_arguments[] = {
	{ "name", CELL_KIT_TEXT, INTO(name), .is_positional = true, .is_required = true,
	  .max = NAME_MAX_BYTES, .doc = "it begins the names of the functions" },
	{ "of", CELL_KIT_TEXT, INTO(of), .is_required = true,
	  .doc = "a blob::bucket that is declared above" },
	{ "width", CELL_KIT_INTEGER, INTO(width), .min = 1, .max = RECIPE_SIDE_MAX,
	  .doc = "at most so many pixels" },
	{ "height", CELL_KIT_INTEGER, INTO(height), .min = 1, .max = RECIPE_SIDE_MAX,
	  .doc = "at most so many pixels" },
	{ "crop", CELL_KIT_FLAG, INTO(crop), .doc = "fill both, and cut off the edges" },
	{ "format", CELL_KIT_TEXT, INTO(format), .choices = recipe_formats,
	  .fallback = "webp", .doc = "of the result" },
	{ "quality", CELL_KIT_INTEGER, INTO(quality), .min = 1, .max = 100,
	  .doc = "of WebP and JPEG; default: 80" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "variant",
	  .doc = "A smaller copy of each image in a bucket, upright and without metadata.\n"
		 "It gives NAME_url() and NAME_get(). A copy is made at its first use, and kept.",
	  .arguments = variant_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .is_repeatable = true,
	  .check = check,
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_kit image_kit = {
	.ns = "image",
	.macros = macros,
	.header = "<cell/blob.h>",
	.link = "-lcell-blob",
	.provider.provision = provision,
};
