#include "renumber.h"

#include "../../compiler/cellc/lock/lock.h"
#include "../../compiler/cellc/util/fs.h"
#include "../../compiler/cellc/util/writer.h"
#include "steps.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/numbers.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdlib.h>

#define LOCK_MAX_BYTES (16 * 1024 * 1024)
#define NUMBER_MAX     536870911u /* of fields in protobuf */

/* ---- the option ---- */

static bool is_identifier(const char *text)
{
	for (const char *at = text; *at; at++)
		if (!isalnum((unsigned char)*at) && *at != '_' && *at != '$' && !(*at & 0x80))
			return false;
	return *text;
}

/* TEXT is "NAME=NUMBER". */
static bool entry_parse(struct renumbering *all, char *text, struct cell_arena *arena)
{
	const char *name = strsep(&text, "=");
	unsigned long number;
	char *end;

	if (!text || !is_identifier(name) || !isdigit((unsigned char)*text))
		return false;
	number = strtoul(text, &end, 10);
	if (*end || !number || number > NUMBER_MAX)
		return false;
	for (size_t i = 0; i < all->n_entries; i++) {
		if (all->entries[i].number == number)
			return false;
		if (strcmp(all->entries[i].name, name) == 0)
			all->entries[i].is_last = false;
	}
	*must_add(arena, all->entries, all->n_entries) = (struct renumbered){
		.name = name, .number = (uint32_t)number, .is_last = true
	};
	return true;
}

/* OPTION is "CELL/[FILE/]STRUCT[@STORE/TABLE]:NAME=NUMBER,...". */
static bool option_parse(struct renumbering *all, const char *option,
			 struct cell_arena *arena)
{
	char *list = must_printf(arena, "%s", option);
	char *table = strsep(&list, ":");
	char *path = strsep(&table, "@");
	char *slash;

	all->cell = strsep(&path, "/");
	if (!list || !path)
		return false;
	slash = strrchr(path, '/');
	all->tag = slash ? slash + 1 : path;
	if (slash) {
		*slash = '\0';
		all->file = path;
	}
	all->store = table ? strsep(&table, "/") : all->cell;
	all->table = table ? table : all->tag;
	while (list)
		if (!entry_parse(all, strsep(&list, ","), arena))
			return false;
	return *all->cell && is_identifier(all->tag);
}

/* ---- the lines of one struct ---- */

struct lines {
	const struct renumbering *wanted;
	struct cell_arena *arena;
	const char *prefix; /* "field " */
	struct macro_kept *at;
	size_t n;
};

static void line_add(struct lines *lines, const char *key, const char *value)
{
	*must_add(lines->arena, lines->at, lines->n) =
		(struct macro_kept){ .key = key, .value = value };
}

static void reserve(struct lines *lines, uint32_t number, const char *name)
{
	line_add(lines, must_printf(lines->arena, "reserved %u", number), name);
}

static const struct renumbered *entry_of_number(const struct renumbering *all,
						const char *text)
{
	for (size_t i = 0; i < all->n_entries; i++)
		if (all->entries[i].number == strtoul(text, NULL, 10))
			return &all->entries[i];
	return NULL;
}

static const struct renumbered *entry_of_name(const struct renumbering *all, const char *name)
{
	for (size_t i = 0; i < all->n_entries; i++)
		if (all->entries[i].is_last && strcmp(all->entries[i].name, name) == 0)
			return &all->entries[i];
	return NULL;
}

/*
 * Remember that LOSER has had the number of WINNER. Then no merge brings that back, and no
 * build follows a table that still has it.
 */
static void contest(struct lines *lines, const struct renumbered *winner, const char *loser)
{
	const char *key = must_printf(lines->arena, MACRO_CONTESTED "%u", winner->number);

	for (struct macro_kept *it = lines->at; it < lines->at + lines->n; it++)
		if (strcmp(it->key, key) == 0) {
			it->value = must_printf(lines->arena, "%s,%s", it->value, loser);
			return;
		}
	line_add(lines, key, must_printf(lines->arena, "%s,%s", winner->name, loser));
}

/* NAME has had NUMBER. Without a line, it gets a new number in the build. */
static void member_renumber(struct lines *lines, const char *name, const char *number)
{
	const struct renumbered *own = entry_of_name(lines->wanted, name);
	const struct renumbered *other = entry_of_number(lines->wanted, number);
	const char *key = must_printf(lines->arena, "%s%s", lines->prefix, name);

	if (own)
		line_add(lines, key, must_printf(lines->arena, "%u", own->number));
	else if (!other)
		line_add(lines, key, number);
	/* Another mesh may run with its old number. */
	if (own && !other)
		reserve(lines, (uint32_t)strtoul(number, NULL, 10), name);
	if (other && strcmp(other->name, name) != 0)
		contest(lines, other, name);
}

static bool has_member(const struct lines *lines, const char *name)
{
	for (size_t i = 0; i < lines->n; i++)
		if (strcmp(text_after(lines->at[i].key, lines->prefix) ?: "", name) == 0)
			return true;
	return false;
}

