#include "package.h"

#include "../base/disk.h"
#include "version.h"

#include <cell/internal/guess.h>
#include <cell/internal/inifile.h>
#include <cell/internal/manifest.h>
#include <fnmatch.h>
#include <string.h>

#define MANIFEST_SUFFIX ".cell"

/* Why WORD is wrong, or NULL. */
typedef const char *check_fn(const char *word);

bool package_name_is_valid(const char *name)
{
	return cell_name_is_valid(name);
}

const char *package_cell_name(const char *path)
{
	const char *file = basename(path);

	return string_copy_n(file, strlen(file) - strlen(MANIFEST_SUFFIX));
}

static const char *check_name(const char *word)
{
	if (package_name_is_valid(word))
		return NULL;
	return "is not a name: a lower-case letter, then up to 62 of a-z, 0-9 and '-'";
}

static const char *check_version(const char *word)
{
	return version_is_valid(word) ? NULL : "is not a version such as 1.2.0 or 2.0.0-rc.1";
}

static const char *check_path(const char *word)
{
	if (!*word || *word == '/' || strstr(string_format("/%s/", word), "/../"))
		return "is not a path inside the package";
	return *word == '-' ? "looks like an option" : NULL;
}

static const char *check_manifest(const char *word)
{
	const char *suffix = strrchr(word, '.');

	if (!suffix || strcmp(suffix, MANIFEST_SUFFIX) != 0 ||
	    !cell_name_is_valid(package_cell_name(word)))
		return "is not a manifest: NAME.cell";
	return check_path(word);
}

static const char *check_plain(const char *word)
{
	size_t len = strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789+-._");

	if (len == 0 || len > CELL_NAME_MAX || word[len] || *word == '-')
		return "is not a name: up to 63 letters, digits, '+', '-', '.' and '_'";
	return NULL;
}

/* NAME of [FOLDER/]libNAME.a, or "". */
static const char *library_name(const char *path)
{
	const char *file = basename(path);

	if (fnmatch("lib*.a", file, 0) != 0)
		return "";
	return string_copy_n(file + strlen("lib"), strlen(file) - strlen("lib.a"));
}

static const char *check_archive(const char *word)
{
	return check_plain(library_name(word)) ? "is not an archive: libNAME.a"
					       : check_path(word);
}

static const char *check_command(const char *word)
{
	return *word && *word != '-' ? NULL : "is not a command";
}

static const char *check_memory(const char *word)
{
	uint64_t bytes;

	if (cell_size_parse(word, &bytes) < 0 || bytes < 16 << 20 || bytes > UINT64_C(64) << 30)
		return "is not a size from 16M to 64G";
	return NULL;
}

static const char *check_timeout(const char *word)
{
	uint64_t ns;

	if (cell_duration_parse(word, &ns) < 0 || ns == 0 || ns > UINT64_C(1000000000) * 3600 * 6)
		return "is not a time such as 90s or 20m, up to 6h";
	return NULL;
}

enum section { PACKAGE, PROVIDES, DEPENDENCIES, BUILD, N_SECTIONS };

static const char *const sections[] = { "package", "provides", "dependencies", "build" };

enum kind {
	TEXT,  /* const char * */
	WORDS, /* struct strings, separated by blanks */
	TAGS   /* the same, or by commas */
};

static const struct key {
	enum section section;
	enum kind kind;
	const char *name;
	size_t offset;
	check_fn *check;
} keys[] = {
	{ PACKAGE, TEXT, "name", offsetof(struct package, name), check_name },
	{ PACKAGE, TEXT, "version", offsetof(struct package, version), check_version },
	{ PACKAGE, TEXT, "summary", offsetof(struct package, summary), NULL },
	{ PACKAGE, TEXT, "license", offsetof(struct package, license), NULL },
	{ PACKAGE, TAGS, "keywords", offsetof(struct package, keywords), check_name },
	{ PROVIDES, WORDS, "cells", offsetof(struct package, cells), check_manifest },
	{ PROVIDES, TEXT, "library", offsetof(struct package, archive), check_archive },
	{ PROVIDES, WORDS, "headers", offsetof(struct package, headers), check_path },
	{ PROVIDES, WORDS, "protos", offsetof(struct package, protos), check_path },
	{ BUILD, WORDS, "inputs", offsetof(struct package, inputs), check_path },
	{ BUILD, TEXT, "command", offsetof(struct package, command), check_command },
	{ BUILD, TAGS, "tools", offsetof(struct package, tools), check_plain },
	{ BUILD, TAGS, "libraries", offsetof(struct package, libraries), check_plain },
	{ BUILD, TEXT, "memory", offsetof(struct package, memory), check_memory },
	{ BUILD, TEXT, "timeout", offsetof(struct package, timeout), check_timeout },
};
#define N_KEYS (sizeof keys / sizeof keys[0])

struct parser {
	struct inifile file;
	struct package package;
	enum section section;
	const struct key *key; /* the last one in this section */
	unsigned section_line[N_SECTIONS];
	unsigned key_line[N_KEYS];
};

static const char *suggestion(const struct guess *guess)
{
	return guess->best ? string_format("; did you mean '%s'?", guess->best) : "";
}

static int check_word(struct inifile *file, check_fn *check, const char *word, size_t column)
{
	const char *why = check ? check(word) : NULL;

	return why ? inifile_fail(file, column, "'%s' %s", inifile_show(word).text, why) : 0;
}

