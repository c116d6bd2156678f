#include "link.h"

#include "../cache/object_cache.h"
#include "../expand/references.h"
#include "../expand/request.h"
#include "../util/process.h"
#include "../util/writer.h"
#include "link_cxx.h"
#include "link_deferred.h"
#include "link_omitted.h"
#include "link_runtime.h"

#include <cell/internal/array.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- reading ---- */

/* Two services, or two stores, may each have their own thing of one name. */
static bool is_same_scope(const struct elf_note *a, const struct elf_note *b)
{
	return a->kind < ELF_NOTE_HANDLER || !*a->text || !*b->text ||
	       strcmp(a->text, b->text) == 0;
}

/* A unit is known by its text, too: what many declarations need is one. */
static struct link_note *note_find(const struct link *link, const struct elf_note *note)
{
	for (size_t i = 0; i < link->n_notes; i++) {
		const struct elf_note *other = &link->notes[i].note;

		if (other->kind == note->kind && is_same_scope(other, note) &&
		    (strcmp(other->name, note->name) == 0 ||
		     (note->kind == ELF_NOTE_UNIT &&
		      memcmp(other->digest, note->digest, ELF_NOTE_DIGEST_SIZE) == 0)))
			return &link->notes[i];
	}
	return NULL;
}

static const char *where(const struct link *link)
{
	return *link->member
		       ? cell_arena_printf(link->arena, "%s(%s)", link->file, link->member)
		       : link->file;
}

static int disagreement(const struct link *link, const struct link_note *first,
			const struct elf_note *second)
{
	return cell_fail(link->err, CELL_FAILED_PRECONDITION,
			 "%s%s is not the same in %s (from %s) and in %s (from %s)%s",
			 second->kind == ELF_NOTE_UNIT ? "unit " : "", second->name,
			 first->where, first->note.source, where(link), second->source,
			 second->kind == ELF_NOTE_LAYOUT ? second->words : "");
}

/* Where a program may work in spite of a difference, it gets only a warning. */
static const struct rule {
	bool refuses;
	const char *advice;
} rules[ELF_NOTE_LAST + 1] = {
	[ELF_NOTE_ROW] = { true, "a program has one table for each tag: declare the struct "
				 "once, in a header, or rename one" },
	[ELF_NOTE_SCHEMA] = { false, "each declaration migrates the table: declare it once, "
				     "in a header" },
	[ELF_NOTE_ARGUMENT] = { true, "it applies to the whole service: write it once" },
	[ELF_NOTE_ATTRIBUTE] = { false, "the whole service gets the arguments of both: write "
					"it once" },
	[ELF_NOTE_MESSAGE] = { false, "a service does not start with two different messages "
				      "of one name: rename one, or declare it in a header" },
};

static int difference_report(struct link *link, struct link_note *first,
			     const struct elf_note *second)
{
	const struct rule *rule = &rules[second->kind];
	bool refuses = rule->refuses && !first->is_member && !*link->member;

	if (!refuses && (link->is_quiet || first->is_reported))
		return 0;
	first->is_reported = true;
	(void)fprintf(stderr, "%s: %s: %s is declared differently at %s\n", second->words,
		      refuses ? "error" : "warning", second->name, first->note.words);
	/* One line of a header, compiled at two times or with other options. */
	if (strcmp(first->note.words, second->words) == 0)
		(void)fprintf(stderr,
			      "cellc: note: compile %s and %s again, with the same options\n",
			      first->note.source, second->source);
	else
		(void)fprintf(stderr, "cellc: note: %s\n", rule->advice);
	if (!refuses)
		return 0;
	return cell_fail(link->err, CELL_ALREADY_EXISTS, "cannot link %s with %s",
			 first->where, where(link));
}

static int note_compare(struct link *link, struct link_note *first,
			const struct elf_note *second)
{
	if (second->kind == ELF_NOTE_HANDLER &&
	    strcmp(first->note.source, second->source) != 0) {
		link->repeated = *second;
		link->repeated_first = first->note.words;
	}
	if (memcmp(first->note.digest, second->digest, ELF_NOTE_DIGEST_SIZE) == 0)
		return 0;
	if (rules[second->kind].advice)
		return difference_report(link, first, second);
	return disagreement(link, first, second);
}

