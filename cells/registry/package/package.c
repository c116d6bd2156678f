#include "package.h"

#include "../base/disk.h"
#include "version.h"

#include <cell/internal/manifest.h>
#include <cell/internal/setting.h>
#include <fnmatch.h>
#include <string.h>

#define MANIFEST_SUFFIX ".cell"

bool package_name_is_valid(const char *name)
{
	return cell_name_is_valid(name);
}

const char *package_cell_name(const char *path)
{
	const char *file = basename(path);

	return string_copy_n(file, strlen(file) - strlen(MANIFEST_SUFFIX));
}

static int refuse(struct setting_reader *reader, const char *word, const char *why)
{
	return setting_fail(reader, "'%s' %s", inifile_show(word).text, why);
}

static int check_name(struct setting_reader *reader, char *word)
{
	if (package_name_is_valid(word))
		return 0;
	return refuse(
		reader, word,
		"is not a name: a lower-case letter, then up to 62 of a-z, 0-9 and '-'");
}

static int check_version(struct setting_reader *reader, char *word)
{
	if (version_is_valid(word))
		return 0;
	return refuse(reader, word, "is not a version such as 1.2.0 or 2.0.0-rc.1");
}

static int check_path(struct setting_reader *reader, char *word)
{
	if (!*word || *word == '/' || strstr(string_format("/%s/", word), "/../"))
		return refuse(reader, word, "is not a path inside the package");
	return *word == '-' ? refuse(reader, word, "looks like an option") : 0;
}

static int check_manifest(struct setting_reader *reader, char *word)
{
	const char *suffix = strrchr(word, '.');

	if (!suffix || strcmp(suffix, MANIFEST_SUFFIX) != 0 ||
	    !cell_name_is_valid(package_cell_name(word)))
		return refuse(reader, word, "is not a manifest: NAME.cell");
	return check_path(reader, word);
}

static bool is_plain(const char *word)
{
	size_t len = strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789+-._");

	return len > 0 && len <= CELL_NAME_MAX && !word[len] && *word != '-';
}

static int check_plain(struct setting_reader *reader, char *word)
{
	if (is_plain(word))
		return 0;
	return refuse(reader, word,
		      "is not a name: up to 63 letters, digits, '+', '-', '.' and '_'");
}

/* NAME of [FOLDER/]libNAME.a, or "". */
static const char *library_name(const char *path)
{
	const char *file = basename(path);

	if (fnmatch("lib*.a", file, 0) != 0)
		return "";
	return string_copy_n(file + strlen("lib"), strlen(file) - strlen("lib.a"));
}

static int check_archive(struct setting_reader *reader, char *word)
{
	if (!is_plain(library_name(word)))
		return refuse(reader, word, "is not an archive: libNAME.a");
	return check_path(reader, word);
}

static int check_command(struct setting_reader *reader, char *word)
{
	return *word && *word != '-' ? 0 : refuse(reader, word, "is not a command");
}

/* A build gets its limits as they are written. */
static int keep_limit(struct setting_reader *reader, char *value)
{
	struct package *package = reader->target;

	if (reader->row->type == SETTING_SIZE)
		package->memory = string_copy(value);
	else
		package->timeout = string_copy(value);
	return 0;
}

const struct dependency *package_dependency(const struct package *package, const char *name)
{
	for (size_t i = 0; i < package->n_dependencies; i++)
		if (strcmp(package->dependencies[i].name, name) == 0)
			return &package->dependencies[i];
	return NULL;
}

static int add_dependency(struct setting_reader *reader, char *line)
{
	struct inifile *file = &reader->file;
	struct package *package = reader->target;
	char *name = string_copy(file->key), *value = string_copy(line);
	const struct dependency *earlier = package_dependency(package, name);
	char *at = value, *words[4] = { 0 };
	size_t columns[4], n = 0;

	if (earlier)
		return inifile_fail(file, reader->key_column, "'%s' is on line %u already",
				    name, earlier->line);
	while (n < 4 && (words[n] = inifile_word(file, value, &at, false, &columns[n])))
		n++;
	if (n != 1 && (n != 3 || strcmp(words[1], "from") != 0))
		return inifile_fail(file, file->value_column,
				    "expected 'VERSION' or 'VERSION from INDEX'");
	reader->column = reader->key_column;
	(void)check_name(reader, name);
	reader->column = columns[0];
	(void)check_version(reader, words[0]);
	if (n == 3) {
		reader->column = columns[2];
		(void)check_name(reader, words[2]);
	}
	array_add(package->dependencies, package->n_dependencies,
		  (struct dependency){ name, words[0], words[2], file->line_number });
	return file->failed;
}

