/* Finds the row for each line of a file. setting_value.c reads the values. */
#include <cell/internal/setting.h>

#include <cell/cell.h>
#include <cell/internal/guess.h>
#include <string.h>

static bool is_in(const struct setting *row, const char *section)
{
	return !row->section || strcmp(row->section, section) == 0;
}

static bool is_pattern(const struct setting *row)
{
	return strchr(row->key, '*') != NULL;
}

static bool matches(const struct setting *row, const char *key)
{
	if (is_pattern(row))
		return strncmp(row->key, key, strlen(row->key) - 1) == 0;
	return strcmp(row->key, key) == 0;
}

const struct setting *setting_find(const struct setting *rows, const char *section,
				   const char *key)
{
	for (const struct setting *row = rows; row->key; row++) {
		cell_assert(row - rows < SETTING_ROWS_MAX);
		if (is_in(row, section) && (!key || matches(row, key)))
			return row;
	}
	return NULL;
}

/* ---- sections ---- */

static int section_unknown(struct setting_reader *reader, const char *name, size_t column)
{
	struct guess guess = { .word = name };

	for (const struct setting *row = reader->rows; row->key; row++)
		guess_try(&guess, row->section);
	if (guess.best)
		return inifile_fail(&reader->file, column,
				    "unknown section [%s]; did you mean [%s]?",
				    inifile_show(name).text, guess.best);
	return inifile_fail(&reader->file, column, "unknown section [%s]; see %s",
			    inifile_show(name).text, reader->page);
}

int setting_enter(struct setting_reader *reader, const char *section, size_t column)
{
	const struct setting *first = setting_find(reader->rows, section, NULL);
	unsigned *line;

	if (!first)
		return section_unknown(reader, section, column + 1);
	line = &reader->section_lines[first - reader->rows];
	if (*line && reader->file.is_portable)
		return inifile_fail(&reader->file, column,
				    "section [%s] is on line %u already", section, *line);
	*line = reader->file.line_number;
	reader->section = first->section;
	return 0;
}

unsigned setting_section_line(const struct setting_reader *reader, const char *section)
{
	return reader
		->section_lines[setting_find(reader->rows, section, NULL) - reader->rows];
}

/* ---- keys ---- */

static int key_unknown(struct setting_reader *reader, const char *key, size_t column)
{
	struct guess guess = { .word = key };

	if (strstr(key, SETTING_NO_BREAK_SPACE))
		return inifile_fail(&reader->file, column,
				    "unknown key '%s'; it has a no-break space",
				    inifile_show(key).text);
	for (const struct setting *row = reader->rows; row->key; row++) {
		if (is_pattern(row))
			continue;
		if (is_in(row, reader->section))
			guess_try(&guess, row->key);
		else if (matches(row, key))
			return inifile_fail(&reader->file, column,
					    "'%s' belongs to section [%s]", key,
					    row->section);
	}
	return inifile_fail_key(&reader->file, column, key, guess.best, reader->page);
}

static bool may_repeat(const struct setting_reader *reader, const struct setting *row)
{
	enum setting_repeat repeat = row->repeat ? row->repeat : reader->repeat;

	if (is_pattern(row) || repeat == SETTING_REPEAT_ALWAYS)
		return true;
	return row->list && repeat == SETTING_REPEAT_LISTS;
}

int setting_select(struct setting_reader *reader, const char *key, size_t column)
{
	struct inifile *file = &reader->file;
	unsigned *line;

	if (!key && !reader->row->list)
		return inifile_fail(file, column,
				    "'%s' takes one value; this line is indented",
				    inifile_show(file->key).text);
	if (!key)
		return 0;
	reader->key_column = column;
	reader->column = file->value_column;
	reader->row = setting_find(reader->rows, reader->section, key);
	if (!reader->row)
		return key_unknown(reader, key, column);
	line = &reader->lines[reader->row - reader->rows];
	if (*line && !may_repeat(reader, reader->row))
		return inifile_fail(file, column, "'%s' is on line %u already", key, *line);
	if (!*line)
		*line = file->line_number;
	return 0;
}

/* ---- the file ---- */

static int on_section(void *reader, const char *name, size_t column)
{
	return setting_enter(reader, name, column);
}

static int on_value(void *reader, const char *key, size_t column, char *value)
{
	return setting_select(reader, key, column) ?: setting_store(reader, value);
}

static bool is_text(void *userdata, const char *key)
{
	const struct setting_reader *reader = userdata;
	const struct setting *row = setting_find(reader->rows, reader->section, key);

	return row && row->is_text;
}

int setting_parse(struct setting_reader *reader, const char *bytes, size_t len)
{
	struct inifile *file = &reader->file;

	file->userdata = reader;
	if (!file->on_section && reader->rows->section)
		file->on_section = on_section;
	if (!file->on_value)
		file->on_value = on_value;
	if (!file->is_text)
		file->is_text = is_text;
	reader->section = "";
	memset(reader->lines, 0, sizeof reader->lines);
	memset(reader->section_lines, 0, sizeof reader->section_lines);
	return inifile_parse(file, bytes, len);
}
