#include <cell/internal/command_verbs.h>

#include <cell/internal/facts.h>
#include <cell/internal/program.h>
#include <cell/internal/text.h>
#include <dirent.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX "cell-"
/* Of a line about a verb. */
#define SUMMARY_MAX 160

/* Programs of that name that are no verbs. */
static const char *const others[] = { "host", "sandbox", NULL };

/* Calls ON_FOLDER for each place until it says true. */
static bool places_each(bool (*on_folder)(void *, const char *), void *userdata)
{
	const char *lists[] = { getenv("CELL_EXEC_PATH"), NULL, getenv("PATH") };
	char libexec[PATH_MAX + 32];

	if (*program_folder() && on_folder(userdata, program_folder()))
		return true;
	(void)snprintf(libexec, sizeof libexec, "%s/../libexec/cell", program_folder());
	lists[1] = libexec;
	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		char *list = strdup(lists[i] ? lists[i] : ""), *rest = list, *folder;
		bool found = false;

		while (!found && (folder = strsep(&rest, ":")))
			found = *folder == '/' && on_folder(userdata, folder);
		free(list);
		if (found)
			return true;
	}
	return false;
}

static bool is_program(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0;
}

static bool is_verb(const char *name)
{
	for (const char *const *other = others; *other; other++)
		if (strcmp(*other, name) == 0)
			return false;
	return *name;
}

/* ---- one program -------------------------------------------------------------------- */

struct search {
	const char *name;
	bool skips_ours;
	char *path;
};

/* Whether the program PATH belongs to this or another installation of Cell. */
static bool is_ours(const char *path)
{
	char real[PATH_MAX], core[PATH_MAX + 16];

	if (!realpath(path, real))
		return false;
	(void)snprintf(core, sizeof core, "%s/cellcore", dirname(real));
	return is_program(core);
}

static bool on_search(void *userdata, const char *folder)
{
	struct search *search = userdata;

	if (asprintf(&search->path, "%s/%s", folder, search->name) < 0) {
		search->path = NULL;
		return true;
	}
	if (is_program(search->path) && !(search->skips_ours && is_ours(search->path)))
		return true;
	free(search->path);
	search->path = NULL;
	return false;
}

char *program_path(const char *name)
{
	struct search search = { .name = name };

	(void)places_each(on_search, &search);
	return search.path;
}

/*
 * Whether NAME is a verb of a shipped cell that has reserved neither its name nor its verbs,
 * or a verb that came after users could have taken its name.
 */
static bool gives_way(const char *name)
{
	static const char *const younger[] = { "alert", "app", "debug", "dev" };

	if (strings_have(younger, sizeof younger / sizeof *younger, name))
		return true;
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		for (size_t i = 0; i < it->n_items; i++)
			if (strcmp(it->items[i].section, "verbs") == 0 &&
			    strcmp(it->items[i].key, name) == 0)
				return facts_give_way(it) &&
				       !facts_have(it, "cell", "reserved", "verbs");
	return false;
}

/* The user's program that takes the place of our verb NAME; the caller's, or NULL. */
static char *replacement_path(const char *name)
{
	char program[NAME_MAX + 1];
	struct search search = { .name = program, .skips_ours = true };

	if (!gives_way(name))
		return NULL;
	(void)snprintf(program, sizeof program, PREFIX "%s", name);
	(void)places_each(on_search, &search);
	return search.path;
}

bool verb_is_replaced(const char *name)
{
	char *path = replacement_path(name);
	bool is_replaced = path != NULL;

	free(path);
	return is_replaced;
}

const char *verb_preview_reason(const char *name)
{
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (facts_get(it, "verbs", name))
			return facts_get(it, "cell", "preview-reason");
	return NULL;
}

char *verb_path(const char *name)
{
	char *program = NULL, *path;

	/* A verb is one word, never a way to somewhere else. */
	if (strchr(name, '/') || !is_verb(name) || asprintf(&program, PREFIX "%s", name) < 0)
		return NULL;
	path = replacement_path(name) ?: program_path(program);
	free(program);
	return path;
}

/* ---- manual pages ---------------------------------------------------------------------- */

