/* The methods for the node's owner. They are rare, and wait for the disk on the loop. */
#include "grants.h"
#include "health.h"
#include "keys.h"
#include "ledger/armor.h"
#include "route.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/owner.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <stdio.h>

/* CometBFT refuses a block from further in the future. */
#define CLOCK_TOLERANCE_S 60
/* The others keep their connection to a validator without power for two minutes. */
#define TAKEOVER_PATIENCE_MS 150000

static int ledger_check(const struct bft *bft, struct cell_call *call)
{
	if (!bft->ledger)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this node has joined no ledger");
	return 0;
}

static int text_save(const char *path, const char *text, struct cell_error *err)
{
	return text ? path_write(path, text, strlen(text), err) : no_memory(err, "%s", path);
}

static int listen_save(const struct bft_init_request *in, struct cell_error *err)
{
	const char *listen = *in->listen ? in->listen : in->address;

	if (starts_with(in->address, "0.0.0.0:") || starts_with(in->address, "[::]:"))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "nobody can connect to %s; it is only for --listen",
				 in->address);
	return host_check(in->address, err) ?: host_check(listen, err) ?: text_save(LISTEN_FILE, listen, err);
}

static int init(struct cell_call *call, void *self, const struct bft_init_request *in,
		struct bft_card *out)
{
	struct cell_error *err = cell_error_slot(call);
	int r = owner_check(call) ?: name_check(in->name, err);
	struct bft *bft = self;

	if (r < 0)
		return r;
	r = keys_load(&bft->keys, err) ?: listen_save(in, err);
	if (r < 0)
		return r;
	*out = (struct bft_card){ .name = in->name, .address = in->address };
	return card_sign(out, &bft->keys, cell_arena(call), err);
}

static int found(struct cell_call *call, void *self, const struct bft_found_request *in,
		 struct bft_charter *out)
{
	struct cell_error *err = cell_error_slot(call);
	int r = owner_check(call);
	struct bft *bft = self;
	struct ledger_id id;

	*out = (struct bft_charter){
		.name = in->name,
		.time_s = clock_ms(CLOCK_REALTIME) / 1000,
		.heartbeat_ms = in->heartbeat_ms,
		.cards = in->cards,
		.n_cards = in->n_cards,
	};
	if (r == 0 && in->is_successor)
		r = ledger_check(bft, call) ?: ledger_export(bft->ledger, call, out);
	if (r < 0)
		return r;
	for (size_t i = 0; i < in->n_cards; i++) {
		const struct member *old = NULL;

		if (in->is_successor)
			old = head_find(&bft->ledger->head, in->cards[i].name);
		r = cell_append(call, out->n_credits, out->credits,
				old ? old->credits : in->credits);
		if (r < 0)
			return r;
	}
	return charter_check(out, err) ?: charter_hash(out, &id, err);
}

static bool entries_are_equal(const struct bft_charter *a, const struct bft_charter *b)
{
	if (a->n_entries != b->n_entries)
		return false;
	for (size_t i = 0; i < a->n_entries; i++) {
		const struct bft_entry *x = &a->entries[i], *y = &b->entries[i];

		if (strcmp(x->key, y->key) != 0 || x->n_value != y->n_value ||
		    memcmp(x->value, y->value, x->n_value) != 0)
			return false;
	}
	return true;
}

/* The founder is not trusted, so each member compares a successor with its own copy. */
static int successor_check(struct ledger *ledger, struct cell_call *call,
			   const struct bft_charter *charter)
{
	struct bft_charter own = { 0 };
	const int r = ledger_export(ledger, call, &own);
	bool is_equal = entries_are_equal(&own, charter);

	if (r < 0)
		return r;
	for (size_t i = 0; i < charter->n_cards; i++) {
		const struct member *old = head_find(&ledger->head, charter->cards[i].name);

		if (old && old->credits != charter->credits[i])
			is_equal = false;
	}
	if (!is_equal)
		return cell_refuse(
			call, CELL_ALREADY_EXISTS,
			"this node is in the ledger %s, and the charter has other rows, payments "
			"or credits; to join all the same, first run: cell bft leave",
			ledger->charter.name);
	return 0;
}

