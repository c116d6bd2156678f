/*
 * A provider cannot see the project, so these macros build nothing. Each leaves a note in the
 * program. cell.mk finds the notes after the link, and runs share/build-step.
 */
#include "macros.h"

#include "signature.h"

#include "http_marks.cell.h"

#include <cell/cell.h>
#include <cell/internal/fnv.h>
#include <cell/internal/http_marks.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

/* No cell has a dot in its name, so no program has this path. */
#define OUTPUT_FOLDER "build/web.dist"

#define PATH_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/"

struct bundle {
	const char *path, *entry;
	bool has_tailwind;
};

/*
 * Define SYMBOL as the note that share/notes.mjs reads. It is weak, because the attribute may
 * stand in a header.
 */
static int note_put(struct cell_piece *piece, const struct macro_attribute *mine,
		    const char *symbol, const json_t *note)
{
	char *text = json_dumps(note, JSON_COMPACT | JSON_ENSURE_ASCII);

	if (!text || !symbol) {
		free(text);
		return -ENOMEM;
	}
	cell_piece_put(piece,
		       "__attribute__((weak, used, retain)) const char %s[] =\n"
		       "\t\"cell-build-step:web:%s:\"\n\t",
		       symbol, mine->name);
	cell_piece_literal(piece, text);
	cell_piece_put(piece, ";\n");
	free(text);
	return 0;
}

/* ---- web::bundle ---- */

static int bundle_check(struct cell_macro_work *work, const struct macro_attribute *mine,
			void *arguments, struct cell_wrapper *)
{
	const struct bundle *bundle = arguments;
	const char *path = bundle->path, *entry = bundle->entry;

	if (*path != '/' || path[strspn(path, PATH_CHARACTERS)] || strstr(path, "//"))
		return cell_macro_refuse(
			work, mine, cell_macro_argument(work, mine, "path"),
			"write a path such as \"/\" or \"/admin\", of letters, "
			"digits, '-' and '_'");
	if (*entry == '/' || starts_with(entry, "../") || strstr(entry, "/../"))
		return cell_macro_refuse(work, mine, cell_macro_argument(work, mine, "entry"),
					 "name a file below the manifest's folder, such as "
					 "\"web/main.tsx\"");
	return 0;
}

/* cellc looks for the folder in `[sandbox] files`. */
static int bundle_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *)
{
	return cell_plan_use(work, mine, "web", "folder:" OUTPUT_FOLDER);
}

/* "/" has the folder "page", and "/a/b" has "page.a.b". NULL without memory. */
static const char *bundle_folder(struct cell_macro_work *work, const char *path)
{
	char *folder = cell_arena_printf(cell_arena(cell_macro_call(work)),
					 OUTPUT_FOLDER "/page%s", path);

	if (!folder)
		return NULL;
	for (char *at = folder + sizeof OUTPUT_FOLDER; (at = strchr(at, '/')); at++)
		*at = at[1] ? '.' : '\0';
	return folder;
}

static int bundle_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
			 const void *arguments)
{
	const struct bundle *bundle = arguments;
	const struct http_folder folder = { .path = bundle->path,
					    .dir = bundle_folder(work, bundle->path),
					    .fallback = "index.html",
					    .immutable = "_assets/" };
	const struct http_files files = { .n_folders = 1, .folders = &folder };
	const struct cell_mark mark = { .number = MARK_FILES,
					.type = &http_files_type,
					.value = &files };
	const char *symbol =
		cell_macro_printf(work, "cell_web_bundle_%016" PRIx64,
				  fnv64(FNV64_BASIS, bundle->path, strlen(bundle->path)));
	json_auto_t *note = json_pack("{s:s, s:s, s:s, s:b}", "path", bundle->path, "entry",
				      bundle->entry, "folder", folder.dir, "hasTailwind",
				      bundle->has_tailwind);
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL);

	return note_put(piece, mine, symbol, note) ?: cell_macro_mark(work, mine, &mark);
}

/* ---- web::wasm ---- */

static int wasm_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const void *)
{
	const char *name = cell_macro_declaration(work)->name;
	json_auto_t *note = NULL;
	struct cell_piece *piece;
	int r = signature_describe(work, mine, &note);

	if (r < 0)
		return r;
	piece = cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL);
	/* The object keeps the function, so the build step sees each change of it. */
	cell_kit_put(piece, "__attribute__((used)) static __typeof__($NOUN$) *const "
			    "cell_web_kept_$NOUN$ = $NOUN$;\n");
	return note_put(piece, mine, cell_macro_printf(work, "cell_web_wasm_%s", name), note);
}

static const struct cell_kit_argument bundle_arguments[] = {
	{ "path", CELL_KIT_TEXT, .is_positional = true, .is_required = true, .max = 200,
	  CELL_KIT_INTO(struct bundle, path), .doc = "where the page appears: \"/\"" },
	{ "entry", CELL_KIT_TEXT, .is_required = true, .min = 1,
	  CELL_KIT_INTO(struct bundle, entry),
	  .doc = "its first script, from the manifest's folder: \"web/main.tsx\"" },
	{ "tailwind", CELL_KIT_FLAG, CELL_KIT_INTO(struct bundle, has_tailwind),
	  .doc = "make the styles of Tailwind's classes" },
	{ 0 },
};

static const struct cell_kit_macro macros[] = {
	{ .name = "bundle",
	  .doc = "Builds a page with esbuild, and serves it at a path.",
	  .arguments = bundle_arguments,
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .is_repeatable = true,
	  .check = bundle_check,
	  .plan = bundle_plan,
	  .expand = bundle_expand },
	{ .name = "wasm",
	  .doc = "Lets the page call a pure function of messages, as WebAssembly.",
	  .expand = wasm_expand },
	{ 0 },
};

const struct cell_kit web_kit = { .ns = "web", .macros = macros };