static int on_section(void *userdata, const char *name, size_t column)
{
	struct parser *parser = userdata;
	struct guess guess = { .word = name };

	for (enum section i = 0; i < N_SECTIONS; i++) {
		guess_try(&guess, sections[i]);
		if (strcmp(name, sections[i]) != 0)
			continue;
		if (parser->section_line[i])
			return inifile_fail(&parser->file, column,
					    "section [%s] is on line %u already", name,
					    parser->section_line[i]);
		parser->section_line[i] = parser->file.line_number;
		parser->section = i;
		parser->key = NULL;
		return 0;
	}
	return inifile_fail(&parser->file, column + 1, "unknown section [%s]%s",
			    inifile_show(name).text, suggestion(&guess));
}

static int set_value(struct parser *parser, const struct key *key, char *value)
{
	struct inifile *file = &parser->file;
	void *member = (char *)&parser->package + key->offset;
	char *at = value, *word;
	size_t column;

	if (key->kind == TEXT) {
		*(const char **)member = string_copy(value);
		return check_word(file, key->check, value, file->value_column);
	}
	while ((word = inifile_word(file, value, &at, key->kind == TAGS, &column)) &&
	       check_word(file, key->check, word, column) == 0)
		strings_add(member, string_copy(word));
	return file->failed;
}

static int set_key(struct parser *parser, const char *name, size_t column, char *value)
{
	struct inifile *file = &parser->file;
	struct guess guess = { .word = name };

	for (size_t i = 0; i < N_KEYS; i++) {
		guess_try(&guess, keys[i].name);
		if (strcmp(name, keys[i].name) != 0)
			continue;
		if (keys[i].section != parser->section)
			return inifile_fail(file, column, "'%s' belongs to section [%s]",
					    name, sections[keys[i].section]);
		if (parser->key_line[i])
			return inifile_fail(file, column, "'%s' is on line %u already", name,
					    parser->key_line[i]);
		parser->key_line[i] = file->line_number;
		parser->key = &keys[i];
		return set_value(parser, &keys[i], value);
	}
	return inifile_fail(file, column, "unknown key '%s' in [%s]%s",
			    inifile_show(name).text, sections[parser->section],
			    suggestion(&guess));
}

const struct dependency *package_dependency(const struct package *package, const char *name)
{
	for (size_t i = 0; i < package->n_dependencies; i++)
		if (strcmp(package->dependencies[i].name, name) == 0)
			return &package->dependencies[i];
	return NULL;
}

static int add_dependency(struct parser *parser, const char *name, size_t column, char *value)
{
	struct inifile *file = &parser->file;
	struct package *package = &parser->package;
	const struct dependency *earlier = package_dependency(package, name);
	char *at = value, *words[4] = { 0 };
	size_t columns[4], n = 0;

	if (earlier)
		return inifile_fail(file, column, "'%s' is on line %u already", name,
				    earlier->line);
	while (n < 4 && (words[n] = inifile_word(file, value, &at, false, &columns[n])))
		n++;
	if (n != 1 && (n != 3 || strcmp(words[1], "from") != 0))
		return inifile_fail(file, file->value_column,
				    "expected 'VERSION' or 'VERSION from INDEX'");
	(void)check_word(file, check_name, name, column);
	(void)check_word(file, check_version, words[0], columns[0]);
	if (n == 3)
		(void)check_word(file, check_name, words[2], columns[2]);
	array_add(package->dependencies, package->n_dependencies,
		  (struct dependency){ string_copy(name), words[0], words[2],
				       file->line_number });
	return file->failed;
}

static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct parser *parser = userdata;

	if (key && parser->section == DEPENDENCIES)
		return add_dependency(parser, key, column, string_copy(value));
	if (key)
		return set_key(parser, key, column, value);
	if (!parser->key || parser->key->kind == TEXT)
		return inifile_fail(
			&parser->file, column,
			"this line is indented, but the key above takes one value");
	return set_value(parser, parser->key, value);
}

/* Sentences, commands and paths. */
static bool is_text(void *userdata, const char *name)
{
	const struct parser *parser = userdata;

	for (const struct key *key = keys; key < keys + N_KEYS; key++)
		if (key->section == parser->section && strcmp(key->name, name) == 0)
			return !key->check || key->check == check_command ||
			       key->check == check_path;
	return false;
}

static int finish(struct parser *parser)
{
	struct package *package = &parser->package;
	const struct dependency *self =
		package->name ? package_dependency(package, package->name) : NULL;
	struct strings cells = { 0 };

	if (self)
		return inifile_fail_at(&parser->file, self->line, 1, "'%s' depends on itself",
				       self->name);
	for (size_t i = 0; i < package->cells.n; i++) {
		const char *name = package_cell_name(package->cells.items[i]);

		if (strings_has(&cells, name))
			return inifile_fail_at(&parser->file, parser->section_line[PROVIDES],
					       1, "two cells have the name '%s'", name);
		strings_add(&cells, name);
	}
	package->library = package->archive ? library_name(package->archive) : NULL;
	package->warning = parser->file.warning;
	package->dependencies_line = parser->section_line[DEPENDENCIES];
	return 0;
}

int package_parse(const char *bytes, size_t len, const char *path, struct package *ret,
		  struct cell_error *err)
{
	struct parser parser = {
		.file = { .path = path,
			  .err = err,
			  .userdata = &parser,
			  .on_section = on_section,
			  .on_value = on_value,
			  .is_text = is_text,
			  .is_portable = true },
	};
	int r;

	if (len > PACKAGE_FILE_MAX)
		return inifile_fail_at(&parser.file, 1, 1, "the file has %zu bytes, limit %d",
				       len, PACKAGE_FILE_MAX);
	parser.package.text = string_decode(bytes, len, &len);
	r = inifile_parse(&parser.file, parser.package.text, len);
	if (r == 0)
		r = finish(&parser);
	if (r == 0)
		*ret = parser.package;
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
