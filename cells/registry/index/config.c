#include "config.h"

#include "../base/disk.h"
#include "../base/home.h"
#include "../git/address.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/inifile.h>
#include <string.h>

#define FORMAT_PREFIX  "# cell-indexes "
#define FORMAT_LINE    FORMAT_PREFIX "1"
#define FILE_MAX_BYTES 65536

struct parser {
	struct inifile file;
	struct indexes indexes;
};

static int on_value(void *userdata, const char *name, size_t column, char *address)
{
	struct parser *parser = userdata;
	struct indexes *indexes = &parser->indexes;
	struct index index = { .name = string_copy(name), .address = string_copy(address) };
	struct cell_error why;

	for (size_t i = 0; i < indexes->n; i++)
		if (!strcmp(indexes->items[i].name, name))
			return inifile_fail(&parser->file, column,
					    "the index '%s' is listed twice", name);
	if (index_check_name(name, &why) < 0 || address_check(address, &why) < 0)
		return inifile_fail(&parser->file, column, "%s", why.text);
	array_add(indexes->items, indexes->n, index);
	return 0;
}

int indexes_parse(const char *text, const char *path, struct indexes *ret_indexes,
		  struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_value = on_value,
			  .quotes = "\"" },
	};
	const char *first = string_trim(string_copy_n(text, strcspn(text, "\n")));
	int r;

	if (text_after(first, FORMAT_PREFIX) && strcmp(first, FORMAT_LINE) != 0)
		return inifile_fail_at(&parser.file, 1, 1, "this format needs a newer Cell");
	r = inifile_parse(&parser.file, text, strlen(text));
	if (r == 0)
		*ret_indexes = parser.indexes;
	return r;
}

static int load(char **ret_text, struct indexes *ret_indexes, struct cell_error *err)
{
	const char *path = home_config("indexes");
	size_t len;
	int r = 0;

	if (path_exists(path))
		r = path_read_text(path, FILE_MAX_BYTES, memory_arena(), ret_text, &len, err);
	else
		*ret_text = string_copy(FORMAT_LINE "\n");
	return r < 0 ? r : indexes_parse(*ret_text, path, ret_indexes, err);
}

int indexes_read(struct indexes *ret_indexes, struct cell_error *err)
{
	char *text;

	return load(&text, ret_indexes, err);
}

int indexes_select(struct indexes *indexes, const char *name, struct cell_error *err)
{
	if (!name)
		return 0;
	for (size_t i = 0; i < indexes->n; i++)
		if (!strcmp(indexes->items[i].name, name)) {
			*indexes = (struct indexes){ &indexes->items[i], 1 };
			return 0;
		}
	return cell_fail(err, CELL_NOT_FOUND,
			 "you have no index '%s' (see: cell registry index list)", name);
}

/* Write TEXT without the line of NAME, and with a new one unless ADDRESS is NULL. */
static int rewrite(char *text, const char *name, const char *address, struct cell_error *err)
{
	struct strings parts = { 0 };

	while (text && text[0]) {
		const char *line = strsep(&text, "\n");

		if (strcmp(string_trim(string_copy_n(line, strcspn(line, "="))), name) != 0)
			text_add(&parts, "%s\n", line);
	}
	if (address)
		text_add(&parts, strchr(address, ' ') ? "%s = \"%s\"\n" : "%s = %s\n", name,
			 address);
	text = strings_join(&parts, "");
	return path_write(home_config("indexes"), text, strlen(text), err);
}

int indexes_add(const struct index *index, struct cell_error *err)
{
	cell_cleanup(fd_close) int lock = -1;
	struct indexes indexes;
	char *text;
	int r = path_lock(home_config(".indexes.lock"), &lock, err);

	if (r == 0)
		r = load(&text, &indexes, err);
	if (r < 0)
		return r;
	for (size_t i = 0; i < indexes.n; i++) {
		const struct index *other = &indexes.items[i];
		bool has_name = !strcmp(other->name, index->name);
		bool has_address = !strcmp(other->address, index->address);

		if (has_name && has_address)
			return 0;
		if (has_name || has_address)
			return cell_fail(err, CELL_ALREADY_EXISTS,
					 "you already have the index '%s' at %s", other->name,
					 other->address);
	}
	return rewrite(text, index->name, index->address, err);
}

int indexes_remove(const char *name, struct index *ret_index, struct cell_error *err)
{
	cell_cleanup(fd_close) int lock = -1;
	struct indexes indexes;
	char *text;
	int r = path_lock(home_config(".indexes.lock"), &lock, err);

	if (r == 0)
		r = load(&text, &indexes, err);
	if (r == 0)
		r = indexes_select(&indexes, name, err);
	if (r == 0)
		r = rewrite(text, name, NULL, err);
	if (r == 0)
		*ret_index = indexes.items[0];
	return r;
}