#define STRING(member) SETTING_STRING, SETTING_AT(struct package, member)
#define LIST(member, separators)                                                             \
	SETTING_STRING, SETTING_LIST_AT(struct package, member.items, member.n),             \
		.list = (separators)
#define PATHS(member) LIST(member, SETTING_BLANKS), .take = check_path, .is_text = true
static const struct setting rows[] = {
	{ "package", "name", STRING(name), .take = check_name },
	{ "package", "version", STRING(version), .take = check_version },
	{ "package", "summary", STRING(summary), .is_text = true },
	{ "package", "license", STRING(license), .is_text = true },
	{ "package", "keywords", LIST(keywords, SETTING_COMMAS), .take = check_name },
	{ "provides", "cells", LIST(cells, SETTING_BLANKS), .take = check_manifest },
	{ "provides", "library", STRING(archive), .take = check_archive },
	{ "provides", "headers", PATHS(headers) },
	{ "provides", "protos", PATHS(protos) },
	{ "dependencies", "*", .take = add_dependency },
	{ "build", "inputs", PATHS(inputs) },
	{ "build", "command", STRING(command), .take = check_command, .is_text = true },
	{ "build", "tools", LIST(tools, SETTING_COMMAS), .take = check_plain },
	{ "build", "libraries", LIST(libraries, SETTING_COMMAS), .take = check_plain },
	{ "build", "memory", SETTING_SIZE, .min = 16 << 20, .max = UINT64_C(64) << 30,
	  .take = keep_limit },
	{ "build", "timeout", SETTING_TIME, .min = 1, .max = SETTING_S * 3600 * 6,
	  .rule = "a time such as 90s or 20m, up to 6h", .take = keep_limit },
	{ 0 },
};

static int finish(struct setting_reader *reader)
{
	struct package *package = reader->target;
	const struct dependency *self =
		package->name ? package_dependency(package, package->name) : NULL;
	struct strings cells = { 0 };

	if (self)
		return inifile_fail_at(&reader->file, self->line, 1, "'%s' depends on itself",
				       self->name);
	for (size_t i = 0; i < package->cells.n; i++) {
		const char *name = package_cell_name(package->cells.items[i]);

		if (strings_has(&cells, name))
			return inifile_fail_at(&reader->file,
					       setting_section_line(reader, "provides"), 1,
					       "two cells have the name '%s'", name);
		strings_add(&cells, name);
	}
	package->library = package->archive ? library_name(package->archive) : NULL;
	package->warning = reader->file.warning;
	package->dependencies_line = setting_section_line(reader, "dependencies");
	return 0;
}

int package_parse(const char *bytes, size_t len, const char *path, struct package *ret,
		  struct cell_error *err)
{
	struct package package = { 0 };
	struct setting_reader reader = {
		.file = { .path = path, .err = err, .is_portable = true },
		.rows = rows,
		.page = "cell-package(5)",
		.target = &package,
		.arena = memory_arena(),
		.repeat = SETTING_REPEAT_NEVER,
	};
	int r;

	if (len > PACKAGE_FILE_MAX)
		return inifile_fail_at(&reader.file, 1, 1, "the file has %zu bytes, limit %d",
				       len, PACKAGE_FILE_MAX);
	package.text = string_decode(bytes, len, &len);
	r = setting_parse(&reader, package.text, len);
	if (r == 0)
		r = finish(&reader);
	if (r == 0)
		*ret = package;
	return r;
}

int package_read(const char *folder, struct package *ret, struct cell_error *err)
{
	const char *path = string_format("%s/" PACKAGE_FILE, folder);
	char *bytes;
	size_t len;
	int r = path_read(path, PACKAGE_FILE_MAX, memory_arena(), &bytes, &len, err);

	return r < 0 ? r : package_parse(bytes, len, path, ret, err);
}
