#include <cell/internal/trust.h>

#include "file.h"

#include <cell/internal/memory.h>
#include <cell/internal/xdg.h>
#include <core.cell.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define PREFIX_LEN (sizeof TRUST_KEY_PREFIX - 1)
#define KEY_DIGITS 64
#define BLANKS     " \t"

bool trust_key_is_valid(const char *key)
{
	return strncmp(key, TRUST_KEY_PREFIX, PREFIX_LEN) == 0 &&
	       strspn(key + PREFIX_LEN, "0123456789abcdef") == KEY_DIGITS &&
	       !key[PREFIX_LEN + KEY_DIGITS];
}

bool trust_name_is_valid(const char *name)
{
	for (const char *at = name; *at; at++)
		if (iscntrl((unsigned char)*at))
			return false;
	return strlen(name) <= TRUST_NAME_MAX;
}

static char *trim(char *text)
{
	for (size_t len = strlen(text); len > 0 && strchr(BLANKS, text[len - 1]); len--)
		text[len - 1] = '\0';
	return text + strspn(text, BLANKS);
}

static int line_parse(struct trust_list *list, char *line, unsigned number,
		      struct cell_error *err)
{
	const char *name;
	char *key;

	if (!*line || *line == '#' || strcasecmp(line, TRUST_HEADER) == 0)
		return 0;
	key = strsep(&line, BLANKS);
	name = line ? trim(line) : "";
	for (char *at = key; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	if (strcmp(key, "cell-trust") == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s:%u: this Cell reads only \"" TRUST_HEADER "\"",
				 list->path, number);
	if (!trust_key_is_valid(key) || !trust_name_is_valid(name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s:%u: expected \"" TRUST_KEY_PREFIX
				 "\", %d hex digits and a "
				 "name of at most %d bytes",
				 list->path, number, KEY_DIGITS, TRUST_NAME_MAX);
	list->entries[list->n_entries++] = (struct trust_entry){ key, name, number };
	return 0;
}

int trust_parse(struct trust_list *ret, const char *path, const char *text,
		struct cell_arena *arena, struct cell_error *err)
{
	struct trust_list list = { .path = cell_arena_strdup(arena, path), .text = text };
	char *rest = cell_arena_strdup(arena, text);
	int r = 0;

	list.entries =
		cell_arena_calloc(arena, strlen(text) / KEY_DIGITS + 1, sizeof *list.entries);
	if (!list.path || !rest || !list.entries)
		return no_memory(err, "the trust list");
	for (unsigned number = 1; r == 0 && rest; number++)
		r = line_parse(&list, trim(strsep(&rest, "\n")), number, err);
	if (r == 0)
		*ret = list;
	return r;
}

int trust_read(struct trust_list *ret, struct cell_arena *arena, struct cell_error *err)
{
	char path[PATH_MAX], *bytes = malloc(TRUST_LIST_MAX + 2);
	const char *text;
	ssize_t n;

	(void)xdg_path(path, XDG_CONFIG, "trust");
	n = bytes ? file_read_text(path, bytes, TRUST_LIST_MAX + 2) : -ENOMEM;
	text = n > 0 ? cell_arena_strdup(arena, bytes) : "";
	free(bytes);
	if (!text)
		n = -ENOMEM;
	else if (n > TRUST_LIST_MAX)
		n = -EFBIG;
	else if (n > 0 && strlen(text) != (size_t)n)
		n = -EILSEQ;
	if (n < 0 && n != -ENOENT)
		return cell_fail(err, (int)n, "reading %s: %s", path, strerror((int)-n));
	return trust_parse(ret, path, text, arena, err);
}

const struct trust_entry *trust_find(const struct trust_list *list, const char *key)
{
	for (size_t i = 0; i < list->n_entries; i++)
		if (strcmp(list->entries[i].key, key) == 0)
			return &list->entries[i];
	return NULL;
}

static int signer_read(struct cell_call *call, const char *manifest, const char **ret_key)
{
	char path[PATH_MAX + sizeof TRUST_SIGNER_SUFFIX], key[2 * KEY_DIGITS];
	ssize_t n;

	if (realpath(manifest, path)) {
		memcpy(path + strlen(path), TRUST_SIGNER_SUFFIX, sizeof TRUST_SIGNER_SUFFIX);
		n = file_read(path, key, sizeof key);
	} else {
		n = -errno;
	}
	if (n == -ENOENT)
		return 0;
	if (n < 0)
		return cell_refuse(call, (int)n, "the signer of %s: %s", manifest,
				   strerror((int)-n));
	key[strcspn(key, "\n")] = '\0';
	if (!trust_key_is_valid(key))
		return cell_refuse(call, CELL_DATA_LOSS, "%s holds no key", path);
	*ret_key = cell_arena_strdup(cell_arena(call), key);
	return *ret_key ? 0 : no_memory(cell_error_slot(call), "a key");
}

int trust_signer_of(struct cell_call *call, const char *cell, const char **ret_key)
{
	const struct core_list_request request = { .cell = cell, .after_name = "" };
	struct core_cell_page page;
	int r = core_list_cells(call, &request, &page);

	*ret_key = NULL;
	return r < 0 || page.n_cells == 0
		       ? r
		       : signer_read(call, page.cells[0].manifest, ret_key);
}
