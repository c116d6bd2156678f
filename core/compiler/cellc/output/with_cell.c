#include "with_cell.h"

#include "../cmdline/project.h"
#include "../util/writer.h"
#include "link.h"
#include "link_runtime.h"

#include <cell/internal/elf_section.h>
#include <cell/internal/path.h>
#include <cell/internal/program.h>
#include <cell/internal/registration.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The section of the records that cell/linked.h describes. */
#define RECORDS_SECTION "cell_linked"

struct words {
	struct cell_arena *arena;
	const char **at;
	size_t n;
};

static void word_add(struct words *words, const char *word)
{
	*must_add(words->arena, words->at, words->n) = word;
}

static bool line_has(const struct command_line *line, const char *word)
{
	return strings_have((const char *const *)line->expanded, line->n_expanded, word);
}

/* ---- compiling ---- */

static bool has_source(const struct command_line *line)
{
	for (size_t i = 0; i < line->n_inputs; i++)
		if (line->inputs[i].kind == COMMAND_INPUT_C ||
		    line->inputs[i].kind == COMMAND_INPUT_OTHER)
			return true;
	return false;
}

/* These come before the project's own options, which can thus override them. */
static void defaults_add(struct words *words, const struct command_line *line,
			 const struct compiler *compiler)
{
	if (line->n_sources > 0 && !compiler->is_cxx)
		word_add(words, "-std=gnu2x");
	word_add(words, "-fstack-clash-protection");
	if (compiler->kind == COMPILER_CLANG)
		return;
	word_add(words, "--param=stack-clash-protection-guard-size=16");
	word_add(words, "--param=stack-clash-protection-probe-interval=16");
}

/* An installation has the first two folders, and a build folder the first and the last. */
static void headers_add(struct words *words)
{
	static const char *const all[] = { "../include", "../include/cell/proto", "../gen" };

	for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
		char *folder = program_beside(all[i]);

		if (folder)
			word_add(words, must_printf(words->arena, "-I%s", folder));
		free(folder);
	}
}

/* ---- linking ---- */

static int on_member(void *, const char *member, const uint8_t *bytes, size_t len)
{
	struct elf_view section;
	uint64_t index = 0;

	if (!*member)
		return 0;
	/* An object of -flto may have no such section yet. */
	return memmem(bytes, len, REGISTRATION_PREFIX, strlen(REGISTRATION_PREFIX)) ||
	       elf_section_next(bytes, len, RECORDS_SECTION, &index, &section, NULL) == 0;
}

/* The path of INPUT if it is an archive with handlers, tables or other records; else NULL. */
static const char *archive_with_records(const struct command_line *line,
					const struct command_input *input,
					struct cell_arena *arena)
{
	const char *path = input->path;

	if (input->kind == COMMAND_INPUT_LIBRARY)
		path = link_search(line, input->path, arena);
	else if (input->kind != COMMAND_INPUT_LINKED)
		return NULL;
	if (!path || starts_with(base_name(path), "libcell"))
		return NULL;
	return link_objects_each(path, on_member, NULL, arena) ? path : NULL;
}

/* Nothing refers to a record, so the linker would leave it in its archive. */
static void inputs_add(struct words *words, const struct command_line *line)
{
	struct words whole = { .arena = words->arena };
	size_t next = 1;

	for (size_t i = 0; i < line->n_inputs; i++) {
		const struct command_input *input = &line->inputs[i];
		const char *path = archive_with_records(line, input, words->arena);

		if (!path || strings_have(whole.at, whole.n, path))
			continue;
		word_add(&whole, path);
		while (next < input->word)
			word_add(words, line->expanded[next++]);
		word_add(words, "-Wl,--push-state,--whole-archive");
		if (strcmp(line->expanded[next], "-l") == 0)
			word_add(words, line->expanded[next++]);
		word_add(words, line->expanded[next++]);
		word_add(words, "-Wl,--pop-state");
	}
	while (next < line->n_expanded)
		word_add(words, line->expanded[next++]);
}

static int archives_add(struct words *words, const char *folder, struct cell_error *err)
{
	const char **names;
	size_t n;
	int r = folder_list(folder, "libcell-*.a", words->arena, &names, &n, err);

	if (r < 0)
		return r;
	word_add(words, must_printf(words->arena, "-L%s", folder));
	word_add(words, "-l:libcell-main.a");
	word_add(words, "-Wl,--start-group");
	word_add(words, "-l:libcell.a");
	word_add(words, "-l:libcellstore.a");
	for (size_t i = 0; i < n; i++)
		if (!len_before(names[i], "-main.a") && !len_before(names[i], "-stubs.a"))
			word_add(words, must_printf(words->arena, "-l:%s", names[i]));
	word_add(words, "-Wl,--end-group");
	return 0;
}

static int libraries_add(struct words *words, const struct command_line *line,
			 struct cell_error *err)
{
	static const char *const others[] = {
		"-Wl,--as-needed", "-lev",     "-ljansson", "-llmdb",
		"-lprotobuf-c",    "-lsodium", "-lm"
	};
	const char *folder = must_printf(words->arena, "%s/../lib", program_folder());
	int r;

	if (!path_exists(must_printf(words->arena, "%s/libcell-main.a", folder)))
		return cell_fail(err, -ENOENT,
				 "%s/libcell-main.a is missing; install libcell-dev", folder);
	if (line_has(line, "-static") || line_has(line, "-static-pie"))
		word_add(words, "-Wl,-u,cell_static_names,--wrap=dlopen,--wrap=dlmopen,"
				"--wrap=iconv_open");
	r = archives_add(words, folder, err);
	for (size_t i = 0; i < sizeof others / sizeof *others; i++)
		word_add(words, others[i]);
	return r;
}

/* ---- both ---- */

static int on_read(void *, const char *, struct cell_arena *, const char **, size_t *)
{
	return -ENOENT;
}

int with_cell_extend(struct command_line *line, const struct compiler *compiler,
		     struct cell_arena *arena, struct cell_error *err)
{
	const bool links_program = line->mode == COMMAND_LINK && !line->is_relocatable &&
				   !line_has(line, "-shared");
	struct words words = { .arena = arena };
	struct command_line longer;
	int r = 0;

	word_add(&words, line->expanded[0]);
	if (has_source(line))
		defaults_add(&words, line, compiler);
	inputs_add(&words, line);
	if (has_source(line))
		headers_add(&words);
	if (links_program)
		r = libraries_add(&words, line, err);
	if (r < 0)
		return r;
	r = command_parse(&longer, (int)words.n, (char **)words.at, NULL, on_read, NULL,
			  arena, err);
	if (r < 0)
		return r;
	longer.with_cell = longer.start = true;
	longer.locked = line->locked;
	longer.offline = line->offline;
	longer.strict = line->strict;
	longer.fresh = line->fresh;
	longer.fix = line->fix;
	longer.verbose = line->verbose;
	longer.features = line->features;
	*line = longer;
	return 0;
}

int with_cell_check_source(const char *source, struct cell_arena *arena,
			   struct cell_error *err)
{
	struct project project;
	int r = project_find(&project, source, NULL, arena, err);

	if (r < 0 || project.manifest || path_exists(project.folder))
		return r;
	return cell_fail(err, CELL_NOT_FOUND,
			 "%s has attributes, but is in no project; run `mkdir .cell` beside "
			 "the manifest",
			 source);
}
