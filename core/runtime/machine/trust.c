#include <cell/internal/file.h>
#include <cell/internal/trust.h>

#include <cell/codec.h>
#include <cell/internal/inifile.h>
#include <cell/internal/memory.h>
#include <cell/internal/xdg.h>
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
	size_t len = strlen(name);

	if (len > TRUST_NAME_MAX || (len > 0 && (name[0] == ' ' || name[len - 1] == ' ')))
		return false;
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)name[i] < ' ' || name[i] == 0x7f)
			return false;
	return cell_text_is_valid((const uint8_t *)name, len);
}

struct parser {
	struct inifile file;
	struct trust_list list;
	struct cell_arena *arena;
};

static int on_line(void *userdata, size_t column, char *line)
{
	struct parser *parser = userdata;
	struct inifile *file = &parser->file;
	char *rest = cell_arena_strdup(parser->arena, line), *key = strsep(&rest, BLANKS);
	const char *name = rest ? rest + strspn(rest, BLANKS) : "";

	if (!key)
		return no_memory(file->err, "the trust list");
	for (char *at = key; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	if (strcmp(key, TRUST_FORMAT) == 0 && strcmp(name, TRUST_VERSION) == 0)
		return 0;
	if (strcmp(key, TRUST_FORMAT) == 0)
		return inifile_fail(file, column,
				    "this Cell reads only \"" TRUST_HEADER "\"");
	if (!trust_key_is_valid(key))
		return inifile_fail(file, column, "expected \"%s\" and %d hex digits",
				    TRUST_KEY_PREFIX, KEY_DIGITS);
	if (!trust_name_is_valid(name))
		return inifile_fail(file, column + (size_t)(name - key),
				    "a name is printable UTF-8 of at most %d bytes",
				    TRUST_NAME_MAX);
	parser->list.entries[parser->list.n_entries++] =
		(struct trust_entry){ key, name, file->line_number };
	return 0;
}

int trust_parse(struct trust_list *ret, const char *path, const char *text,
		struct cell_arena *arena, struct cell_error *err)
{
	size_t len = strlen(text);
	struct parser parser = {
		.file = { .path = path, .err = err, .userdata = &parser, .on_line = on_line },
		.list = { .path = cell_arena_strdup(arena, path),
			  .text = text,
			  .entries = cell_arena_calloc(arena, len / KEY_DIGITS + 1,
						       sizeof(struct trust_entry)) },
		.arena = arena,
	};
	int r;

	if (!parser.list.path || !parser.list.entries)
		return no_memory(err, "the trust list");
	r = inifile_parse(&parser.file, text, len);
	if (r == 0)
		*ret = parser.list;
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
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has a NUL byte", path);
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

int trust_check(const char *key, struct cell_error *err)
{
	struct cell_arena arena = { 0 };
	struct trust_list list = { 0 };
	int r;

	if (strcmp(key, TRUST_LOCAL) == 0)
		return 0;
	r = trust_read(&list, &arena, err);
	if (r == 0 && !trust_find(&list, key))
		r = cell_fail(err, CELL_PERMISSION_DENIED, "you do not trust its key %s",
			      key);
	cell_arena_deinit(&arena);
	return r;
}

int trust_signer_of(const char *path, struct cell_arena *arena, const char **ret_key,
		    struct cell_error *err)
{
	const char *record = cell_arena_printf(arena, "%s" TRUST_SIGNER_SUFFIX, path);
	char key[2 * KEY_DIGITS];
	ssize_t n = record ? file_read(record, key, sizeof key) : -ENOMEM;

	if (n == -ENOENT || n == -ENAMETOOLONG) {
		*ret_key = TRUST_LOCAL;
		return 0;
	}
	if (n < 0)
		return cell_fail(err, (int)n, "reading %s" TRUST_SIGNER_SUFFIX ": %s", path,
				 strerror((int)-n));
	key[strcspn(key, "\n")] = '\0';
	if (!trust_key_is_valid(key))
		return cell_fail(err, CELL_DATA_LOSS, "%s holds no key", record);
	*ret_key = cell_arena_strdup(arena, key);
	return *ret_key ? 0 : no_memory(err, "a key");
}