static int join_check(struct bft *bft, struct cell_call *call,
		      const struct bft_charter *charter)
{
	if (charter->time_s > clock_ms(CLOCK_REALTIME) / 1000 + CLOCK_TOLERANCE_S)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the charter is from the future; check this clock and the founder's");
	if (charter_find(charter, bft->keys.member.key) < 0)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the charter has no card of this node; join where `cell bft init` made yours");
	if (*bft->validator_node)
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "this mesh already has a validator, on %s",
				   bft->validator_node);
	if (bft->ledger)
		return successor_check(bft->ledger, call, charter);
	return 0;
}

static bool was_joined(const struct ledger_id *id)
{
	char folder[PATH_MAX];

	(void)snprintf(folder, sizeof folder, LEDGERS_FOLDER "/%s", id->hex);
	return path_exists(folder);
}

/* A founder could forge payments, or put a key of its own under the name of another member.
 */
static int claims_check(const struct ledger *ledger, struct cell_call *call,
			const struct bft_charter *charter)
{
	if (!ledger && charter->n_entries)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the charter has rows or payments that this node cannot check; "
			"if the other members confirm its id, add --confirmed");
	for (size_t i = 0; ledger && i < ledger->charter.n_cards; i++) {
		const struct bft_card *old = &ledger->charter.cards[i];

		for (size_t j = 0; j < charter->n_cards; j++)
			if (strcmp(charter->cards[j].name, old->name) == 0 &&
			    memcmp(charter->cards[j].key, old->key, IDENTITY_KEY_SIZE) != 0)
				return cell_refuse(
					call, CELL_FAILED_PRECONDITION,
					"the charter gives the credits and rows of %s to a new key; "
					"if each member confirms its id, add --confirmed",
					old->name);
	}
	return 0;
}

static void ledger_replace(struct bft *bft, struct ledger *ledger)
{
	comet_restart(&bft->comet);
	writer_on_close(&bft->writer);
	ledger_close(bft->ledger);
	bft->ledger = ledger;
}

static int ledger_enter(struct bft *bft, struct cell_call *call,
			const struct bft_charter *charter, const struct ledger_id *id)
{
	const struct bft_card *card =
		&charter->cards[charter_find(charter, bft->keys.member.key)];
	struct cell_error *err = cell_error_slot(call);
	struct ledger *ledger;
	int r = 0;

	/* Only then is it sure that the key has never voted in the ledger. */
	if (!was_joined(id) &&
	    memcmp(card->validator, bft->keys.validator.key, IDENTITY_KEY_SIZE) == 0)
		r = keys_allow_votes(id, err);
	if (r == 0)
		r = ledger_open(&ledger, charter, bft->keys.member.key, err);
	if (r != 0)
		return r;
	r = text_save(CELL_DEPLOYED_FILE, "", err)
		    ?: text_save(CHARTER_FILE,
				 armor_encode(&charter_armor, charter, cell_arena(call)),
				 err);
	if (r < 0)
		ledger_close(ledger);
	else
		ledger_replace(bft, ledger);
	return r;
}

static int join(struct cell_call *call, void *self, const struct bft_join_request *in)
{
	const struct bft_charter *charter = in->charter;
	struct cell_error *err = cell_error_slot(call);
	struct bft *bft = self;
	struct ledger_id id;
	int r;

	if (!charter)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the charter is missing");
	r = owner_check(call) ?: charter_check(charter, err) ?: charter_hash(charter, &id, err);
	if (r < 0)
		return r;
	r = route_find(bft, call) ?: keys_load(&bft->keys, err);
	if (r < 0)
		return r;
	if (bft->ledger && strcmp(bft->ledger->id.hex, id.hex) == 0)
		return 0;
	r = join_check(bft, call, charter);
	if (r == 0 && !in->is_confirmed && !was_joined(&id))
		r = claims_check(bft->ledger, call, charter);
	if (r < 0)
		return r;
	return comet_check(err) ?: ledger_enter(bft, call, charter, &id);
}

