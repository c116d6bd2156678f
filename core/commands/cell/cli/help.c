/* What `cell help` shows. */
#include "dispatch.h"

#include <cell/internal/command_verbs.h>
#include <cell/internal/facts.h>
#include <cell/internal/optional.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SUMMARY_COLUMNS 64

struct group {
	const char *name; /* by which cells add their verbs: [verbs] of cell-facts(5) */
	const char *title;
	const char *verbs[12]; /* those that belong to no cell */
};

static const char *const first_verbs[] = { "new",  "dev",       "build",  "test",
					   "up",   "deploy",    "call",   "ps",
					   "logs", "dashboard", "doctor", "down" };

/* The order in which somebody new meets them; what is in no group comes last. */
static const struct group groups[] = {
	{ "start",
	  "Start and stop",
	  { "init", "up", "down", "upgrade", "run", "retire", "disable", "enable",
	    "forget" } },
	{ "look",
	  "Look",
	  { "ps", "top", "dashboard", "health", "alert", "describe", "spy", "debug",
	    "doctor" } },
	{ "use", "Use", { "call" } },
	{ "machines", "Several machines", { NULL } },
	{ "deploy", "Deploy", { NULL } },
	{ "write",
	  "Write",
	  { "new", "dev", "build", "test", "check", "fetch", "expand", "ide", "cflags" } },
	{ "later", "Work later", { "outbox" } },
	{ "keep", "Keep and measure", { NULL } },
};
#define N_GROUPS (sizeof groups / sizeof groups[0])

static void verb_print(FILE *file, const struct verb *verb)
{
	char plain[OUT_PLAIN_SIZE(SUMMARY_COLUMNS)];
	const char *mark = "";

	if (verb_preview_reason(verb->name) && !verb_is_replaced(verb->name))
		mark = " (preview)";
	fprintf(file, "  %-12s %.*s%s\n", verb->name, SUMMARY_COLUMNS - (int)strlen(mark),
		out_plain(plain, sizeof plain, verb->summary), mark);
}

static void missing_print(FILE *file, const struct verbs *verbs)
{
	const struct optional_part *part;
	bool has_title = false;

	for (size_t i = 0; (part = optional_part(i)); i++) {
		if (!*part->package || !part->verbs[0] || verbs_get(verbs, part->verbs[0]))
			continue;
		if (!has_title)
			fputs("\nInstall these packages for more verbs, or run `make everything`:\n",
			      file);
		has_title = true;
		fprintf(file, "  %-14s", part->package);
		for (const char *const *name = part->verbs; *name; name++)
			fprintf(file, " %s", *name);
		fputc('\n', file);
	}
}

/* Print the verb NAME, unless it is missing or a user's. *TITLE is printed once, before it.
 */
static void member_print(FILE *file, struct verbs *verbs, const char *name,
			 const char **title)
{
	const struct verb *verb = verbs_get(verbs, name);

	if (!verb || verb_is_replaced(name))
		return;
	if (*title)
		fprintf(file, "\n%s:\n", *title);
	*title = NULL;
	verb_print(file, verb);
	/* That covers its other names: `cell log` is `cell logs`. */
	for (struct verb *other = verbs->list; other < verbs->list + verbs->n; other++)
		if (other == verb ||
		    (*verb->summary && strcmp(other->summary, verb->summary) == 0))
			other->is_shown = true;
}

static void group_print(FILE *file, struct verbs *verbs, const struct group *group)
{
	const char *title = group->title;

	for (const char *const *name = group->verbs; *name; name++)
		member_print(file, verbs, *name, &title);
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		for (size_t i = 0; i < it->n_items; i++)
			if (strcmp(it->items[i].section, "verbs") == 0 &&
			    strcmp(it->items[i].value, group->name) == 0)
				member_print(file, verbs, it->items[i].key, &title);
}

static void opening_print(FILE *file, struct verbs *verbs)
{
	const char *title = "First verbs";

	fputs("cell: processes that call each other\n", file);
	for (size_t i = 0; i < sizeof first_verbs / sizeof *first_verbs; i++)
		member_print(file, verbs, first_verbs[i], &title);
	fputs("\n"
	      "Examples:\n"
	      "  cell new --web notes && cd notes && cell dev   start a web application\n"
	      "  cell up                                        start the node\n"
	      "  cell call greeter greet '{\"name\": \"Ada\"}'      call a cell\n"
	      "  cell help call                                 read more about a verb\n"
	      "\n"
	      "Usage:\n"
	      "  cell [OPTION]... VERB [ARGUMENT]...\n",
	      file);
}

void help_short(FILE *file)
{
	struct verbs verbs;

	verbs_find(&verbs, true);
	opening_print(file, &verbs);
	fputs("\n`cell help` lists all verbs and options.\n", file);
	verbs_free(&verbs);
}

void help_overview(FILE *file)
{
	struct verbs verbs;
	bool has_more = false;

	verbs_find(&verbs, true);
	opening_print(file, &verbs);
	for (size_t i = 0; i < N_GROUPS; i++)
		group_print(file, &verbs, &groups[i]);
	for (size_t i = 0; i < verbs.n; i++) {
		if (verbs.list[i].is_shown)
			continue;
		if (!has_more)
			fputs("\nCells and others:\n", file);
		has_more = true;
		verb_print(file, &verbs.list[i]);
	}
	missing_print(file, &verbs);
	fputs("\n"
	      "A preview has had little real use; see cell-releases(7).\n"
	      "\n"
	      "Options:\n"
	      "      --rundir DIR       the node's run directory\n"
	      "      --env NAME         run it on a server of this environment of NAME.app\n"
	      "      --json             print one JSON document\n"
	      "      --color WHEN       auto, always or never\n"
	      "  -q, --quiet            say less\n"
	      "  -v, --verbose          say more\n"
	      "  -h, --help             show this help\n"
	      "      --version          show the version\n",
	      file);
	verbs_free(&verbs);
}

/* The page in a pager, as man(1) has it. Returns if there is no man or no page. */
static void page_show(const char *name)
{
	char *path = verb_page(name);

	if (path) {
		(void)fflush(stdout);
		(void)execlp("man", "man", path, (char *)NULL);
		(void)execlp("mandoc", "mandoc", path, (char *)NULL);
	}
	free(path);
}

int help(const struct command *command, const char *verb)
{
	char name[128], option[] = "--help", *args[] = { option };

	if (!verb || strcmp(verb, "help") == 0) {
		help_overview(stdout);
		return 0;
	}
	(void)snprintf(name, sizeof name, "cell-%s", verb);
	if (command->out.is_terminal && !verb_is_replaced(verb))
		page_show(name);
	return dispatch(command, verb, args, 1);
}