static int on_note(void *userdata, const struct elf_note *note)
{
	struct link *link = userdata;
	struct link_note *known = note_find(link, note);

	if (known)
		return note_compare(link, known, note);
	known = array_push(link->arena, link->notes, link->n_notes);
	if (!known)
		return cell_fail(link->err, -ENOMEM, "reading notes");
	*known = (struct link_note){ .note = *note,
				     .where = where(link),
				     .is_member = *link->member };
	link->n_units += note->kind == ELF_NOTE_UNIT;
	link->n_libraries += note->kind == ELF_NOTE_LINK;
	return 0;
}

/* A program without the results of its build step would lack its pages, for example. */
static int steps_refuse(const struct link *link, const uint8_t *bytes, size_t len)
{
	static const char mark[] = "cell-build-step:";

	if (!memmem(bytes, len, mark, strlen(mark)))
		return 0;
	return cell_fail(link->err, CELL_UNIMPLEMENTED,
			 "an attribute in %s needs a build step, which only the rules of "
			 "cell-make(7) run",
			 where(link));
}

static int on_object(void *userdata, const char *member, const uint8_t *bytes, size_t len)
{
	struct link *link = userdata;
	int r;

	link->member = member;
	r = link->runs_no_steps ? steps_refuse(link, bytes, len) : 0;
	if (r < 0)
		return r;
	/* Generated code refers to what it needs of a provider's library. */
	if (*member && !starts_with(base_name(link->file), "libcell"))
		link_omitted_read(link, where(link), bytes, len);
	r = elf_note_read_object(bytes, len, on_note, link, link->err);
	return r == -EPROTO ? cell_wrap(link->err, r, "%s", where(link)) : r;
}

const uint8_t *link_file_map(const char *path, size_t *ret_len)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	const uint8_t *bytes = MAP_FAILED;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0)
		bytes = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	(void)close(fd);
	if (bytes == MAP_FAILED)
		return NULL;
	*ret_len = (size_t)st.st_size;
	return bytes;
}

/* NAMES has a line for each member: its path from the folder of ARCHIVE, and a slash. */
static int thin_members_each(const char *archive, char *names, elf_object_fn *fn,
			     void *userdata, struct cell_arena *arena)
{
	const int folder_len = (int)(base_name(archive) - archive);

	for (char *name; (name = strsep(&names, "\n"));) {
		const uint8_t *bytes;
		size_t len = len_before(name, "/");
		int r;

		if (len == 0)
			continue;
		name[len] = '\0';
		if (*name != '/')
			name = must_printf(arena, "%.*s%s", folder_len, archive, name);
		bytes = link_file_map(name, &len);
		r = bytes ? fn(userdata, base_name(name), bytes, len) : 0;
		if (r != 0)
			return r;
	}
	return 0;
}

int link_objects_each(const char *path, elf_object_fn *fn, void *userdata,
		      struct cell_arena *arena)
{
	size_t len;
	const uint8_t *bytes = link_file_map(path, &len);
	char *names;

	if (!bytes)
		return 0;
	if (elf_is_archive(bytes, len))
		return elf_archive_each(bytes, len, fn, userdata);
	names = elf_thin_archive_names(bytes, len, arena);
	if (names)
		return thin_members_each(path, names, fn, userdata, arena);
	return fn(userdata, "", bytes, len);
}

/* A file that people know as NAME. Notes point into it. */
static int file_read(struct link *link, const char *path, const char *name)
{
	link->file = name;
	return link_objects_each(path, on_object, link, link->arena);
}

/* -lNAME in the folders of -L; what is the system's is none of ours. */
static int library_read(struct link *link, const struct command_line *line, const char *name)
{
	const char *path = link_search(line, name, link->arena);

	return path ? file_read(link, path, path) : 0;
}

static bool is_asked_for(const struct command_line *line, const char *word)
{
	for (size_t i = 1; i < line->n_expanded; i++)
		if (strcmp(line->expanded[i], word) == 0)
			return true;
	return false;
}