/* Start CometBFT anew, with a key that may vote. */
static int takeover_prepare(struct bft *bft, struct cell_call *call)
{
	struct cell_error *err = cell_error_slot(call);
	struct ledger *ledger = bft->ledger;
	bool is_accused;
	enum role role;
	int r = 0;

	comet_restart(&bft->comet);
	ledger->progress_ms = clock_ms(CLOCK_MONOTONIC);
	role = keys_role(bft, call);
	is_accused = role == ROLE_VALIDATOR && member_is_accused(ledger_self(ledger));
	if (is_accused && head_needs_every_vote(&ledger->head))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "a ledger of fewer than four cannot replace a key; "
				   "found a successor, see cell-bft(7)");
	if (is_accused || role == ROLE_RESTORED || role == ROLE_REPLACED)
		r = keys_renew(&bft->keys, err);
	return r ?: keys_allow_votes(&ledger->id, err);
}

/* Until CometBFT has started and the others let it in, the ledger seems halted. */
static int takeover_submit(struct bft *bft, struct cell_call *call,
			   const struct bft_card *card, struct bft_receipt *out)
{
	const struct bft_operation operation = { .takeover = card };

	for (;;) {
		const int r = writer_submit(bft, call, &operation, out);

		if (r != CELL_UNAVAILABLE || !bft->ledger ||
		    health_state(bft, call) != BFT_STATE_HALTED)
			return r;
		if (clock_ms(CLOCK_MONOTONIC) >
			    bft->ledger->progress_ms + TAKEOVER_PATIENCE_MS ||
		    cell_sleep_ms(call, 1000) < 0)
			return r;
	}
}

static int take_over(struct cell_call *call, void *self, const struct bft_init_request *in,
		     struct bft_receipt *out)
{
	struct cell_error *err = cell_error_slot(call);
	struct bft_card card = { .address = in->address };
	struct bft *bft = self;
	int r = owner_check(call) ?: ledger_check(bft, call) ?: comet_check(err);

	if (r < 0)
		return r;
	r = listen_save(in, err) ?: takeover_prepare(bft, call);
	if (r < 0)
		return r;
	if (!keys_are_current(bft) && head_needs_every_vote(&bft->ledger->head))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"a ledger of fewer than four cannot replace a validator; this node only "
			"fetches the last blocks. Found a successor; see cell-bft(7)");
	card.name = ledger_self(bft->ledger)->name;
	return card_sign(&card, &bft->keys, cell_arena(call), err)
		       ?: takeover_submit(bft, call, &card, out);
}

static int leave(struct cell_call *call, void *self)
{
	struct cell_error *err = cell_error_slot(call);
	int r = owner_check(call) ?: ledger_check(self, call);

	if (r < 0)
		return r;
	r = path_rename(CHARTER_FILE, CHARTER_FILE ".left", err);
	if (r < 0)
		return r;
	ledger_replace(self, NULL);
	return path_remove(CELL_DEPLOYED_FILE, err);
}

/* The grants of any other node would have no effect. */
static int validator_check(const struct bft *bft, struct cell_call *call)
{
	if (route_is_remote(bft, call))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "this is not the validator's node; see: cell bft status");
	return owner_check(call);
}

static int add_grant(struct cell_call *call, void *self, const struct bft_grant *in)
{
	return validator_check(self, call) ?: grant_add(call, in);
}

static int remove_grant(struct cell_call *call, void *self, const struct bft_grant *in)
{
	return validator_check(self, call) ?: grant_remove(call, in);
}

const struct bft_admin_handlers admin_handlers = {
	.init = init,
	.found = found,
	.join = join,
	.take_over = take_over,
	.add_grant = add_grant,
	.remove_grant = remove_grant,
	.leave = leave,
};
