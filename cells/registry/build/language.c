#include "language.h"

#include "../base/disk.h"
#include "../base/text.h"
#include "../git/process.h"
#include "sdk.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <glob.h>
#include <string.h>
#include <unistd.h>

#define SYSTEM_PATH "/usr/local/bin:/usr/bin:/bin"
#define TOOLCHAINS  "/cell/toolchains"

static const struct language all[] = {
	[CELL_LANGUAGE_PYTHON] = { "python", { "python3" }, .config = "/etc/python3*" },
	[CELL_LANGUAGE_GO] = { "go", { "go", "protoc-gen-go" }, .ask_root = "go env GOROOT" },
	[CELL_LANGUAGE_TYPESCRIPT] = { "typescript", .tools = { "node", "npm" } },
	[CELL_LANGUAGE_RUST] = { "rust",
				 { "rustc", "cargo" },
				 .ask_root = "rustc --print sysroot" },
	[CELL_LANGUAGE_JAVA] = { "java", { "javac", "jar" }, .config = "/etc/java*" },
};
#define N_LANGUAGES (sizeof all / sizeof all[0])

static enum cell_language manifest_language(const char *path)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct cell_error ignored;
	char *text;
	size_t len;

	if (path_read_text(path, CELL_MANIFEST_MAX, memory_arena(), &text, &len, NULL) < 0 ||
	    cell_manifest_parse(&manifest, text, len, path, &ignored) < 0)
		return CELL_LANGUAGE_C;
	return manifest->language;
}

struct languages languages_of(const struct strings *manifests, const char *folder)
{
	struct languages languages = { 0 };
	bool is_used[N_LANGUAGES] = { 0 };

	for (size_t i = 0; i < manifests->n; i++)
		is_used[manifest_language(string_concat(folder, "/", manifests->items[i]))] =
			true;
	for (size_t i = 0; i < N_LANGUAGES; i++)
		if (is_used[i] && all[i].name)
			array_add(languages.items, languages.n, &all[i]);
	return languages;
}

/*
 * The folder of the user's compiler, or NULL. We ask in "/", where no file of a project can
 * choose another one. A compiler of the system answers "/usr", which every build sees.
 */
static const char *toolchain_root(const struct language *language)
{
	const char *argv[] = { "sh", "-c",
			       string_concat("cd / && ", language->ask_root ?: ""), NULL };
	struct process process = { .argv = argv, .input = "" };
	const char *root;

	if (!language->ask_root || process_call(&process, NULL) < 0)
		return NULL;
	root = strsep(&process.output, "\n");
	return root[0] == '/' && strcmp(root, "/usr") != 0 ? root : NULL;
}

/* Debian's Go has links that lead out of its folder, so a folder in /usr keeps its place. */
static const char *toolchain_inside(const struct language *language, const char *root)
{
	return cell_path_is_below(root, "/usr")
		       ? root
		       : string_concat(TOOLCHAINS "/", language->name);
}

const char *languages_show(const struct languages *languages, struct strings *argv)
{
	const char *path = "PATH=/cell/bin:";

	if (languages->n)
		sdk_show_generator(argv);
	for (size_t i = 0; i < languages->n; i++) {
		const struct language *language = languages->items[i];
		const char *root = toolchain_root(language);
		glob_t config = { 0 };

		sdk_show_runtime(argv, language->name);
		if (root && toolchain_inside(language, root) != root)
			text_add(argv, "--show=%s=%s", toolchain_inside(language, root),
				 root);
		if (root)
			path = string_concat(path, toolchain_inside(language, root), "/bin:");
		if (language->config)
			(void)glob(language->config, GLOB_ONLYDIR, NULL, &config);
		for (size_t k = 0; k < config.gl_pathc; k++)
			text_add(argv, "--show=%s=%s", config.gl_pathv[k],
				 config.gl_pathv[k]);
		globfree(&config);
	}
	return string_concat(path, SYSTEM_PATH);
}

bool language_has_tool(const struct language *language, const char *tool)
{
	char *rest = string_concat(toolchain_root(language) ?: "", "/bin:" SYSTEM_PATH);

	for (const char *folder; (folder = strsep(&rest, ":"));)
		if (access(string_concat(folder, "/", tool), X_OK) == 0)
			return true;
	return false;
}
