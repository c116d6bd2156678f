#include "link_files.h"

#include "../util/writer.h"
#include "link.h"
#include "link_runtime.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>
#include <sys/mman.h>

/* Response files and scripts may name each other. */
#define WORDS_MAX        100000
#define SCRIPT_MAX_BYTES (64 << 10)
#define BLANKS           " \t\r\n\"'"

struct words {
	const char **at;
	size_t n;
};

struct walk {
	struct cell_arena *arena;
	link_file_fn *fn;
	void *userdata;
	struct words words;   /* that the linker gets; it grows during the walk */
	struct words folders; /* of libraries */
	struct words seen;    /* paths */
	bool may_be_static;   /* an option prefers archives */
};

static void word_add(struct walk *walk, struct words *words, const char *word)
{
	const char **slot = NULL;

	if (*word && words->n < WORDS_MAX)
		slot = array_push(walk->arena, words->at, words->n);
	if (slot)
		*slot = word;
}

static void words_split(struct walk *walk, struct words *words, const char *text, size_t len,
			const char *separators)
{
	char *rest = (char *)must_printf(walk->arena, "%.*s", (int)len, text);

	while (rest)
		word_add(walk, words, strsep(&rest, separators));
}

/* The value of the option at *AT, which moves on if the next word has it. Else NULL. */
static const char *value_take(struct walk *walk, const struct words *words, size_t *at,
			      const char *letter, const char *name)
{
	const char *word = words->at[*at];

	if (strcmp(word, letter) == 0 || strcmp(word, name) == 0)
		return *at + 1 < words->n ? words->at[++*at] : NULL;
	return text_after(word, must_printf(walk->arena, "%s=", name))
		       ?: text_after(word, letter);
}

/* ---- the words of the linker ---- */

static bool is_static_option(const char *word)
{
	static const char *const all[] = { "-static",  "--static", "-static-pie",
					   "-Bstatic", "-dn",      "-non_shared" };

	return strings_have(all, sizeof all / sizeof *all, word);
}

static void line_read(struct walk *walk, const struct command_line *line)
{
	const struct words all = { .at = (const char **)line->expanded,
				   .n = line->n_expanded };

	for (size_t i = 1; i < all.n; i++) {
		const char *list = text_after(all.at[i], "-Wl,");
		const char *word = value_take(walk, &all, &i, "-Xlinker", "--for-linker")
					   ?: value_take(walk, &all, &i, "-T", "--script");
		const char *folder = NULL;

		if (!word)
			folder = value_take(walk, &all, &i, "-L", "--library-directory")
					 ?: value_take(walk, &all, &i, "-B", "--prefix");
		if (list)
			words_split(walk, &walk->words, list, strlen(list), ",");
		else if (word)
			word_add(walk, &walk->words, word);
		else if (folder)
			word_add(walk, &walk->folders, folder);
		else
			walk->may_be_static |= is_static_option(all.at[i]);
	}
}

static void responses_read(struct walk *walk)
{
	for (size_t i = 0; i < walk->words.n; i++) {
		const char *path = text_after(walk->words.at[i], "@");
		size_t len;
		const uint8_t *bytes = path ? link_file_map(path, &len) : NULL;

		if (!bytes)
			continue;
		words_split(walk, &walk->words, (const char *)bytes, len, BLANKS);
		(void)munmap((void *)bytes, len);
	}
}

static void folders_read(struct walk *walk)
{
	const char *rest = must_printf(walk->arena, "%s:" LINK_SYSTEM_FOLDERS,
				       getenv("LIBRARY_PATH") ?: "");

	for (size_t i = 0; i < walk->words.n; i++)
		walk->may_be_static |= is_static_option(walk->words.at[i]);
	for (size_t i = 0; i < walk->words.n; i++) {
		const char *folder =
			value_take(walk, &walk->words, &i, "-L", "--library-path");

		if (folder)
			word_add(walk, &walk->folders, folder);
	}
	words_split(walk, &walk->folders, rest, strlen(rest), ":");
}

/* ---- its files ---- */

static bool is_script(const struct elf_view *file)
{
	return file->len <= SCRIPT_MAX_BYTES && !memchr(file->bytes, '\0', file->len);
}

/* Many commands of a script can name a file, so each of its words may be one. */
static void script_read(struct walk *walk, const char *path, const struct elf_view *file)
{
	const char *slash = strrchr(path, '/');

	if (slash)
		word_add(walk, &walk->folders,
			 must_printf(walk->arena, "%.*s", (int)(slash - path), path));
	words_split(walk, &walk->words, (const char *)file->bytes, file->len,
		    BLANKS "(){},;");
}

/* Returns whether there is such a file. */
static bool file_visit(struct walk *walk, const char *path)
{
	const struct command_input input = { .kind = COMMAND_INPUT_LINKED, .path = path };
	struct elf_view file = { 0 };

	if (link_is_libcell(&input) || strings_have(walk->seen.at, walk->seen.n, path))
		return true;
	file.bytes = link_file_map(path, &file.len);
	if (!file.bytes)
		return false;
	word_add(walk, &walk->seen, path);
	if (is_script(&file))
		script_read(walk, path, &file);
	else
		walk->fn(walk->userdata, path, &file);
	(void)munmap((void *)file.bytes, file.len);
	return true;
}

/* Options decide between an archive and a shared library. In doubt, both count. */
static void library_visit(struct walk *walk, const char *name)
{
	struct cell_arena *arena = walk->arena;

	for (size_t i = 0; i < walk->folders.n; i++) {
		const char *folder = walk->folders.at[i];

		if (*name == ':') {
			if (file_visit(walk, must_printf(arena, "%s/%s", folder, name + 1)))
				return;
			continue;
		}
		if (file_visit(walk, must_printf(arena, "%s/lib%s.so", folder, name)) &&
		    !walk->may_be_static)
			return;
		if (file_visit(walk, must_printf(arena, "%s/lib%s.a", folder, name)))
			return;
	}
}

static void words_visit(struct walk *walk)
{
	/* Their values look like inputs. */
	static const char *const others[] = { "-h", "-soname", "-Map", "-o",
					      "--exclude-libs" };

	for (size_t i = 0; i < walk->words.n; i++) {
		const char *word = walk->words.at[i];
		const char *library = value_take(walk, &walk->words, &i, "-l", "--library");
		const char *script = NULL;

		if (!library)
			script = value_take(walk, &walk->words, &i, "-T", "--script");
		if (script)
			word = script;
		if (library)
			library_visit(walk, library);
		else if (strings_have(others, sizeof others / sizeof *others, word))
			i++;
		else if (strcmp(word, "SEARCH_DIR") == 0 && i + 1 < walk->words.n)
			word_add(walk, &walk->folders, walk->words.at[++i]);
		else if (*word != '-' && !file_visit(walk, word))
			library_visit(walk, must_printf(walk->arena, ":%s", word));
	}
}

void link_files_each(const struct command_line *line, link_file_fn *fn, void *userdata,
		     struct cell_arena *arena)
{
	struct walk walk = { .arena = arena, .fn = fn, .userdata = userdata };

	line_read(&walk, line);
	responses_read(&walk);
	folders_read(&walk);
	for (size_t i = 0; i < line->n_inputs; i++) {
		const struct command_input *input = &line->inputs[i];

		if (input->kind == COMMAND_INPUT_LINKED)
			(void)file_visit(&walk, input->path);
		else if (input->kind == COMMAND_INPUT_LIBRARY)
			library_visit(&walk, input->path);
	}
	words_visit(&walk);
}
