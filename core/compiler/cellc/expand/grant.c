#include "grant.h"

#include "../util/fs.h"
#include "../util/writer.h"

#include <cell/cell.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MANIFEST_MAX (1024 * 1024)

static size_t line_len(const char *line)
{
	return strcspn(line, "\n");
}

static const char *line_next(const char *line)
{
	line += line_len(line);
	return *line ? line + 1 : line;
}

static const char *skip_blanks(const char *at)
{
	return at + strspn(at, " \t\r");
}

static bool is_section(const char *line)
{
	return *skip_blanks(line) == '[';
}

/* The line behind HEADER, such as "[uses]", or NULL. */
static const char *section_find(const char *text, const char *header)
{
	for (const char *line = text; *line; line = line_next(line))
		if (starts_with(skip_blanks(line), header))
			return line_next(line);
	return NULL;
}

/* Whether LINE is "CELL = …" or "CELL: …". */
static bool is_key(const char *line, const char *cell)
{
	const char *at = skip_blanks(line);
	size_t len = strlen(cell);

	return strncmp(at, cell, len) == 0 && strchr("=:", *skip_blanks(at + len)) &&
	       *skip_blanks(at + len);
}

/* Where the value on LINE ends: before a comment and the blanks in front of it. */
static const char *value_end(const char *line)
{
	const char *end = line + line_len(line);

	for (const char *at = line; at < end; at++)
		if ((*at == ';' || *at == '#') && at > line && strchr(" \t", at[-1])) {
			end = at;
			break;
		}
	while (end > line && strchr(" \t\r", end[-1]))
		end--;
	return end;
}

/* Whether LINE belongs to what is before it: comments may be about what follows. */
static bool is_entry(const char *line)
{
	const char *at = skip_blanks(line);

	return at < line + line_len(line) && *at != ';' && *at != '#';
}

/* TEXT with WORDS added to KEY of the section HEADER. */
static const char *words_add(const char *text, const char *header, const char *key,
			     const char *words, struct cell_arena *arena)
{
	const char *section = section_find(text, header), *end = section;
	size_t len = strlen(text);
	bool is_ended = len == 0 || text[len - 1] == '\n';

	if (!section)
		return must_printf(arena, "%s%s%s%s\n%s = %s\n", text, is_ended ? "" : "\n",
				   len ? "\n" : "", header, key, words);
	for (const char *line = section; *line && !is_section(line); line = line_next(line)) {
		if (is_key(line, key)) {
			end = value_end(line);
			/* A full line stays. Lists under [sandbox] may repeat. */
			if (strcmp(header, "[uses]") != 0 &&
			    line_len(line) + strlen(words) >= INIFILE_LINE_MAX) {
				end = line_next(line);
				continue;
			}
			return must_printf(arena, "%.*s %s%s", (int)(end - text), text, words,
					   end);
		}
		if (is_entry(line))
			end = line_next(line);
	}
	return must_printf(arena, "%.*s%s%s = %s\n%s", (int)(end - text), text,
			   end > text && end[-1] != '\n' ? "\n" : "", key, words, end);
}

const char *grant_text(const char *text, const char *cell, const char *channels,
		       struct cell_arena *arena)
{
	return words_add(text, "[uses]", cell, channels, arena);
}

/* The channels of SET that MANIFEST does not let it use of CELL, as words. */
const char *grant_missing(const struct cell_manifest *manifest, const char *cell,
			  const struct cell_channels *set, struct cell_arena *arena)
{
	struct cell_channels granted = cell_manifest_uses(manifest, cell, false);
	struct strbuf out = writer_new(arena);
	char name[CELL_CHANNEL_NAME_MAX];

	for (unsigned channel = 0; channel < 256; channel++)
		if (cell_channels_has(set, (uint8_t)channel) &&
		    !cell_channels_has(&granted, (uint8_t)channel) &&
		    !cell_channels_has(&manifest->uses_any, (uint8_t)channel))
			strbuf_put(&out, "%s%s", *out.text ? " " : "",
				   cell_channel_name((uint8_t)channel, name));
	return out.text;
}

bool grant_is_in_sandbox(const struct cell_manifest *manifest, struct grant grant)
{
	if (strcmp(grant.key, "secrets") == 0)
		return strings_have(manifest->secrets, manifest->n_secrets, grant.word);
	for (size_t i = 0; i < manifest->n_own_files; i++) {
		const char *rest = text_after(grant.word, manifest->own_files[i]);

		if (rest && (!*rest || *rest == '/'))
			return true;
	}
	return strings_have(manifest->own_files, manifest->n_own_files, ".");
}

static int add(const char *path, struct grant grant, struct cell_arena *arena,
	       const char **ret_added, struct cell_error *err)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	const char *text;
	char *old;
	size_t len;
	int r = cell_manifest_read(&manifest, path, err);

	if (r < 0)
		return r;
	if (grant.set)
		*ret_added = grant_missing(manifest, grant.key, grant.set, arena);
	else
		*ret_added = grant_is_in_sandbox(manifest, grant) ? "" : grant.word;
	if (!**ret_added)
		return 0;
	r = fs_read_text(path, MANIFEST_MAX, arena, &old, &len, err);
	if (r < 0)
		return r;
	text = grant.set ? grant_text(old, grant.key, *ret_added, arena)
			 : words_add(old, "[sandbox]", grant.key, grant.word, arena);
	return fs_write(path, text, strlen(text), err);
}

int grant_add(const char *folder, const char *path, struct grant grant,
	      struct cell_arena *arena, const char **ret_added, struct cell_error *err)
{
	/* A link stays one. */
	char *real = realpath(path, NULL);
	int fd = fs_lock(folder, err), r = fd;

	if (fd >= 0) {
		r = add(real ? real : path, grant, arena, ret_added, err);
		(void)close(fd);
	}
	free(real);
	return r;
}
