/* cell image: list the variants that this node has made. See cell-image(1). */
#include "image.cell.h"

#include <cell/internal/show.h>

static const struct opts_command table = {
	.name = "cell image",
	.summary = "list the variants of images that this node has made",
	.examples =
		(const struct opts_example[]){
			{ "cell image", "see why a thumbnail is missing" }, { 0 } },
	.has_json = true,
};

static const struct show listing = {
	.rows = "variants",
	.columns = { { .key = "bucket" },
		     { .key = "variant" },
		     { .key = "recipe" },
		     { .key = "made" },
		     { .key = "refused" },
		     { .key = "failed", .style_if_set = OUT_BAD },
		     { .key = "last_problem", .title = "LAST PROBLEM", .may_shrink = true } },
	.none = "no variant was made since the cell started; see image-macros(7)",
};

int main(int argc, char **argv)
{
	struct command command;

	if (!command_begin(&command, &table, argc, argv, NULL))
		return command.exit_code;
	return command_end(&command, show_method(&command, &image_ref, &image_service, "List",
						 NULL, &listing));
}
