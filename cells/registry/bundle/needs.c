#include "needs.h"

#include "../base/disk.h"
#include "../base/map.h"
#include "../base/text.h"
#include "elf.h"
#include "pieces.h"

#include <cell/cell.h>
#include <cell/internal/program.h>
#include <cell/internal/subprocess.h>
#include <dlfcn.h>
#include <gnu/libc-version.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* As in the sandbox. */
#define COMMAND_FOLDERS "/usr/local/bin:/usr/bin:/bin"
#define LIBRARY_FOLDERS "/usr/lib64:/usr/lib"
#define CACHE_MAX_BYTES ((size_t)8 << 20)

#define STATIC_ADVICE "add STATIC_LINK = yes to its Makefile (see cell-make(7))"

#define lack(err, ...) cell_fail(err, CELL_FAILED_PRECONDITION, __VA_ARGS__)

struct machine {
	const char *architecture;
	const char *folder; /* of libc, such as /lib/x86_64-linux-gnu */
	char *cache;        /* ld.so.cache */
	size_t cache_len;
};

static struct machine machine_read(void)
{
	struct machine machine = { .folder = "", .cache = string_copy("") };
	struct elf own = { .architecture = "unknown" };
	Dl_info libc;

	(void)elf_read("/proc/self/exe", &own);
	machine.architecture = own.architecture;
	if (dladdr(gnu_get_libc_version(), &libc))
		machine.folder = path_parent(libc.dli_fname);
	(void)path_read("/etc/ld.so.cache", CACHE_MAX_BYTES, memory_arena(), &machine.cache,
			&machine.cache_len, NULL);
	return machine;
}

/* Add the path of NAME in each of FOLDERS, which have ':' between them. */
static void add_places(struct strings *paths, const char *folders, const char *name)
{
	char *rest = string_copy(folders);

	for (const char *folder; (folder = strsep(&rest, ":"));)
		if (folder[0])
			strings_add(paths, string_concat(folder, "/", name));
}

/* ---- libraries ---- */

/* Each version of the cache has whole paths, with a NUL on both sides. */
static void add_cached(struct strings *paths, const struct machine *machine, const char *name)
{
	const char *end = machine->cache + machine->cache_len,
		   *tail = string_concat("/", name);

	for (const char *at = machine->cache;
	     (at = memmem(at, (size_t)(end - at), tail, strlen(tail) + 1)); at++) {
		const char *path = at;

		while (path > machine->cache && path[-1])
			path--;
		strings_add(paths, path);
	}
}

static bool library_find(const struct machine *machine,
			 const struct registry_library *library, struct elf *ret_elf)
{
	const char *name = library->name;
	struct strings paths = { 0 };

	if (name[0] == '/')
		return elf_read(name, ret_elf);
	/* Cell's own libraries: as a sandbox shows them, and as a command finds them. */
	add_places(&paths, getenv("LD_LIBRARY_PATH") ?: "", name);
	add_places(&paths, string_concat(program_folder(), "/../lib/cell/lib"), name);
	for (size_t i = 0; i < library->n_folders; i++)
		add_places(&paths, library->folders[i], name);
	add_cached(&paths, machine, name);
	/* A new package replaces the cache, and a running sandbox does not get the new one.
	 */
	add_places(&paths, machine->folder, name);
	add_places(&paths, LIBRARY_FOLDERS, name);
	for (size_t i = 0; i < paths.n; i++)
		if (elf_read(paths.items[i], ret_elf) &&
		    strcmp(ret_elf->architecture, machine->architecture) == 0)
			return true;
	return false;
}

static int library_check(const struct machine *machine,
			 const struct registry_library *library, const char *cell,
			 bool is_script, struct cell_error *err)
{
	const char *remedy = is_script ? "upgrade it" : STATIC_ADVICE;
	struct elf elf;

	if (!library_find(machine, library, &elf))
		return lack(err,
			    "%s needs the library %.80s, which this node lacks; install its "
			    "package, %sor bundle it (see cell-deployment(7))",
			    cell, library->name,
			    is_script ? "" : "build with STATIC_LINK = yes, ");
	/* The loader accepts a library that has no versions at all. */
	for (size_t i = 0; elf.versions.n && i < library->n_versions; i++)
		if (!strings_has(&elf.versions, library->versions[i]))
			return lack(err,
				    "%s needs %.60s with %.40s, and this node's is older; "
				    "%s, or build on a system like this node's",
				    cell, library->name, library->versions[i], remedy);
	return 0;
}

struct recorder {
	struct machine machine;
	struct map own; /* the last name of each entry */
	struct registry_library *libraries;
	size_t n;
};

static void add_once(const char *const **items, size_t *n, const char *text)
{
	struct strings list = { (const char **)*items, *n };

	if (!strings_has(&list, text))
		strings_add(&list, text);
	*items = list.items;
	*n = list.n;
}

static void add_needs(struct recorder *recorder, const struct elf *elf)
{
	for (const struct elf_need *need = elf->needs; need < elf->needs + elf->n_needs;
	     need++) {
		char *folders = string_copy(elf->runpath);
		struct registry_library *library;
		size_t i = 0;

		if (map_get(&recorder->own, need->library) ||
		    (strchr(need->library, '/') && !path_is_system(need->library)))
			continue;
		while (i < recorder->n &&
		       strcmp(recorder->libraries[i].name, need->library) != 0)
			i++;
		if (i == recorder->n)
			array_add(recorder->libraries, recorder->n,
				  (struct registry_library){ .name = need->library });
		library = &recorder->libraries[i];
		if (need->version)
			add_once(&library->versions, &library->n_versions, need->version);
		for (const char *folder; (folder = strsep(&folders, ":"));)
			if (path_is_system(folder))
				add_once(&library->folders, &library->n_folders, folder);
	}
}