/* "FOLDER/WAY/NAME.SECTION" if it is there, also compressed; the caller's. */
static char *page_at(const char *way, const char *name, int section)
{
	char place[PATH_MAX], *path;

	(void)snprintf(place, sizeof place, "%s/%s.%d", way, name, section);
	path = program_beside(place);
	if (path)
		return path;
	(void)snprintf(place, sizeof place, "%s/%s.%d.gz", way, name, section);
	return program_beside(place);
}

char *verb_page(const char *name)
{
	char *path = NULL;

	/* Installed beside bin/; built in the tree: BUILD/bin, with man/ above BUILD. */
	for (int section = 1; !path && section <= 8; section++) {
		char way[32];

		(void)snprintf(way, sizeof way, "../share/man/man%d", section);
		path = page_at(way, name, section);
		if (!path)
			path = page_at("../../man", name, section);
	}
	return path;
}

/*
 * The file has a line "VERB SUMMARY" for each verb, which man/rules.mk takes from its page.
 * The pages themselves may be compressed, or not installed.
 */
static char *summary_find(FILE *summaries, const char *verb)
{
	char line[NAME_MAX + SUMMARY_MAX];
	size_t len = strlen(verb);

	if (!summaries || verb_is_replaced(verb) || fseek(summaries, 0, SEEK_SET) < 0)
		return strdup("");
	while (fgets(line, sizeof line, summaries))
		if (strncmp(line, verb, len) == 0 && line[len] == ' ')
			return strndup(line + len + 1, strcspn(line + len + 1, "\n"));
	return strdup("");
}

static void summaries_read(struct verbs *verbs)
{
	char *path = program_beside("../share/cell/summaries");
	FILE *file = path ? fopen(path, "re") : NULL;

	for (size_t i = 0; i < verbs->n; i++)
		verbs->list[i].summary = summary_find(file, verbs->list[i].name);
	if (file)
		(void)fclose(file);
	free(path);
}

/* ---- all verbs ----------------------------------------------------------------------------
 */

const struct verb *verbs_get(const struct verbs *verbs, const char *name)
{
	for (size_t i = 0; i < verbs->n; i++)
		if (strcmp(verbs->list[i].name, name) == 0)
			return &verbs->list[i];
	return NULL;
}

static void verb_add(struct verbs *verbs, const char *program)
{
	const char *name = program + strlen(PREFIX);
	struct verb verb = { 0 }, *list = NULL;

	if (verbs_get(verbs, name) || !verb_exists(name))
		return;
	verb.name = strdup(name);
	if (verb.name)
		list = realloc(verbs->list, (verbs->n + 1) * sizeof *list);
	if (!list) {
		free(verb.name);
		return;
	}
	verbs->list = list;
	list[verbs->n++] = verb;
}

static bool on_list(void *userdata, const char *folder)
{
	struct verbs *verbs = userdata;
	DIR *dir = opendir(folder);
	struct dirent *entry;

	while (dir && (entry = readdir(dir)))
		if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0)
			verb_add(verbs, entry->d_name);
	if (dir)
		(void)closedir(dir);
	return false;
}

static int by_name(const void *a, const void *b)
{
	const struct verb *x = a, *y = b;

	return strcmp(x->name, y->name);
}

void verbs_find(struct verbs *verbs, bool with_summaries)
{
	*verbs = (struct verbs){ 0 };
	(void)places_each(on_list, verbs);
	if (verbs->n)
		qsort(verbs->list, verbs->n, sizeof verbs->list[0], by_name);
	if (with_summaries)
		summaries_read(verbs);
}

void verbs_offer(FILE *file)
{
	struct verbs verbs;

	verbs_find(&verbs, true);
	for (size_t i = 0; i < verbs.n; i++)
		fprintf(file, "%s\t%s\n", verbs.list[i].name, verbs.list[i].summary);
	fputs("help\tshow what a verb does\n", file);
	verbs_free(&verbs);
}

void verbs_free(struct verbs *verbs)
{
	for (size_t i = 0; i < verbs->n; i++) {
		free(verbs->list[i].name);
		free(verbs->list[i].summary);
	}
	free(verbs->list);
	*verbs = (struct verbs){ 0 };
}

bool verb_exists(const char *name)
{
	char *path = verb_path(name);
	bool exists = path != NULL;

	free(path);
	return exists;
}
