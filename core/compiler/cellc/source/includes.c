#include "includes.h"

#include "../util/fs.h"
#include "../util/writer.h"
#include "names.h"

#include <cell/internal/path.h>
#include <cell/internal/program.h>
#include <cell/internal/text.h>

#define HEADER_MAX_BYTES (1024 * 1024)

/* Below Cell's prefix. A source tree has the last in place of the second. */
static const char *const header_folders[] = { "include", "include/cell/proto", "gen", NULL };

static const char *installed(const char *folder, struct cell_arena *arena)
{
	const char *bin = program_folder();

	return must_printf(arena, "%.*s%s", (int)(base_name(bin) - bin), bin, folder);
}

/* "time.h" for "<time.h>". */
static const char *name_of(const char *header, struct cell_arena *arena)
{
	return must_printf(arena, "%.*s", (int)strlen(header) - 2, header + 1);
}

/* ---- what is included ---- */

/* Whether PATH is the file of `#include <NAME>`. <time.h> is not <sys/time.h>. */
static bool is_file_of(const char *path, const char *name)
{
	static const char *const subfolders[] = { "/bits/", "/cell/", "/linux/", "/sys/",
						  NULL };
	size_t len = len_before(path, name);

	if (len == 0)
		return strcmp(path, name) == 0;
	for (const char *const *it = subfolders; *it; it++) {
		size_t n = strlen(*it);

		if (len >= n && strncmp(path + len - n, *it, n) == 0 && !strchr(name, '/'))
			return false;
	}
	return path[len - 1] == '/';
}

/* The byte at which the text enters the header NAME; SIZE_MAX if it does not. */
static size_t entry_find(const struct lines *lines, const char *name)
{
	for (size_t i = 0; i < lines->n_markers; i++)
		if (lines->markers[i].file && is_file_of(lines->markers[i].file, name))
			return lines->markers[i].at;
	return SIZE_MAX;
}

bool includes_need(struct includes *includes, const struct scan *scan, const char *header,
		   const struct attribute *by, struct cell_arena *arena)
{
	size_t entry, latest = scan->lines.len;

	for (size_t i = 0; i < includes->n; i++)
		if (strcmp(includes->list[i].header, header) == 0)
			return i < includes->n_read;
	/* Cell's headers may be read twice, so one that comes too late is added, too. */
	if (starts_with(header, "<cell/"))
		latest = by->list_start;
	entry = entry_find(&scan->lines, name_of(header, arena));
	if (entry <= latest)
		return true;
	*must_add(arena, includes->list, includes->n) = (struct include){ header, by };
	return false;
}

static bool is_shipped(const char *header, struct cell_arena *arena)
{
	for (const char *const *folder = header_folders; *folder; folder++)
		if (path_exists(must_printf(arena, "%s/%s", installed(*folder, arena),
					    name_of(header, arena))))
			return true;
	return false;
}

const struct include *includes_blame(const struct includes *includes, size_t first,
				     struct cell_arena *arena)
{
	for (size_t i = first; i < includes->n; i++)
		if (!is_shipped(includes->list[i].header, arena))
			return &includes->list[i];
	return &includes->list[first];
}

/* ---- names of Cell's headers ---- */

/* Whether a cell::remote has the alias STEM, and so declares names that begin with it. */
static bool is_alias(const struct scan *scan, const char *stem)
{
	for (size_t i = 0; i < scan->n_attributes; i++) {
		const struct attribute *a = &scan->attributes[i];

		if (strcmp(a->ns, "cell") != 0 || strcmp(a->name, "remote") != 0)
			continue;
		for (size_t k = 0; k < a->n_values; k++)
			if (strcmp(a->values[k].name, stem) == 0)
				return true;
	}
	return false;
}

/* Whether NAME begins with STEM_, and no cell::remote may declare it. */
static bool has_stem(const char *name, const char *stem, const struct scan *scan)
{
	const char *own = text_after(name, "cell_");
	const char *rest = text_after(own ? own : name, stem);

	if (!rest || *rest != '_')
		return false;
	return own || !is_alias(scan, stem);
}