/* Whether a source of the project that is not linked here declares TABLE. */
static bool is_elsewhere(const struct link *link, const char *source, const char *table)
{
	const char **linked = must_new(link->arena, const char *, link->n_notes);
	struct cell_error err = { .code = 0 };
	struct project project;
	char cwd[PATH_MAX];

	if (project_find(&project, source, NULL, link->arena, &err) < 0 ||
	    access(project.folder, F_OK) < 0 || !getcwd(cwd, sizeof cwd))
		return false;
	for (size_t i = 0; i < link->n_notes; i++)
		linked[i] = request_path(link->notes[i].note.source, cwd, project.root,
					 link->arena);
	return references_source(project.root, LINK_TABLES, table, linked, link->n_notes,
				 link->arena) != NULL;
}

/*
 * The program that a store is named after must be able to start on an empty database. Its
 * tools and tests may link only some of its tables.
 */
static int reference_check(const struct link *link, const struct command_line *line,
			   const struct elf_note *note)
{
	const char *output = line->output ? line->output : "", *slash = strrchr(output, '/');
	const char *table = strchr(note->name, '/');
	bool is_program;

	if (!table++ ||
	    note_find(link, &(struct elf_note){ .kind = ELF_NOTE_TABLE, .name = note->name }))
		return 0;
	is_program = strcmp(note->name, must_printf(link->arena, "%s/%s",
						    slash ? slash + 1 : output, table)) == 0;
	if (!is_program && is_elsewhere(link, note->source, table))
		return 0;
	return cell_fail(link->err, CELL_NOT_FOUND,
			 "%s: %s refers to table '%s', which the program does not declare: "
			 "declare it in a linked file, or remove the " LINK_TABLES "::ref",
			 note->source, note->words, table);
}

static bool has_note(const struct link *link, enum elf_note_kind kind, const char *prefix,
		     const char *name)
{
	const struct elf_note note = { .kind = kind,
				       .name = must_printf(link->arena, "%s%s", prefix, name),
				       .text = "" };

	return note_find(link, &note);
}

/* A forget would miss the data of a mistyped table. */
static int subjects_check(const struct link *link, const struct elf_note *use)
{
	const char *table = basename(use->name);

	/* Without our library, the namespace is off, or a user's cell provides it. */
	if (has_note(link, ELF_NOTE_SUBJECTS, "", use->name) ||
	    !has_note(link, ELF_NOTE_LINK, LINK_RUNTIME_PREFIX, use->text))
		return 0;
	if (!has_note(link, ELF_NOTE_SCHEMA, "table ", table) &&
	    is_elsewhere(link, use->source, table))
		return 0;
	return cell_fail(
		link->err, CELL_NOT_FOUND,
		"%s: the program has no table '%s' whose rows are subjects; for a shared "
		"or renamed table, or another program's, write \"STORE/TABLE\"",
		use->words, use->name);
}

/* Cell's main() serves only the handlers of the program itself. */
static int handlers_refuse(const struct link *link)
{
	for (size_t i = 0; i < link->n_notes; i++)
		if (link->notes[i].note.kind == ELF_NOTE_HANDLER)
			return cell_fail(link->err, CELL_UNIMPLEMENTED,
					 "a shared library cannot have the handler '%s' of %s; "
					 "make it a static library",
					 link->notes[i].note.name, link->notes[i].note.words);
	return 0;
}

int link_read(struct link *ret, const struct command_line *line, const char *const *objects,
	      struct cell_arena *arena, struct cell_error *err)
{
	int r = 0;

	*ret = (struct link){ .arena = arena, .err = err, .runs_no_steps = line->with_cell };
	ret->is_quiet = line->json_diagnostics || is_asked_for(line, "-w");
	if (!ret->is_quiet)
		ret->mark = link_cxx_check(line, arena);
	if (!is_asked_for(line, "-shared"))
		ret->mark = NULL;
	for (size_t i = 0; i < line->n_inputs && r == 0; i++) {
		const struct command_input *input = &line->inputs[i];

		if (objects && objects[i])
			r = file_read(ret, objects[i], input->path);
		else if (input->kind == COMMAND_INPUT_LINKED)
			r = file_read(ret, input->path, input->path);
		else if (input->kind == COMMAND_INPUT_LIBRARY)
			r = library_read(ret, line, input->path);
	}
	if (r == 0 && !line->is_relocatable)
		link_deferred_report(ret, line);
	if (r == 0 && line->with_cell && is_asked_for(line, "-shared"))
		return handlers_refuse(ret);
	if (line->is_relocatable || is_asked_for(line, "-shared"))
		return r;
	for (size_t i = 0; i < ret->n_notes && r == 0; i++)
		if (ret->notes[i].note.kind == ELF_NOTE_REFERENCE)
			r = reference_check(ret, line, &ret->notes[i].note);
		else if (ret->notes[i].note.kind == ELF_NOTE_SUBJECTS_USE)
			r = subjects_check(ret, &ret->notes[i].note);
	return r;
}

