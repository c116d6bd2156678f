#include "compdb.h"

#include "../util/fs.h"
#include "../lock/key.h"
#include "../util/writer.h"

#include <cell/internal/json_escape.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void put_string(struct strbuf *out, const char *text)
{
	char escape[JSON_ESCAPE_SIZE];

	strbuf_put(out, "\"");
	for (; *text; text++)
		strbuf_add(out, escape, json_escape(*text, escape));
	strbuf_put(out, "\"");
}

/* Whether word I of the command is a C source, but not INPUT. */
static bool is_other_source(const struct command_line *line,
			    const struct command_input *input, size_t i)
{
	for (size_t k = 0; k < line->n_inputs; k++)
		if (line->inputs[k].word == i && line->inputs[k].kind == COMMAND_INPUT_C)
			return &line->inputs[k] != input;
	return false;
}

static void put_words(struct strbuf *out, const struct command_line *line,
		      const struct compiler *compiler, const struct command_input *input)
{
	put_string(out, compiler->inner);
	for (size_t i = compiler->is_wrapped ? 2 : 1; i < compiler->n_words; i++) {
		strbuf_put(out, ", ");
		put_string(out, compiler->words[i]);
	}
	for (size_t i = 1; i < line->n_expanded; i++) {
		if (is_other_source(line, input, i))
			continue;
		strbuf_put(out, ", ");
		put_string(out, line->expanded[i]);
	}
}

/* An editor does not have the build's environment, where `cell build` names the packages. */
static void put_cpath(struct strbuf *out, struct cell_arena *arena)
{
	char *rest = must(cell_arena_strdup(arena, getenv("CPATH") ?: ""));

	while (rest && *rest) {
		const char *folder = strsep(&rest, ":");

		strbuf_put(out, ", ");
		put_string(out, must_printf(arena, "-I%s", *folder ? folder : "."));
	}
}

void compdb_record(const struct command_line *line, const struct compiler *compiler,
		   const struct command_input *input, const char *folder,
		   struct cell_arena *arena)
{
	const char *output = line->output ? line->output : "", *name;
	struct strbuf out = writer_new(arena);
	char *cwd = getcwd(NULL, 0);
	struct cell_error err;

	if (cwd && strcmp(input->path, "-") != 0 &&
	    (line->mode == COMMAND_ASSEMBLY || line->mode == COMMAND_OBJECT ||
	     line->mode == COMMAND_LINK)) {
		name = must_printf(arena, "%s\n%s\n%s", cwd, input->path, output);
		strbuf_put(&out, "{ \"directory\": ");
		put_string(&out, cwd);
		strbuf_put(&out, ", \"file\": ");
		put_string(&out, input->path);
		if (*output) {
			strbuf_put(&out, ", \"output\": ");
			put_string(&out, output);
		}
		strbuf_put(&out, ", \"arguments\": [");
		put_words(&out, line, compiler, input);
		put_cpath(&out, arena);
		strbuf_put(&out, "] },\n");
		(void)fs_write(must_printf(arena, "%s/%.32s.json", folder,
					   key_hash(name, strlen(name), arena)),
			       out.text, out.len, &err);
	}
	free(cwd);
}