/* Fill LINES from the N OLD ones. */
static void lines_renumber(struct lines *lines, const struct macro_kept *old, size_t n)
{
	const struct renumbering *wanted = lines->wanted;

	for (size_t i = 0; i < n; i++) {
		const char *reserved = text_after(old[i].key, "reserved ");

		if (!starts_with(old[i].key, lines->prefix) &&
		    !(reserved && entry_of_number(wanted, reserved)))
			line_add(lines, old[i].key, old[i].value);
	}
	for (size_t i = 0; i < n; i++)
		if (starts_with(old[i].key, lines->prefix))
			member_renumber(lines, text_after(old[i].key, lines->prefix),
					old[i].value);
	for (size_t i = 0; i < wanted->n_entries; i++) {
		const struct renumbered *entry = &wanted->entries[i];

		if (!entry->is_last || !has_member(lines, entry->name))
			reserve(lines, entry->number, entry->name);
	}
}

/* ---- the locks of a project ---- */

/* Where a lock has the struct. */
struct found {
	struct lock lock;
	const char *path, *file, *declaration;
};

static bool is_wanted(const struct lock *lock, const struct lock_kept *kept,
		      const struct renumbering *wanted)
{
	const char *tag = text_after(kept->declaration, "struct:");
	const char *rest = text_after(kept->key, wanted->word);

	if (!tag || strcmp(tag, wanted->tag) != 0 || !rest || *rest != ' ')
		return false;
	if (wanted->file && strcmp(kept->file, wanted->file) != 0)
		return false;
	/* The numbers of a struct stay after it has gone. */
	return lock_find_use(lock, kept->file, kept->declaration);
}

static int lock_read(struct command *command, const char *path, struct cell_arena *arena,
		     struct lock *ret_lock)
{
	const char *name = base_name(path);
	const char *ns = must_printf(arena, "%.*s", (int)len_before(name, LOCK_SUFFIX), name);
	char *text;
	size_t len;
	int r = fs_read_text(path, LOCK_MAX_BYTES, arena, &text, &len, &command->error);

	if (r < 0)
		return r;
	return lock_parse(ret_lock, ns, text, len, path, arena, &command->error);
}

static int lock_search(struct command *command, const struct renumbering *wanted,
		       const char *path, struct cell_arena *arena, struct found *found)
{
	struct lock lock;
	int r = lock_read(command, path, arena, &lock);

	for (size_t i = 0; r == 0 && i < lock.n_kept; i++) {
		const struct lock_kept *kept = &lock.kept[i];

		if (!is_wanted(&lock, kept, wanted))
			continue;
		if (found->file && strcmp(found->file, kept->file) != 0)
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"%s and %s both have a struct %s; name the file, as in "
				"%s/%s/%s",
				found->file, kept->file, wanted->tag, wanted->cell,
				kept->file, wanted->tag);
		*found = (struct found){ .lock = lock,
					 .path = path,
					 .file = kept->file,
					 .declaration = kept->declaration };
	}
	return r;
}

static int lock_renumber(struct command *command, const struct renumbering *wanted,
			 struct found *found, struct cell_arena *arena)
{
	struct lines lines = { .wanted = wanted,
			       .arena = arena,
			       .prefix = must_printf(arena, "%s ", wanted->word) };
	struct macro_kept *old = NULL;
	const char *text;
	size_t n = 0;

	for (size_t i = 0; i < found->lock.n_kept; i++) {
		const struct lock_kept *kept = &found->lock.kept[i];

		if (strcmp(kept->file, found->file) == 0 &&
		    strcmp(kept->declaration, found->declaration) == 0)
			*must_add(arena, old, n) =
				(struct macro_kept){ .key = kept->key, .value = kept->value };
	}
	lines_renumber(&lines, old, n);
	lock_set_kept(&found->lock, found->file, found->declaration, lines.at, lines.n,
		      arena);
	text = lock_text(&found->lock, arena);
	command_note(command, "struct %s has new numbers in %s; commit that file",
		     wanted->tag, found->path);
	return fs_write(found->path, text, strlen(text), &command->error);
}

/* FOLDER is a project's .cell. */
static int folder_renumber(struct command *command, const struct renumbering *wanted,
			   const char *folder, struct cell_arena *arena)
{
	cell_cleanup(fd_close) int held = fs_lock(folder, &command->error);
	struct found found = { 0 };
	const char **names;
	size_t n = 0;
	int r = held < 0 ? held
			 : fs_list(folder, LOCK_SUFFIX, arena, &names, &n, &command->error);

	for (size_t i = 0; r == 0 && i < n; i++)
		r = lock_search(command, wanted,
				must_printf(arena, "%s/%s", folder, names[i]), arena, &found);
	if (r < 0)
		return r;
	if (!found.file)
		return command_fail(
			command, CELL_NOT_FOUND,
			"no lock in %s has %ss of a struct %s; check out the version "
			"that was refused, and build it first",
			folder, wanted->word, wanted->tag);
	if (strcmp(wanted->word, "column") == 0)
		r = renumber_table(command, wanted, found.lock.ns, arena);
	return r < 0 ? r : lock_renumber(command, wanted, &found, arena);
}

