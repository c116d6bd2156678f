/* cell audit verify. The command checks each hash and signature itself. */
#include "cmd.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>

#define CHECKPOINT_FILE_BYTES (1 << 20)
/* An entry has 64 KiB, and JSON may write six bytes for one. */
#define LINE_BYTES (1 << 20)

static const struct {
	const char *word, *text;
} faults[] = {
	[CHAIN_CHANGED] = { "changed", "was changed" },
	[CHAIN_REMOVED] = { "removed", "was removed" },
	[CHAIN_MOVED] = { "moved", "was moved" },
	[CHAIN_UNSIGNED] = { "unsigned", "has no valid checkpoint" },
	[CHAIN_REWRITTEN] = { "rewritten",
			      "or another of its block was changed, with its hash" },
	[CHAIN_UNTRUSTED] = { "untrusted", "is signed by an unknown key" },
	[CHAIN_REPLACED] = { "replaced",
			     "or an earlier one differs from the kept checkpoint" },
};

struct check {
	struct command *command;
	const struct options *options;
	struct cell_arena arena;
	struct verifier verifier;
	json_t *signers; /* a list */
	json_t *newest;  /* checkpoint; or NULL */
};

static json_t *signer_find(const struct check *check, const char *key)
{
	for (size_t i = 0; i < json_array_size(check->signers); i++)
		if (strcmp(show_text(json_array_get(check->signers, i), "key"), key) == 0)
			return json_array_get(check->signers, i);
	return NULL;
}

static int checkpoint_take(struct check *check, const struct audit_checkpoint *checkpoint)
{
	const struct cell_arena_mark mark = cell_arena_mark(&check->arena);
	const char *key;

	verifier_take_checkpoint(&check->verifier, checkpoint);
	if (check->verifier.fault)
		return 0;
	json_decref(check->newest);
	check->newest = checkpoint_json(checkpoint, &check->arena);
	cell_arena_rewind(&check->arena, mark);
	key = show_text(check->newest, "key");
	if (!signer_find(check, key))
		(void)json_array_append_new(check->signers,
					    json_pack("{ss ss sI}", "node", checkpoint->node,
						      "key", key, "first",
						      (json_int_t)checkpoint->first));
	if (json_object_set(signer_find(check, key), "last",
			    json_object_get(check->newest, "last")) < 0)
		return no_memory(&check->command->error, "a checkpoint");
	return 0;
}

static void damage_take(struct check *check)
{
	verifier_fail(&check->verifier, CHAIN_CHANGED, check->verifier.head.length + 1);
}

/* A kept checkpoint vouches for its entries, but for no key: anybody can sign them again. */
static void signers_check(struct check *check, const struct audit_synced *servers)
{
	const uint64_t n_kept = check->verifier.kept ? check->verifier.kept->last : 0;
	const struct opts_list *keys = &check->options->keys;

	if (check->verifier.fault)
		return;
	for (size_t i = 0; i < json_array_size(check->signers); i++) {
		const json_t *signer = json_array_get(check->signers, i);
		const char *key = show_text(signer, "key");

		if (show_number(signer, "last") <= n_kept ||
		    strings_have(keys->items, keys->n, key) ||
		    strings_have(servers->keys, servers->n_keys, key))
			continue;
		command_note(check->command,
			     "if this key is of one of your nodes, add: --key %s", key);
		verifier_fail(&check->verifier, CHAIN_UNTRUSTED,
			      show_number(signer, "first"));
	}
}

/* ---- the mesh's chain ---- */

static int on_block(const struct audit_block *block, void *userdata)
{
	struct check *check = userdata;

	if (!block) {
		damage_take(check);
		return 0;
	}
	for (size_t i = 0; i < block->n_links; i++)
		verifier_take_link(&check->verifier, &block->links[i]);
	return checkpoint_take(check, block->checkpoint);
}

static int mesh_check(struct check *check)
{
	struct walk walk = { .visit = on_block, .userdata = check };
	const int err = chain_walk(check->command, &walk);

	if (err)
		return err;
	verifier_end(&check->verifier, walk.length);
	signers_check(check, &walk.synced);
	return 0;
}

/* ---- an export ---- */

static int line_take(struct check *check, const char *text, size_t len)
{
	const struct cell_arena_mark mark = cell_arena_mark(&check->arena);
	json_t *line = json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL);
	struct audit_checkpoint checkpoint;
	struct audit_link link;
	int err = 0;

	if (json_object_size(line) == 1 &&
	    checkpoint_parse(json_object_get(line, "checkpoint"), &check->arena, &checkpoint))
		err = checkpoint_take(check, &checkpoint);
	else if (link_parse(line, &check->arena, &link))
		verifier_take_link(&check->verifier, &link);
	else if (check->verifier.head.length || check->verifier.fault ||
		 json_object_get(line, "number"))
		damage_take(check);
	else
		err = command_fail(check->command, CELL_INVALID_ARGUMENT,
				   "this file is not from `cell audit export`; "
				   "CSV cannot be verified");
	json_decref(line);
	cell_arena_rewind(&check->arena, mark);
	return err;
}

/* Returns its length. With fgets(), a NUL would hide the rest of the line. */
static size_t line_read(FILE *file, char text[static LINE_BYTES])
{
	size_t len = 0;

	for (int c = 0; c != '\n' && len < LINE_BYTES && (c = getc(file)) != EOF;)
		text[len++] = (char)c;
	return len;
}

