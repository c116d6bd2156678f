#include <cell/internal/command_audit.h>

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_setup.h>
#include <cell/internal/facts.h>
#include <cell/internal/path.h>
#include <cell/internal/remote.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <cell/internal/trail.h>
#include <ctype.h>
#include <sodium.h>
#include <stdlib.h>

#define ASK_MS        5000
#define TEXT_MAX      4096
#define ARGUMENTS_MAX 256

/* A process is one command. Commands rewind their call's memory, so this has its own. */
static struct {
	struct cell_arena arena;
	struct trail_entry entry;
	struct trail_argument arguments[ARGUMENTS_MAX];
	const char *statedir;
} audit;

/* An entry takes only UTF-8, but a file's name may have any bytes. */
static const char *text_keep(const char *text)
{
	char *copy = cell_arena_printf(&audit.arena, "%.*s", TEXT_MAX, text);

	for (char *at = copy; at && *at; at += utf8_read(at, strlen(at), NULL))
		if (!utf8_read(at, strlen(at), NULL))
			*at = '?';
	return copy ?: "";
}

/* Whether WORD may have a mail address. Neither greeter@node3 nor greeter@1.2.0 has one. */
static bool has_address(const char *word)
{
	const char *at = strchr(word, '@');

	while (at && (at = strchr(at + 1, '.')))
		if (isalpha((uint8_t)at[1]) || !isascii(at[1]))
			return true;
	return false;
}

/* Nothing can remove these from the trail: a login in a URL, a pasted API key, an address. */
static const char *word_redact(const char *word)
{
	static const char *const prefixes[] = { "cell_key_", "sk_live_", "rk_live_",
						"sk_test_",  "rk_test_", "whsec_" };
	const char *url = strstr(word, "://"), *equals = strchr(word, '=');
	const char *value = *word == '-' && equals ? equals + 1 : word;

	if ((url && strpbrk(url, "@?")) || has_address(word))
		return "(hidden)";
	for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
		if (starts_with(value, prefixes[i]))
			return "(hidden)";
	return word;
}

void command_audit_set_subject(const char *subject)
{
	if (command_on_end)
		audit.entry.subject = text_keep(word_redact(subject));
}

void command_audit_add(const char *name, const char *value)
{
	for (size_t i = 0; i < audit.entry.n_arguments; i++)
		if (strcmp(audit.arguments[i].name, name) == 0)
			return;
	if (command_on_end && audit.entry.n_arguments < ARGUMENTS_MAX)
		audit.arguments[audit.entry.n_arguments++] =
			(struct trail_argument){ .name = text_keep(name),
						 .value = text_keep(value) };
}

void command_audit_set_statedir(const char *statedir)
{
	if (command_on_end)
		audit.statedir = cell_arena_strdup(&audit.arena, statedir);
}

/* ---- the outcome ---- */

static int outcome_write(struct command *command, int err)
{
	struct cell_call *call = cell_within_ms(command_call(command), ASK_MS);
	struct setup setup;
	int r;

	if (audit.statedir)
		return trail_log_offline(call, audit.statedir, &audit.entry);
	r = trail_log_command(call, &audit.entry);
	if (r == 0)
		return 0;
	if (setup_find(&setup, NULL, &(struct cell_error){ 0 }) < 0 || setup.has_node)
		return r;
	/* No node runs. A failed restore must leave its folder empty for the next try. */
	if (err || !setup.is_made || !path_exists(setup.statedir))
		return 0;
	return trail_log_offline(call, setup.statedir, &audit.entry);
}

static void on_end(struct command *command, int err)
{
	trail_entry_end(&audit.entry, err);
	/* -q does not hide a loss. */
	if (outcome_write(command, err) < 0)
		out_print(&command->err, OUT_PLAIN,
			  "%s: warning: this is not in the audit trail: %s\n", command->name,
			  cell_error(command->call)->text);
}

/* ---- the beginning ---- */

static bool is_among(const char *action, const char *actions)
{
	for (const char *at = actions; action && *at; at += strspn(at, " ")) {
		const size_t len = strcspn(at, " ");

		if (len == strlen(action) && memcmp(at, action, len) == 0)
			return true;
		at += len;
	}
	return false;
}

/* NULL without memory. */
static const char *action_name(const struct command *command)
{
	char *name = cell_arena_strdup(&audit.arena, command->name + strlen("cell "));

	for (char *blank; name && (blank = strchr(name, ' '));)
		*blank = '.';
	return name;
}

/* NULL if COMMAND is none of ACTIONS. */
static const char *action_find(const struct command *command, const char *actions,
			       const char **ret_subject)
{
	const char *name = action_name(command);

	if (!name)
		return NULL;
	*ret_subject = command_arg(command, 0) ?: "";
	if (is_among(name, actions))
		return name;
	name = cell_arena_printf(&audit.arena, "%s.%s", name, *ret_subject);
	*ret_subject = command_arg(command, 1) ?: "";
	return is_among(name, actions) ? name : NULL;
}

static void line_add(const struct command *command, char **argv)
{
	struct strbuf line = strbuf_new(&audit.arena);

	strbuf_put(&line, "%s", (command->opts.parent ?: command->opts.command)->name);
	while (*++argv)
		strbuf_put(&line, " %s", shell_word(&audit.arena, word_redact(*argv)) ?: "?");
	command_audit_add("command", strbuf_text(&line) ?: "");
}

static void auditor_check(struct command *command, struct cell_call *call)
{
	const char *name = trail_auditor()->name;
	struct core_cell_page page = { 0 };

	if (core_list_cells(call, &(struct core_list_request){ .cell = name }, &page) < 0)
		return;
	if (!page.n_cells)
		command_note(
			command,
			"warning: the audit entry waits on this node, which has no cell %s",
			name);
	else if (page.cells->of_user)
		command_note(
			command,
			"warning: the audit entry waits on this node until your cell %s has another name",
			name);
	else if (page.cells->disabled)
		command_note(
			command,
			"warning: the audit entry waits on this node until: cell enable %s",
			name);
}

static void entry_begin(struct command *command, const char *action, const char *subject,
			char **argv)
{
	const char *ssh = getenv("SSH_CONNECTION");
	struct cell_error before;
	struct cell_call *call;

	/* With --env, the server writes the entries. */
	if (!action || remote_is_wanted(command))
		return;
	command_on_end = on_end;
	audit.entry = (struct trail_entry){ .action = action,
					    .outcome = TRAIL_OUTCOME_STARTED,
					    .arguments = audit.arguments };
	randombytes_buf(&audit.entry.run, sizeof audit.entry.run);
	command_audit_set_subject(subject);
	if (argv)
		line_add(command, argv);
	if (ssh)
		command_audit_add("ssh", ssh);
	/* The outcome's entry has all of this too, so only its loss needs a warning. */
	call = cell_within_ms(command_call(command), ASK_MS);
	before = *cell_error(call);
	if (trail_log_command(call, &audit.entry) == 0)
		auditor_check(command, call);
	*cell_error_slot(call) = before;
}

void command_audit(struct command *command, const char *actions, char **argv)
{
	const char *subject = "", *action = action_find(command, actions, &subject);

	entry_begin(command, action, subject, argv);
}

void command_audit_about(struct command *command, const char *subject)
{
	entry_begin(command, action_name(command), subject, NULL);
}