/* Packages of npm and PyPI bring files for other systems, which nobody loads here either. */
static bool is_loadable(const struct recorder *recorder, const struct elf *elf)
{
	struct recorder alone = { .own = recorder->own };

	if (strcmp(elf->architecture, recorder->machine.architecture) != 0)
		return false;
	add_needs(&alone, elf);
	for (size_t i = 0; i < alone.n; i++)
		if (library_check(&recorder->machine, &alone.libraries[i], "", false, NULL) <
		    0)
			return false;
	return true;
}

/* ---- interpreters ---- */

const char *needs_command_find(const char *name)
{
	struct strings paths = { 0 };
	char real[PATH_MAX];

	add_places(&paths, name[0] == '/' ? "/" : COMMAND_FOLDERS, name);
	for (size_t i = 0; i < paths.n; i++)
		if (access(paths.items[i], X_OK) == 0 && realpath(paths.items[i], real))
			return string_copy(real);
	return NULL;
}

/* "MAJOR.MINOR" of the interpreter at the real PATH; "" if it is none that we know. */
static const char *version_of(const char *path)
{
	const char *name = basename(path), *at = text_after(name, "python");
	char text[4096] = "", *end;
	unsigned long major;
	int status;

	if (strcmp(name, "java") == 0) {
		char *release = text;
		size_t len;

		(void)path_read(string_concat(path_parent(path), "/../release"), 65536,
				memory_arena(), &release, &len, NULL);
		at = text_after(strstr(release, "JAVA_VERSION=\"") ?: "", "JAVA_VERSION=\"");
	} else if (strcmp(name, "node") == 0 || strcmp(name, "nodejs") == 0) {
		const char *const argv[] = { path, "--version", NULL };

		(void)subprocess_output(&(struct subprocess)SUBPROCESS(path, argv), text,
					sizeof text, &status);
		at = text_after(text, "v");
	}
	major = at ? strtoul(at, &end, 10) : 0;
	return major ? string_format("%lu.%lu", major,
				     *end == '.' ? strtoul(end + 1, NULL, 10) : 0)
		     : "";
}

/* What the first line of the script PATH names, or "". */
static const char *script_interpreter(const char *path)
{
	struct strings words = { 0 };
	char line[256] = "";

	(void)piece_read(path, &(struct registry_piece){ .size_bytes = sizeof line - 1 },
			 line);
	line[strcspn(line, "\t\r\n")] = '\0';
	text_add_words(&words, text_after(line, "#!") ?: "");
	for (size_t i = 0; i < words.n; i++)
		if (strcmp(words.items[i], "/usr/bin/env") != 0 && words.items[i][0] != '-')
			return words.items[i][0] != '/' || path_is_system(words.items[i])
				       ? words.items[i]
				       : "";
	return "";
}

/* ---- both ---- */

int needs_record(struct registry_inventory *content, const char *folder, const char *program,
		 bool is_python, struct cell_error *err)
{
	struct recorder recorder = { .machine = machine_read() };
	const struct registry_entry *own = inventory_find(content, program);
	const char *path;

	for (size_t i = 0; i < content->n_entries; i++)
		map_put(&recorder.own, basename(content->entries[i].path), content);
	for (size_t i = 0; i < content->n_entries; i++) {
		const struct registry_entry *entry = &content->entries[i];
		struct elf elf;

		if (!S_ISREG(entry->mode) ||
		    !elf_read(string_concat(folder, "/", entry->path), &elf) ||
		    (entry != own && !is_loadable(&recorder, &elf)))
			continue;
		if (entry == own || !content->architecture)
			content->architecture = elf.architecture;
		add_needs(&recorder, &elf);
	}
	content->libraries = recorder.libraries;
	content->n_libraries = recorder.n;
	content->interpreter =
		own ? script_interpreter(string_concat(folder, "/", program)) : program;
	/* A published package cannot link to Python, so a script stands in for it. */
	if (is_python && own && strcmp(content->interpreter, "/bin/sh") == 0)
		content->interpreter = "/usr/bin/python3";
	if (!content->interpreter[0])
		return 0;
	path = needs_command_find(content->interpreter);
	if (!path)
		return lack(
			err,
			"the program '%.100s' is neither in the cell's folder nor installed",
			content->interpreter);
	content->interpreter_version = version_of(path);
	return 0;
}

static int interpreter_check(const struct registry_inventory *content, struct cell_error *err)
{
	const char *name = content->interpreter, *wanted = content->interpreter_version;
	const char *path = needs_command_find(name), *version;

	if (!path)
		return lack(err, "%s needs %.80s%s%.20s, which this node lacks; install it",
			    content->cell, name, wanted[0] ? " " : "", wanted);
	version = wanted[0] ? version_of(path) : "";
	if (version[0] && strcmp(version, wanted) != 0)
		return lack(
			err,
			"%s needs %.60s %.20s, and this node has %s; install that version, "
			"or build with this one",
			content->cell, name, wanted, version);
	return 0;
}

int needs_check(const struct registry_inventory *content, struct cell_error *err)
{
	const struct machine machine = machine_read();
	const bool is_script = content->interpreter[0] != '\0';
	int r = 0;

	if (content->architecture[0] &&
	    strcmp(content->architecture, machine.architecture) != 0)
		return lack(err,
			    "%s is built for %.50s, and this node is %s; build it for that",
			    content->cell, content->architecture, machine.architecture);
	for (size_t i = 0; r == 0 && i < content->n_libraries; i++)
		r = library_check(&machine, &content->libraries[i], content->cell, is_script,
				  err);
	return r == 0 && content->interpreter[0] ? interpreter_check(content, err) : r;
}
