/* cell registry trust: show and change the list of trusted keys. */
#include "cmd.h"

#include "base/memory.h"
#include "store/workspace.h"
#include "trust/keyring.h"

#include <cell/internal/guess.h>
#include <string.h>

static int add(struct command *command, const char *name, const char *argument)
{
	const char *key;
	int r = keyring_read_key(argument, &key, &command->error);

	if (r == 0)
		r = keyring_add(name, key, &command->error);
	if (r == 0)
		command_note(command, "trusting %s (%s)", public_key_fingerprint(key), name);
	return r;
}

static json_t *list_json(const struct trust_list *list)
{
	json_t *array = json_array();

	for (size_t i = 0; i < list->n_entries; i++) {
		const struct trust_entry *entry = &list->entries[i];

		(void)json_array_append_new(array,
					    json_pack("{s:s, s:s, s:s}", "name", entry->name,
						      "fingerprint",
						      public_key_fingerprint(entry->key),
						      "key", entry->key));
	}
	return array;
}

static void list_print(const struct trust_list *list, const struct out *out)
{
	static const struct out_column columns[] = {
		{ "NAME", .may_shrink = true },
		{ .title = "FINGERPRINT" },
		{ "KEY", .leaves = 1 },
		{ 0 },
	};
	struct out_table *table = out_table_new(columns);

	for (size_t i = 0; i < list->n_entries; i++) {
		out_cell(table, OUT_PLAIN, "%s", list->entries[i].name);
		out_cell(table, OUT_PLAIN, "%s",
			 public_key_fingerprint(list->entries[i].key));
		out_cell(table, OUT_DIM, "%s", list->entries[i].key);
	}
	out_table_print(table, out);
	out_table_free(table);
}

static int show(struct command *command)
{
	struct trust_list list;
	int r = keyring_read(&list, &command->error);

	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, list_json(&list));
	if (list.n_entries == 0)
		command_note(command, "you trust no key yet");
	list_print(&list, &command->out);
	return 0;
}

static void warn_of_installed(struct command *command, const struct strings *keys)
{
	struct workspace installed = { .command = command };

	if (workspace_open(&installed) < 0)
		command_note(command, "warning: cannot list the installed packages: %s",
			     command->error.text);
	for (size_t i = 0; i < installed.before.n; i++) {
		const struct pin *pin = installed.before.pins[i];

		if (strings_has(keys, pin->release.signer))
			command_note(command,
				     "warning: %s has this signer and is still installed "
				     "(see: cell registry why --global %s)",
				     pin_label(pin), pin->release.name);
	}
	workspace_close(&installed);
}

static int drop(struct command *command, const char *which)
{
	struct strings keys;
	int r = keyring_remove(which, &keys, &command->error);

	if (r < 0)
		return r;
	for (size_t i = 0; i < keys.n; i++)
		command_note(command, "no longer trusting %s",
			     public_key_fingerprint(keys.items[i]));
	warn_of_installed(command, &keys);
	return 0;
}

/* The arguments from FIRST on. The line of a .pub file may come without quotes. */
static const char *key_argument(const struct command *command, size_t first)
{
	struct strings words = { 0 };

	while (command_arg(command, first))
		strings_add(&words, command_arg(command, first++));
	return strings_join(&words, " ");
}

/* Whether WORD is meant as an action. `trust rm KEY` and `trust remov KEY` must not add KEY.
 */
static bool is_action(const char *word)
{
	static const char *const actions[] = {
		"add",    "list", "show",   "rm",      "del",
		"delete", "drop", "revoke", "untrust", "forget"
	};
	struct guess guess = { .word = word };

	for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++)
		if (strcmp(word, actions[i]) == 0)
			return true;
	guess_try(&guess, "remove");
	return guess.best || strcmp(word, "remove") == 0;
}

static int run(struct command *command, const struct options *options)
{
	const char *action = command_arg(command, 0);
	const char *name = command_arg(command, 1), *key = command_arg(command, 2);

	(void)options;
	if (strcmp(action, "add") == 0 && key)
		return add(command, name, key_argument(command, 2));
	if (strcmp(action, "list") == 0 && !name)
		return show(command);
	if (strcmp(action, "remove") == 0 && name && !key)
		return drop(command, name);
	if (name && !is_action(action))
		return add(command, action, key_argument(command, 1));
	return command_fail(command, CELL_INVALID_ARGUMENT,
			    "expected `add NAME KEY`, `list` or `remove NAME`");
}

void trust_offer(void *userdata, enum opts_words words, char **args, size_t n_args,
		 FILE *file)
{
	(void)userdata, (void)words, (void)args, (void)n_args;
	fputs("add\nlist\nremove\n", file);
}

static const struct opts_argument arguments[] = {
	{ "ACTION", "add, list or remove; you may leave out add", .words = OPTS_OWN },
	{ "NAME", "your name for the key; remove also takes the key or its fingerprint",
	  .is_optional = true },
	{ "KEY", "ed25519:HEX, a .pub file, or its line", OPTS_FILE, .is_optional = true,
	  .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry trust alice alice.pub", "let her packages run" },
	{ "cell registry trust list", "show names and fingerprints" },
	{ "cell registry trust remove alice", "drop all keys of that name" },
	{ 0 },
};

const struct registry_verb trust_verb = {
	.table = { .name = "trust",
		   .summary = "choose the keys whose packages may run",
		   .examples = examples,
		   .arguments = arguments,
		   .has_json = true },
	.run = run,
};
