#include "health.h"

#include "grants.h"
#include "keys.h"

#include <cell/internal/checks.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/health.h>
#include <cell/internal/samples.h>
#include <inttypes.h>

/* Beyond the heartbeat. It covers two rounds whose proposers are down. */
#define HALTED_MS 15000
/* Health shows a call without a validator for so long. */
#define MISSED_US (600 * CELL_TIME_SECOND)

static uint64_t silence_ms(const struct ledger *ledger)
{
	return clock_ms(CLOCK_MONOTONIC) - ledger->progress_ms;
}

/* The votes of a distant validator may always be late, but it proposes in its turn. */
static bool is_voting(const struct ledger *ledger, size_t index)
{
	return ledger->voted[index] + 2 * ledger->head.n_members >= ledger->head.height;
}

enum bft_state health_state(const struct bft *bft, struct cell_call *call)
{
	const struct ledger *ledger = bft->ledger;
	const enum role role = keys_role(bft, call);

	if (role == ROLE_RESTORED)
		return BFT_STATE_RESTORED;
	if (role == ROLE_REPLACED)
		return BFT_STATE_REPLACED;
	if (bft->comet.n_failures >= COMET_TRIES)
		return BFT_STATE_FAILED;
	if (silence_ms(ledger) > ledger->charter.heartbeat_ms + HALTED_MS)
		return BFT_STATE_HALTED;
	if (!bft->comet.pid || ledger->head.height == ledger->first_height)
		return BFT_STATE_STARTING;
	/* A node judges no proposals while it fetches old blocks. */
	if (!ledger->proposed_height ||
	    ledger->proposed_height + ledger->head.n_members < ledger->head.height)
		return BFT_STATE_CATCHING_UP;
	return BFT_STATE_RUNNING;
}

int health_require(const struct bft *bft, struct cell_call *call)
{
	const struct ledger *ledger = bft->ledger;

	if (!ledger)
		return cell_refuse(call, CELL_UNAVAILABLE, "this node has left its ledger");
	switch (health_state(bft, call)) {
	case BFT_STATE_RESTORED:
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"this restored node does not vote; if the old validator is gone, "
			"run this with the new one's address: cell bft takeover %s",
			ledger_self(ledger)->address);
	case BFT_STATE_REPLACED:
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the validator at %s has replaced this one; run: cell bft leave",
			ledger_self(ledger)->address);
	case BFT_STATE_FAILED:
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", bft->comet.failure.text);
	case BFT_STATE_HALTED:
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the ledger %s is halted at height %" PRIu64
			", or this node is cut off; "
			"%zu of %zu validators must reach each other; see cell-bft(8)",
			ledger->charter.name, ledger->head.height, head_quorum(&ledger->head),
			ledger->head.n_members);
	default: return 0;
	}
}

/* The faults of this node. Those of other members must not make it unhealthy. */
static int own_check(const struct bft *bft, struct cell_call *call)
{
	const struct member *self = ledger_self(bft->ledger);
	const int r = health_require(bft, call);

	if (r < 0 || health_state(bft, call) != BFT_STATE_RUNNING)
		return r;
	if (!keys_are_current(bft) && head_needs_every_vote(&bft->ledger->head))
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "a ledger of fewer than four cannot replace a validator; "
				   "found a successor, see cell-bft(7)");
	if (!keys_are_current(bft))
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"the takeover is not finished; repeat `cell bft takeover`");
	if (member_is_accused(self))
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "this validator's key signed twice at height %" PRIu64
				   "; stop its copy, and run: cell bft takeover %s",
				   self->double_signed, self->address);
	return 0;
}

int health_overview(const struct bft *bft, struct cell_call *call, struct bft_overview *out)
{
	const struct ledger *ledger = bft->ledger;
	struct bft_member members[MEMBERS_MAX];
	struct bft_overview overview = {
		.ledger = ledger->charter.name,
		.id = ledger->id.hex,
		.member = ledger_self(ledger)->name,
		.node = bft->node,
		.state = health_state(bft, call),
		.height = ledger->head.height,
		.hash = ledger->head.hash,
		.n_hash = HASH_SIZE,
		.members = members,
		.n_members = ledger->head.n_members,
	};

	for (size_t i = 0; i < overview.n_members; i++) {
		const struct member *member = &ledger->head.members[i];

		members[i] = (struct bft_member){
			.name = member->name,
			.credits = member->credits,
			.nonce = member->nonce,
			.address = member->address,
			.is_voting =
				overview.state == BFT_STATE_RUNNING && is_voting(ledger, i),
			.double_signed = member->double_signed,
		};
	}
	if (own_check(bft, call) < 0)
		overview.problem = cell_error(call)->text;
	return grants_list(call, &overview)
		       ?: message_copy(cell_arena(call), &bft_overview_type, &overview, out,
				       cell_error_slot(call));
}

static void on_ask(struct cell_call *call, void *userdata)
{
	const struct bft *bft = userdata;

	if (bft->ledger && own_check(bft, call) < 0)
		cell_set_health(call, cell_error(call)->text);
	else if (!bft->ledger && cell_time_now() - bft->missed < MISSED_US)
		cell_set_health(
			call,
			"a cell has found no validator in this mesh; for a lost one, see cell-bft(8)");
	else
		cell_set_health(call, NULL);
}

static size_t voters_count(const struct ledger *ledger)
{
	size_t n = 0;

	for (size_t i = 0; i < ledger->head.n_members; i++)
		n += is_voting(ledger, i);
	return n;
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct bft *bft = self;
	const struct ledger *ledger = bft->ledger;
	struct samples samples;
	const int r = samples_begin(&samples, call, out);

	if (r < 0 || !ledger)
		return r;
	SAMPLE(&samples, GAUGE, "bft_height", "The height of the last block.",
	       ledger->head.height);
	SAMPLE(&samples, GAUGE, "bft_block_age_seconds", "The time since the last block.",
	       silence_ms(ledger) / 1000);
	SAMPLE(&samples, GAUGE, "bft_voters", "Validators with a vote in the last blocks.",
	       voters_count(ledger));
	SAMPLE(&samples, GAUGE, "bft_credits", "The credits of this mesh.",
	       ledger_self(ledger)->credits);
	SAMPLE(&samples, GAUGE, "bft_waiting", "Calls that wait for a block.",
	       bft->writer.n_requests);
	SAMPLE(&samples, COUNTER, "bft_verified_total", "Good signatures that were verified.",
	       ledger->verifier.n_verified);
	SAMPLE(&samples, COUNTER, "bft_starts_total", "Starts of CometBFT.",
	       bft->comet.n_starts);
	return samples.err;
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct ledger *ledger = ((const struct bft *)self)->ledger;
	const char *remedy = "ask the members that `cell bft status` shows as not voting";
	struct checks checks;
	const int r = checks_begin(&checks, call, out);

	if (r < 0 || !ledger || voters_count(ledger) > head_quorum(&ledger->head))
		return r;
	if (ledger->head.n_members == head_quorum(&ledger->head))
		remedy = "found a successor with four members; see cell-bft(7)";
	checks_fail(&checks, "copies",
		    checks_text(&checks, "the ledger %s halts if it loses a validator",
				ledger->charter.name),
		    remedy);
	return checks.err;
}

int health_serve(struct bft *bft, struct cell_call *call)
{
	static const struct ops_metrics_handlers metrics = { .collect = collect };
	static const struct ops_checks_handlers checks = { .report = report };

	health_on_ask(call, on_ask, bft);
	return cell_serve(call, &ops_metrics_service, &metrics, bft)
		       ?: cell_serve(call, &ops_checks_service, &checks, bft);
}
