/* The verbs that found a ledger, and start or stop a validator. */
#include "cmd.h"
#include "ledger/armor.h"
#include "ledger/charter.h"

#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <inttypes.h>

/* The node first fetches all blocks since its backup. */
#define TAKEOVER_MS 3600000

static int file_read(struct command *command, const char *path, const struct armor *armor,
		     void *ret_message)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	size_t len;
	char *text;
	int r = path_read_text(path, ARMOR_BYTES_MAX, arena, &text, &len, &command->error);

	if (r < 0)
		return r;
	r = armor_decode(armor, text, arena, ret_message, &command->error);
	return r < 0 ? cell_wrap(&command->error, r, "%s", path) : 0;
}

static int text_print(struct command *command, const struct armor *armor, const void *message)
{
	const char *text = armor_encode(armor, message, cell_arena(command_call(command)));

	if (!text)
		return no_memory(&command->error, "%s", armor->noun);
	if (command->is_json)
		return command_json(command, json_pack("{ss}", "text", text));
	(void)fputs(text, stdout);
	return 0;
}

int cmd_init(struct command *command, const struct options *options)
{
	const struct bft_init_request request = {
		.name = command_arg(command, 0),
		.address = command_arg(command, 1),
		.listen = options->listen,
	};
	struct bft_card card;

	return bft_admin_init(command_call(command), &request, &card)
		       ?: text_print(command, &card_armor, &card);
}

int cmd_found(struct command *command, const struct options *options)
{
	struct cell_call *call = command_call(command);
	struct bft_found_request request = {
		.name = command_arg(command, 0),
		.credits = options->credits,
		.heartbeat_ms = options->heartbeat_ns / 1000000,
		.is_successor = options->is_successor,
	};
	struct bft_charter charter;
	int r;

	for (size_t i = 1; command_arg(command, i); i++) {
		struct bft_card card;

		r = file_read(command, command_arg(command, i), &card_armor, &card)
			    ?: cell_append(call, request.n_cards, request.cards, card);
		if (r < 0)
			return r;
	}
	r = bft_admin_found(call, &request, &charter);
	if (r < 0)
		return r;
	if (charter.n_cards < 4)
		command_note(command,
			     "with fewer than four members, the ledger halts if one fails");
	if (!options->credits && !options->is_successor)
		command_note(command, "without --credits, nobody can pay in this ledger");
	command_note(command,
		     "each member, you too, now runs `cell bft join` with this charter");
	return text_print(command, &charter_armor, &charter);
}

static int charter_read(struct command *command, struct bft_charter *charter,
			struct ledger_id *id)
{
	return file_read(command, command_arg(command, 0), &charter_armor, charter)
		?: charter_check(charter, &command->error) ?: charter_hash(charter, id, &command->error);
}

int cmd_inspect(struct command *command, const struct options *options)
{
	static const struct show listing = {
		.rows = "members",
		.columns = { { .key = "name" }, { .key = "credits" }, { .key = "address" } },
	};
	struct bft_charter charter;
	struct ledger_id id;
	const int r = charter_read(command, &charter, &id);
	json_t *members;

	(void)options;
	if (r < 0)
		return r;
	members = json_array();
	for (size_t i = 0; i < charter.n_cards; i++) {
		json_t *member =
			show_value(&bft_card_type, &charter.cards[i], "name address key:key");

		(void)json_object_set_new(member, "credits",
					  json_integer((json_int_t)charter.credits[i]));
		(void)json_array_append_new(members, member);
	}
	if (!command->is_json)
		printf("ledger   %s\nid       %s\nentries  %zu\n\n", charter.name, id.hex,
		       charter.n_entries);
	return show_json(command,
			 json_pack("{ss ss sI so}", "ledger", charter.name, "id", id.hex,
				   "entries", (json_int_t)charter.n_entries, "members",
				   members),
			 &listing);
}

int cmd_join(struct command *command, const struct options *options)
{
	struct bft_charter charter;
	const struct bft_join_request request = { .charter = &charter,
						  .is_confirmed = options->is_confirmed };
	struct ledger_id id;
	const int r = charter_read(command, &charter, &id)
			      ?: bft_admin_join(command_call(command), &request);

	if (r == 0)
		command_note(command, "joined %s with the id %s; see `cell bft status`",
			     charter.name, id.hex);
	return r;
}

int cmd_takeover(struct command *command, const struct options *options)
{
	const struct bft_init_request request = { .address = command_arg(command, 0),
						  .listen = options->listen };
	struct bft_receipt receipt;
	const int r = bft_admin_take_over(cell_within_ms(command_call(command), TAKEOVER_MS),
					  &request, &receipt);

	if (r == 0)
		command_note(command, "this node has taken over at height %" PRIu64,
			     receipt.height);
	return r;
}

int cmd_leave(struct command *command, const struct options *options)
{
	(void)options;
	return bft_admin_leave(command_call(command));
}