/* Whether the code uses a name of the header at PATH, whose stem is STEM. */
static bool is_used(const struct names *names, const struct scan *scan, const char *stem,
		    const char *path, struct cell_arena *arena)
{
	char *text;
	size_t len;

	if (fs_read(path, HEADER_MAX_BYTES, arena, &text, &len, NULL) < 0)
		return false;
	for (size_t i = 0; i < names->n_used; i++) {
		const char *name = names->used[i];

		if (has_stem(name, stem, scan) && names_text_has(text, len, name))
			return true;
		if (starts_with(name, "cell_") && strstr(text, name) &&
		    names_text_declares(text, len, name))
			return true;
	}
	return false;
}

/* What the code uses, and the files of Cell's headers that the text has: "call.h". */
struct search {
	struct names names;
	const char **included;
	size_t n_included;
};

static void included_find(struct search *search, const struct lines *lines,
			  struct cell_arena *arena)
{
	for (size_t i = 0; i < lines->n_markers; i++) {
		const char *path = lines->markers[i].file;
		const char *file = path ? base_name(path) : NULL;

		if (file && file - path >= 5 && starts_with(file - 5, "cell/") &&
		    !strings_have(search->included, search->n_included, file))
			*must_add(arena, search->included, search->n_included) = file;
	}
}

static void folder_search(struct includes *includes, const struct scan *scan,
			  const struct search *search, const char *folder,
			  struct cell_arena *arena)
{
	const char **files;
	size_t n;

	if (folder_list(folder, "*.h", arena, &files, &n, NULL) < 0)
		return;
	for (size_t i = 0; i < n; i++) {
		const char *file = files[i], *path, *stem;

		if (strings_have(search->included, search->n_included, file))
			continue;
		path = must_printf(arena, "%s/%s", folder, file);
		stem = must_printf(arena, "%.*s", (int)len_before(file, ".h"), file);
		if (is_used(&search->names, scan, stem, path, arena))
			(void)includes_need(includes, scan,
					    must_printf(arena, "<cell/%s>", file),
					    scan->attributes, arena);
	}
}

void includes_need_names(struct includes *includes, const struct scan *scan,
			 struct cell_arena *arena)
{
	struct search search = { .names = names_undeclared(&scan->lines, arena) };

	if (search.names.n_used == 0)
		return;
	if (strings_have(search.names.used, search.names.n_used, "cell_call"))
		(void)includes_need(includes, scan, "<cell/cell.h>", scan->attributes, arena);
	included_find(&search, &scan->lines, arena);
	for (const char *const *it = header_folders; *it; it++) {
		const char *folder = must_printf(arena, "%s/cell", installed(*it, arena));

		folder_search(includes, scan, &search, folder, arena);
	}
}

/* ---- the command ---- */

struct words {
	const char **list;
	size_t n;
	struct cell_arena *arena;
};

static void words_add(struct words *words, const char *word)
{
	*must_add(words->arena, words->list, words->n) = word;
}

static void words_add_all(struct words *words, const char *const *list)
{
	for (; *list; list++)
		words_add(words, *list);
}

const struct command_line *includes_apply(struct includes *includes,
					  const struct command_line *line,
					  const struct scan *scan, struct cell_arena *arena)
{
	struct command_line *copy = must_new(arena, struct command_line, 1);
	struct words preprocess = { .arena = arena }, defines = { .arena = arena };

	words_add_all(&preprocess, line->preprocess);
	words_add_all(&defines, line->defines);
	if (includes->n_read == 0) {
		/* The headers come before the source's own #define _GNU_SOURCE. */
		const char *const *features = names_features(&scan->lines, arena);

		words_add_all(&preprocess, features);
		words_add_all(&defines, features);
		/* The first run has given the warnings. */
		words_add(&preprocess, "-w");
		for (const char *const *folder = header_folders; *folder; folder++)
			words_add(&preprocess,
				  must_printf(arena, "-I%s", installed(*folder, arena)));
	}
	for (size_t i = includes->n_read; i < includes->n; i++) {
		words_add(&preprocess, "-include");
		words_add(&preprocess, name_of(includes->list[i].header, arena));
	}
	includes->n_read = includes->n;
	words_add(&preprocess, NULL);
	words_add(&defines, NULL);
	*copy = *line;
	copy->preprocess = preprocess.list;
	copy->defines = defines.list;
	return copy;
}