bool link_is_plain(const struct link *link)
{
	return link->n_units == 0 && link->n_libraries == 0 && !link->repeated.kind &&
	       !link->n_archived;
}

/* ---- linking ---- */

/* The words of a note, one a line, as a list. */
static const char **words_of(const struct elf_note *note, struct cell_arena *arena)
{
	char *copy = cell_arena_strdup(arena, note->words);
	const char **words = cell_arena_calloc(arena, strlen(note->words) + 2, sizeof *words);
	size_t n = 0;

	if (!copy || !words)
		return NULL;
	for (char *word; (word = strsep(&copy, "\n"));)
		if (*word)
			words[n++] = word;
	return words;
}

/* Compile the unit to FOLDER/N.o. */
static int unit_compile(const struct link *link, const struct link_note *unit,
			const struct compiler *compiler, const char *folder, size_t n,
			const char **ret_object, int *ret_status)
{
	struct cell_arena *arena = link->arena;
	const char *source = cell_arena_printf(arena, "%s/unit%zu.c", folder, n);
	const char *object = cell_arena_printf(arena, "%s/unit%zu.o", folder, n);
	/* The folder's random name must not reach the program. */
	const char *map = cell_arena_printf(arena, "-ffile-prefix-map=%s=.cellc", folder);
	const char *depfile = must_printf(arena, "%s/unit%zu.d", folder, n);
	const char *own[] = { "-w", "-D_GNU_SOURCE", map, "-MD", "-MF", depfile,
			      "-c", "-x", "c", source, "-o", object, NULL };
	const char **words = words_of(&unit->note, arena), **argv = NULL;
	struct object_cache cache;
	struct subprocess process;
	int r;

	if (words && source && object && map)
		argv = compiler_argv(compiler, arena, words, own, NULL);
	if (!argv)
		return cell_fail(link->err, -ENOMEM, "compiling unit %s", unit->note.name);
	*ret_object = object;
	/* The source's name is in the object. */
	object_cache_init(&cache, must_printf(arena, "%zu\n%s", n, unit->note.text), words,
			  compiler, arena);
	if (object_cache_restore(&cache, object))
		return 0;
	r = path_put(source, unit->note.text, strlen(unit->note.text), 0600, 0);
	if (r < 0)
		return cell_fail(link->err, r, "writing '%s': %s", source, strerror(-r));
	process = (struct subprocess)SUBPROCESS(compiler->path, argv);
	r = process_run(&process, ret_status, link->err);
	if (r == 0 && *ret_status == 0)
		object_cache_store(&cache, object, depfile);
	return r;
}

/*
 * LINE's words with OBJECTS in place of inputs; the object of a source needs no -x. The
 * libraries of providers use libcell, so RUNTIMES come before each mention of it.
 */
static const char **words_replaced(const struct command_line *line,
				   const char *const *objects, const char *const *runtimes,
				   size_t n_runtimes, struct cell_arena *arena)
{
	const char **words =
		cell_arena_calloc(arena,
				  5 * line->n_expanded + n_runtimes * line->n_inputs + 1,
				  sizeof *words);
	size_t n = 0, input = 0;

	for (size_t i = 1; words && i < line->n_expanded; i++) {
		const struct command_input *at;

		while (input < line->n_inputs && line->inputs[input].word < i)
			input++;
		at = input < line->n_inputs && line->inputs[input].word == i
			     ? &line->inputs[input]
			     : NULL;
		for (size_t k = 0; at && k < n_runtimes && link_is_libcell(at); k++)
			words[n++] = runtimes[k];
		if (!at || !objects || !objects[input]) {
			words[n++] = line->expanded[i];
			continue;
		}
		if (at->language) {
			words[n++] = "-x";
			words[n++] = "none";
		}
		words[n++] = objects[input];
		if (at->language) {
			words[n++] = "-x";
			words[n++] = at->language;
		}
	}
	return words;
}