static int export_check(struct check *check, const char *path)
{
	struct cell_error *error = &check->command->error;
	char *text = cell_arena_alloc(&check->arena, LINE_BYTES);
	FILE *file;

	if (strcmp(path, "-") != 0 && !freopen(path, "r", stdin))
		return path_fail(error, -errno, "read", path);
	file = command_input(false);
	if (!file || !text)
		return no_memory(error, "a line");
	for (size_t len; (len = line_read(file, text));) {
		const int err = *text == '\n' ? 0 : line_take(check, text, len);

		if (err)
			return err;
	}
	if (ferror(file))
		return path_fail(error, -errno, "read", path);
	verifier_end(&check->verifier, 0);
	signers_check(check, &(struct audit_synced){ 0 });
	if (!check->verifier.fault && !check->newest)
		return cell_fail(error, CELL_INVALID_ARGUMENT, "'%s' has no entries", path);
	return 0;
}

/* ---- kept checkpoints ---- */

static int kept_load(struct check *check, const char *path)
{
	struct cell_error *error = &check->command->error;
	struct audit_checkpoint kept;
	json_t *value;
	size_t len;
	char *text;
	const int err = path_read_text(path, CHECKPOINT_FILE_BYTES, &check->arena, &text,
				       &len, error);

	if (err)
		return err;
	value = json_loadb(text, len, JSON_REJECT_DUPLICATES, NULL);
	if (checkpoint_parse(json_object_get(value, "checkpoint"), &check->arena, &kept) &&
	    checkpoint_is_valid(&kept))
		check->verifier.kept =
			message_clone(&check->arena, &audit_checkpoint_type, &kept);
	json_decref(value);
	if (!check->verifier.kept)
		return cell_fail(
			error, CELL_INVALID_ARGUMENT,
			"'%s' is no valid checkpoint; `cell audit verify --save FILE` "
			"writes one",
			path);
	return 0;
}

static int newest_save(struct check *check, const char *path)
{
	struct cell_error *error = &check->command->error;
	char *dumped, *text = NULL;

	if (!check->newest)
		return cell_fail(error, CELL_FAILED_PRECONDITION,
				 "the trail is empty, so it has no checkpoint to save");
	dumped = out_json_text(check->newest, false);
	if (dumped)
		text = cell_arena_printf(&check->arena, "{\"checkpoint\":%s}\n", dumped);
	free(dumped);
	if (!text)
		return no_memory(error, "a checkpoint");
	return path_write(path, text, strlen(text), error);
}

/* ---- the result ---- */

static int fault_show(const struct check *check)
{
	const struct verifier *it = &check->verifier;

	if (check->command->is_json)
		(void)command_json(check->command,
				   json_pack("{sb ss sI}", "intact", false, "fault",
					     faults[it->fault].word, "entry",
					     (json_int_t)it->fault_at));
	check->command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(check->command, CELL_DATA_LOSS, "entry %" PRIu64 " %s",
			    it->fault_at, faults[it->fault].text);
}

static int success_show(const struct check *check)
{
	static const struct show_column columns[] = {
		{ "node", .title = "SIGNED BY" },
		{ .key = "first" },
		{ .key = "last" },
		{ .key = "key" },
		{ 0 },
	};
	const struct verifier *it = &check->verifier;
	struct command *command = check->command;

	if (command->is_json)
		return command_json(command,
				    json_pack("{sb sI sI sO sO?}", "intact", true, "entries",
					      (json_int_t)it->head.length, "expired",
					      (json_int_t)it->n_expired, "signers",
					      check->signers, "checkpoint", check->newest));
	out_print(&command->out, OUT_PLAIN,
		  "the chain is intact: %" PRIu64 " %s, %" PRIu64 " expired\n",
		  it->head.length, it->head.length == 1 ? "entry" : "entries", it->n_expired);
	if (check->newest)
		show_table(&command->out, check->signers, columns);
	if (!it->kept && !check->options->save)
		command_note(command, "only a checkpoint kept elsewhere reveals a cut end; "
				      "see --save and --checkpoint");
	return 0;
}

static int check_run(struct check *check)
{
	const struct options *options = check->options;
	const char *export = command_arg(check->command, 0);
	int err = options->checkpoint ? kept_load(check, options->checkpoint) : 0;

	if (err)
		return err;
	for (size_t i = 0; i < options->keys.n; i++)
		if (!chain_is_key(options->keys.items[i]))
			return command_fail(
				check->command, CELL_INVALID_ARGUMENT,
				"--key needs the 64 digits that `cell audit verify` shows");
	err = export ? export_check(check, export) : mesh_check(check);
	if (err)
		return err;
	if (check->verifier.fault)
		return fault_show(check);
	if (options->save)
		err = newest_save(check, options->save);
	return err ?: success_show(check);
}

int cmd_verify(struct command *command, const struct options *options)
{
	struct check check = { .command = command,
			       .options = options,
			       .verifier.now = cell_time_now(),
			       .signers = json_array() };
	int err;

	cell_arena_init(&check.arena, 0);
	err = check_run(&check);
	json_decref(check.signers);
	json_decref(check.newest);
	cell_arena_deinit(&check.arena);
	return err;
}