/* *RET_FOLDER is the .cell of the project that builds CELL. */
static int folder_find(struct command *command, const struct app *app, const char *cell,
		       struct cell_arena *arena, const char **ret_folder)
{
	const char *root = NULL;

	for (size_t i = 0; i < app->n_cells; i++)
		if (strcmp(app->cells[i].name, cell) == 0)
			root = app->cells[i].project ?: app->cells[i].home;
	if (!app->n_cells && (path_exists(must_printf(arena, "%s.cell", cell)) ||
			      path_exists(must_printf(arena, "%s/%s.cell", cell, cell))))
		root = ".";
	if (!root || !path_exists(must_printf(arena, "%s/.cell", root)))
		return command_fail(command, CELL_NOT_FOUND,
				    "no project here builds %s; run this in the folder of "
				    "its application, or of its manifest",
				    cell);
	*ret_folder = must_printf(arena, "%s/.cell", root);
	return 0;
}

/* ---- enumerators ---- */

/* Whether KEY is "wire NUMBER FIELD NAME". */
static bool is_enumerator(const char *key, const char *name)
{
	int end = 0;

	(void)sscanf(key, "wire %*s %*s %n", &end);
	return end && strcmp(key + end, name) == 0;
}

/* Delete the lines of the enumerator NAME in FOLDER. The build then takes its present value.
 */
static int enumerator_forget(struct command *command, const char *folder, const char *name,
			     struct cell_arena *arena)
{
	cell_cleanup(fd_close) int held = fs_lock(folder, &command->error);
	const char *path = must_printf(arena, "%s/cell" LOCK_SUFFIX, folder), *text;
	struct lock lock;
	size_t n = 0;
	int r;

	if (held < 0)
		return held;
	r = lock_read(command, path, arena, &lock);
	if (r < 0)
		return r;
	for (size_t i = 0; i < lock.n_kept; i++)
		if (!is_enumerator(lock.kept[i].key, name))
			lock.kept[n++] = lock.kept[i];
	if (n == lock.n_kept)
		return command_fail(command, CELL_NOT_FOUND, "%s has no enumerator %s", path,
				    name);
	lock.n_kept = n;
	text = lock_text(&lock, arena);
	command_note(command, "%s gets its new value in %s; commit that file", name, path);
	return fs_write(path, text, strlen(text), &command->error);
}

/* OPTION is "CELL/NAME". */
static int enumerator_renumber(struct command *command, const struct app *app,
			       const char *option, struct cell_arena *arena)
{
	char *name = must_printf(arena, "%s", option);
	const char *cell = strsep(&name, "/"), *folder = NULL;
	int r;

	if (!name || !is_identifier(name))
		return command_usage(command, "--enumerator takes CELL/NAME; not '%s'",
				     option);
	r = folder_find(command, app, cell, arena, &folder);
	if (r < 0)
		return r;
	return enumerator_forget(command, folder, name, arena);
}

/* ---- all options ---- */

struct renumberings {
	struct renumbering *at;
	const char **folders;
	size_t n;
};

static int options_parse(struct command *command, const struct app *app, const char *word,
			 const struct opts_list *options, struct renumberings *all,
			 struct cell_arena *arena)
{
	for (size_t i = 0; i < options->n; i++, all->n++) {
		struct renumbering *wanted = &all->at[all->n];
		int r;

		wanted->word = word;
		if (!option_parse(wanted, options->items[i], arena))
			return command_usage(
				command,
				"--%s takes CELL/STRUCT:MEMBER=NUMBER,..., with each "
				"number once; not '%s'",
				word, options->items[i]);
		r = folder_find(command, app, wanted->cell, arena, &all->folders[all->n]);
		if (r < 0)
			return r;
	}
	return 0;
}

int renumber(struct command *command, const struct app *app, const struct renumber_options *o,
	     int *ret_status)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const size_t n = o->fields.n + o->columns.n;
	struct renumberings all = { .at = must_new(&arena, struct renumbering, n),
				    .folders = must_new(&arena, const char *, n) };
	int r = options_parse(command, app, "column", &o->columns, &all, &arena);

	if (r == 0)
		r = options_parse(command, app, "field", &o->fields, &all, &arena);
	if (r == 0 && o->columns.n)
		r = steps_node(ret_status, &command->error);
	for (size_t i = 0; r == 0 && *ret_status == 0 && i < all.n; i++)
		r = folder_renumber(command, &all.at[i], all.folders[i], &arena);
	for (size_t i = 0; r == 0 && *ret_status == 0 && i < o->enumerators.n; i++)
		r = enumerator_renumber(command, app, o->enumerators.items[i], &arena);
	return r;
}