/* Units first: what they need may be in the archives behind them. */
static int units_make(const struct link *link, const struct compiler *compiler,
		      const char **units, int *ret_status)
{
	char folder[PATH_MAX];
	const char *temp = getenv("TMPDIR");
	size_t n = 0;
	int r = 0;

	if (link->n_units)
		r = process_folder(temp && *temp ? temp : "/tmp", folder, sizeof folder,
				   link->err);
	for (size_t i = 0; r == 0 && *ret_status == 0 && i < link->n_notes; i++)
		if (link->notes[i].note.kind == ELF_NOTE_UNIT) {
			r = unit_compile(link, &link->notes[i], compiler, folder, n,
					 &units[n], ret_status);
			n++;
		}
	return r;
}

/* The libraries that macros name. Those of providers are first. */
struct libraries {
	const char **words;
	size_t n, n_runtimes; /* in words */
	const struct elf_note *missing;
};

static void libraries_find(struct libraries *all, const struct link *link,
			   const struct command_line *line)
{
	for (size_t i = 0; i < link->n_notes; i++) {
		const struct elf_note *note = &link->notes[i].note;
		const char *word;

		if (note->kind != ELF_NOTE_LINK)
			continue;
		if (strncmp(note->name, LINK_RUNTIME_PREFIX, strlen(LINK_RUNTIME_PREFIX)) !=
		    0) {
			if (!is_asked_for(line, note->name))
				all->words[all->n++] = note->name;
			continue;
		}
		word = link_runtime_find(line, note->name, link->arena);
		if (!word)
			all->missing = note;
		/* A bare path would be taken for a source after the user's -x. */
		memmove(all->words + 2, all->words, all->n * sizeof *all->words);
		all->words[0] = "-Xlinker";
		all->words[1] = word ? word : note->name;
		all->n += 2;
		all->n_runtimes += 2;
	}
}

/* The linker knows only the name of the handler's record. */
static int repeated_explain(const struct link *link)
{
	const struct elf_note *handler = &link->repeated;
	bool is_in_header = strcmp(handler->words, handler->source) != 0;

	if (is_in_header &&
	    strcmp(basename(handler->words), basename(link->repeated_first)) == 0)
		return cell_fail(
			link->err, CELL_ALREADY_EXISTS,
			"'%s' has its body in %s, which several files include; move the "
			"body to one source file, and leave a prototype",
			handler->name, handler->words);
	return cell_fail(
		link->err, CELL_ALREADY_EXISTS,
		"service '%s' has two handlers called '%s', in %s and in %s; rename one",
		handler->text, handler->name, link->repeated_first, handler->words);
}

int link_run(const struct link *link, const struct command_line *line,
	     const struct compiler *compiler, const char *const *objects, int *ret_status)
{
	struct cell_arena *arena = link->arena;
	const char **units = must_new(arena, const char *, link->n_units + 1);
	struct libraries all = { .words = must_new(arena, const char *,
						   2 * link->n_libraries + 1) };
	const char **words, **argv = NULL;
	struct subprocess process;
	int r = 0;

	*ret_status = 0;
	/* In what -r makes they stay notes, for the last link. */
	if (!line->is_relocatable) {
		libraries_find(&all, link, line);
		r = units_make(link, compiler, units, ret_status);
	}
	if (r < 0 || *ret_status != 0)
		return r;
	words = words_replaced(line, objects, all.words, all.n_runtimes, arena);
	if (words)
		argv = compiler_argv(compiler, arena, units, words, all.words,
				     (const char *const[]){ link->mark, NULL }, NULL);
	if (!argv)
		return cell_fail(link->err, -ENOMEM, "linking");
	process = (struct subprocess)SUBPROCESS(compiler->path, argv);
	r = process_run(&process, ret_status, link->err);
	if (r == 0 && *ret_status == 0 && !line->is_relocatable)
		link_omitted_report(link, line->output ?: "a.out");
	if (r == 0 && *ret_status != 0 && link->repeated.kind)
		return repeated_explain(link);
	if (r == 0 && *ret_status != 0 && all.missing)
		return cell_fail(
			link->err, CELL_NOT_FOUND,
			"the attributes in %s need their provider's library lib%s.a: "
			"install it, or add its folder to LIBRARY_PATH",
			all.missing->source, all.missing->name + strlen("-l"));
	return r;
}
