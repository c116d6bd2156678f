/* Adds lines to the text of a manifest. A manifest has each section only once. */
#include <cell/internal/app_file.h>

#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>

struct search {
	struct inifile file;
	const char *section;
	bool is_found;
	unsigned next_line; /* of the header that follows it; 0: it is the last section */
};

static int on_section(void *userdata, const char *name, size_t column)
{
	struct search *search = userdata;

	(void)column;
	if (search->is_found && !search->next_line)
		search->next_line = search->file.line_number;
	search->is_found |= strcmp(name, search->section) == 0;
	return 0;
}

static int on_value(void *, const char *, size_t, char *)
{
	return 0;
}

/* Where the line NUMBER of TEXT starts; the end of TEXT for 0. */
static const char *line_find(const char *text, unsigned number)
{
	if (number == 0)
		return text + strlen(text);
	while (--number)
		text = strchr(text, '\n') + 1;
	return text;
}

int app_manifest_add(const char **text, const char *section, const char *lines,
		     struct cell_arena *arena, struct cell_error *err)
{
	struct search search = { .file = { .path = "the manifest",
					   .err = err,
					   .userdata = &search,
					   .on_section = on_section,
					   .on_value = on_value },
				 .section = section };
	struct strbuf out = strbuf_new(arena);
	const char *rest;
	int r = inifile_parse(&search.file, *text, strlen(*text));

	if (r < 0)
		return r;
	rest = line_find(*text, search.next_line);
	strbuf_add(&out, *text, (size_t)(rest - *text));
	if (rest > *text && rest[-1] != '\n')
		strbuf_put(&out, "\n");
	if (!search.is_found)
		strbuf_put(&out, "[%s]\n", section);
	strbuf_put(&out, "%s", lines);
	/* After a key, an indented header would continue its value. */
	strbuf_put(&out, "%s", rest + strspn(rest, " \t"));
	if (out.failed)
		return no_memory(err, "a manifest");
	*text = out.text;
	return 0;
}
