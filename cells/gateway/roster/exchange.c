/* Records between two members: digests, answers, welcomes. */
#include "inside.h"
#include "succession.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

enum record { RECORD_DIGEST = 1, RECORD_ANSWER = 2, RECORD_WELCOME = 3 };
#define HEAD_SIZE 2
/* Of a digest: it answers one, and wants no digest back. Its sender is joining, and waits
 * for the last record of an answer even if there is nothing in it. */
#define FLAG_IS_REPLY   1
#define FLAG_IS_JOINING 2
/* Its sender takes votes, or appointments; older gateways do not. */
#define FLAG_TAKES_VOTES        4
#define FLAG_TAKES_APPOINTMENTS 16
/* It follows a member to a new key. */
#define FLAG_TAKES_SUCCESSIONS 32
/* It has pending votes or appointments. A digest does not show these, so it wants one back.
 */
#define FLAG_HAS_MORE 8
/* Of an answer: it ends with this record; all of it is in this record. */
#define FLAG_IS_LAST  1
#define FLAG_IS_WHOLE 2

/* ---- digests -------------------------------------------------------------------- */

/* What tells whether two have the same about a node. */
struct summary {
	uint8_t key[8]; /* how it begins */
	uint32_t state; /* of two, the greater is newer */
	uint32_t sum;
	uint64_t card;
};
#define SUMMARY_SIZE 24

static_assert(HEAD_SIZE + ROSTER_MAX * SUMMARY_SIZE <= ROSTER_RECORD_MAX);

static struct summary summary_of(const struct roster_member *member)
{
	struct summary summary = {
		.state = member->statement.version * 2 + member->statement.is_removed,
		.sum = statement_sum(member),
		.card = member_is_active(member) ? member->card.version : 0,
	};

	memcpy(summary.key, member->key, sizeof summary.key);
	return summary;
}

static struct summary summary_read(struct cell_reader *reader)
{
	struct summary summary = { 0 };
	const uint8_t *key = cell_read_bytes(reader, sizeof summary.key);

	if (key)
		memcpy(summary.key, key, sizeof summary.key);
	summary.state = cell_read_u32(reader);
	summary.sum = cell_read_u32(reader);
	summary.card = cell_read_u64(reader);
	return summary;
}

static size_t digest_write(const struct roster *roster, uint8_t flags,
			   uint8_t out[ROSTER_RECORD_MAX])
{
	struct cell_writer writer = cell_writer(out, ROSTER_RECORD_MAX);

	flags |= FLAG_TAKES_VOTES | FLAG_TAKES_APPOINTMENTS | FLAG_TAKES_SUCCESSIONS;
	if (roster->n_appointments)
		flags |= FLAG_HAS_MORE;
	for (size_t i = 0; i < roster->n; i++)
		if (roster_signed(roster->members[i]))
			flags |= FLAG_HAS_MORE;
	cell_write_u8(&writer, RECORD_DIGEST);
	cell_write_u8(&writer, flags | (roster->is_joining ? FLAG_IS_JOINING : 0));
	for (size_t i = 0; i < roster->n; i++) {
		struct summary summary = summary_of(roster->members[i]);
		uint8_t *key = cell_write_room(&writer, sizeof summary.key);

		if (key)
			memcpy(key, summary.key, sizeof summary.key);
		cell_write_u32(&writer, summary.state);
		cell_write_u32(&writer, summary.sum);
		cell_write_u64(&writer, summary.card);
	}
	return (size_t)(writer.at - out);
}

size_t roster_digest(const struct roster *roster, uint8_t out[ROSTER_RECORD_MAX])
{
	return digest_write(roster, 0, out);
}

bool roster_digest_takes_successions(const uint8_t *bytes, size_t len)
{
	return len >= HEAD_SIZE && bytes[0] == RECORD_DIGEST &&
	       bytes[1] & FLAG_TAKES_SUCCESSIONS;
}

/* ---- answering ------------------------------------------------------------------ */

/* What the other lacks, by our places: bit N of a byte is the item. */
struct lack {
	uint8_t of[ROSTER_MAX];
	bool is_ours; /* the other has what we lack */
};
#define LACKS_STATEMENT 1
#define LACKS_REMOVAL   2
#define LACKS_CARD      4

static uint8_t lacks(const struct roster_member *member, const struct summary *theirs,
		     bool *is_ours)
{
	struct summary ours = summary_of(member);
	bool differs = ours.state == theirs->state && ours.sum != theirs->sum;
	uint8_t lack = 0;

	if (ours.state > theirs->state || differs)
		lack = member->statement.is_removed ? LACKS_REMOVAL : LACKS_STATEMENT;
	if (ours.card > theirs->card)
		lack |= LACKS_CARD;
	if (theirs->state > ours.state || differs || theirs->card > ours.card)
		*is_ours = true;
	return lack;
}

/* Both lists are in order; one that is not only makes us send too much. */
static void compare(const struct roster *roster, struct cell_reader reader, struct lack *lack)
{
	struct summary theirs = { 0 };
	bool has_theirs = false;

	*lack = (struct lack){ 0 };
	for (size_t i = 0; i < roster->n; i++) {
		const struct roster_member *member = roster->members[i];
		struct summary nothing = { 0 };
		int order = 1;

		while (order > 0 && (has_theirs || reader.at < reader.end)) {
			if (!has_theirs)
				theirs = summary_read(&reader);
			order = memcmp(member->key, theirs.key, sizeof theirs.key);
			/* One that we have never heard of. */
			lack->is_ours = lack->is_ours || order > 0;
			has_theirs = order < 0;
		}
		lack->of[i] = lacks(member, order == 0 ? &theirs : &nothing, &lack->is_ours);
	}
	lack->is_ours = lack->is_ours || has_theirs || reader.at < reader.end;
}

struct answer {
	struct cell_writer writer;
	uint8_t *bytes;
	size_t n_sent;
	uint64_t now_ms;
	roster_send_fn *send;
	void *userdata;
};

static void answer_begin(struct answer *answer)
{
	answer->writer = cell_writer(answer->bytes, ROSTER_RECORD_MAX);
	cell_write_u8(&answer->writer, RECORD_ANSWER);
	cell_write_u8(&answer->writer, 0);
}

static void answer_send(struct answer *answer, uint8_t flags)
{
	answer->bytes[1] = flags;
	answer->send(answer->userdata, answer->bytes,
		     (size_t)(answer->writer.at - answer->bytes));
	answer->n_sent++;
}

/* Where the next item fits. */
static struct cell_writer *answer_room(struct answer *answer)
{
	if ((size_t)(answer->writer.end - answer->writer.at) < ITEM_SIZE_MAX) {
		answer_send(answer, 0);
		answer_begin(answer);
	}
	return &answer->writer;
}

static void answer_add(struct answer *answer, enum item item,
		       const struct roster_member *member)
{
	item_write(answer_room(answer), item, member);
}

static void answer_end(struct answer *answer, bool is_awaited)
{
	bool is_empty = answer->writer.at == answer->bytes + HEAD_SIZE;

	if (!is_empty || is_awaited)
		answer_send(answer, FLAG_IS_LAST | (answer->n_sent ? 0 : FLAG_IS_WHOLE));
}

/*
 * Confirm a removal that is done here. The mesh may have changed so much since then that its
 * signers are no majority for the other gateway. No node confirms its own: that is leaving.
 */
static void answer_confirm(struct answer *answer, const struct roster *roster, enum item item,
			   struct roster_member said)
{
	if (keys_are_equal(said.key, roster->identity->key))
		return;
	if (item == ITEM_STATEMENT) /* it is still removed */
		said.statement.changed_ms = time_next(&said, answer->now_ms);
	statement_sign(&said, roster->identity);
	answer_add(answer, item, &said);
}

/* A node that has joined again needs its proof, too: it may have another name now. */
static void answer_votes(struct answer *answer, const struct roster *roster,
			 const struct roster_member *member, bool lacks_proof)
{
	bool is_confirmed = !member_is_active(member);

	for (const struct roster_vote *vote = member->votes; vote; vote = vote->next) {
		struct roster_member said;

		if (vote->is_proof && !lacks_proof)
			continue;
		said = roster_vote_said(member, vote);
		answer_add(answer, ITEM_VOTE, &said);
		if (vote->is_proof && !is_confirmed &&
		    vote->statement.version < member->statement.version) {
			answer_confirm(answer, roster, ITEM_VOTE, said);
			is_confirmed = true;
		}
	}
}

/* FLAGS are those of the digest. */
static void answer(const struct roster *roster, const struct lack *lack, uint8_t flags,
		   struct answer *answer)
{
	answer_begin(answer);
	for (uint8_t bit = LACKS_STATEMENT; bit <= LACKS_CARD; bit <<= 1)
		for (size_t i = 0; i < roster->n; i++) {
			if (!(lack->of[i] & bit))
				continue;
			answer_add(answer, bit == LACKS_CARD ? ITEM_CARD : ITEM_STATEMENT,
				   roster->members[i]);
			if (bit == LACKS_REMOVAL)
				answer_confirm(answer, roster, ITEM_STATEMENT,
					       *roster->members[i]);
		}
	for (size_t i = 0; flags & FLAG_TAKES_VOTES && i < roster->n; i++)
		answer_votes(answer, roster, roster->members[i],
			     lack->of[i] & ~LACKS_CARD && !(flags & FLAG_IS_JOINING));
	for (size_t i = 0; flags & FLAG_TAKES_APPOINTMENTS && i < roster->n_appointments; i++)
		appointment_write(answer_room(answer), &roster->appointments[i]);
	answer_end(answer, flags & FLAG_IS_JOINING);
}

static int take_digest(struct roster *roster, uint8_t flags, struct cell_reader reader,
		       uint64_t now_ms, roster_send_fn *send, void *userdata,
		       struct cell_error *err)
{
	struct lack lack;

	if ((reader.end - reader.at) % SUMMARY_SIZE)
		return cell_fail(err, -EPROTO, "a malformed digest of the roster");
	compare(roster, reader, &lack);
	answer(roster, &lack, flags,
	       &(struct answer){ .bytes = roster->record,
				 .now_ms = now_ms,
				 .send = send,
				 .userdata = userdata });
	if ((lack.is_ours || flags & FLAG_HAS_MORE) && !(flags & FLAG_IS_REPLY))
		send(userdata, roster->record,
		     digest_write(roster, FLAG_IS_REPLY, roster->record));
	return 0;
}

/* ---- taking an answer ----------------------------------------------------------- */

#define ITEMS_MAX (ROSTER_RECORD_MAX / (1 + 2 * IDENTITY_KEY_SIZE))

struct heap {
	struct cell_reader reader;
	uint64_t now_ms;
	bool is_heard[ITEMS_MAX];
};

/* Any item of an answer. */
struct said {
	enum item item;
	struct roster_member member;
	struct roster_appointment appointment;
};

static int said_read(struct cell_reader *reader, struct said *ret_said,
		     struct cell_error *err)
{
	*ret_said = (struct said){ .item = ITEM_APPOINTMENT };
	if (appointment_is_next(*reader))
		return appointment_read(reader, &ret_said->appointment, err);
	return item_read(reader, &ret_said->item, &ret_said->member, err);
}

static int said_hear(struct roster *roster, const struct said *said, enum turn turn,
		     uint64_t now_ms, struct cell_error *err)
{
	if (said->item == ITEM_APPOINTMENT)
		return servers_hear(roster, &said->appointment, turn, err);
	if (said->item == ITEM_VOTE)
		return roster_hear_vote(roster, &said->member, turn, err);
	return roster_hear(roster, &said->member, turn, now_ms, err);
}

/* One look at all statements that were not heard. */
static int take_statements(struct roster *roster, struct heap *heap, enum turn turn,
			   bool *ret_has_news, struct cell_error *err)
{
	struct cell_reader reader = heap->reader;
	int r = 0;

	*ret_has_news = false;
	for (size_t i = 0; r >= 0 && reader.at < reader.end; i++) {
		struct said said;

		r = said_read(&reader, &said, err);
		if (r < 0 || heap->is_heard[i] || said.item == ITEM_CARD)
			continue;
		r = said_hear(roster, &said, turn, heap->now_ms, err);
		heap->is_heard[i] = r == HEARD;
		*ret_has_news = *ret_has_news || r == HEARD;
	}
	if (turn != TURN_ADDED && votes_count(roster))
		*ret_has_news = true;
	return r < 0 ? r : 0;
}

static int take_cards(struct roster *roster, struct cell_reader reader,
		      struct cell_error *err)
{
	int r = 0;

	while (r == 0 && reader.at < reader.end) {
		struct said said;

		r = said_read(&reader, &said, err);
		if (r == 0 && said.item == ITEM_CARD)
			r = roster_hear_card(roster, &said.member, err);
	}
	return r;
}

static int take_answer(struct roster *roster, uint8_t flags, struct cell_reader reader,
		       uint64_t now_ms, struct cell_error *err)
{
	bool is_whole = flags & FLAG_IS_WHOLE && !roster->is_joining, has_news;
	struct heap heap = { .reader = reader, .now_ms = now_ms };
	int r = 0;

	for (enum turn turn = TURN_ADDED;
	     r == 0 && turn <= (is_whole ? TURN_DOUBTS : TURN_ALL); turn++)
		do
			r = take_statements(roster, &heap, turn, &has_news, err);
		while (r == 0 && has_news);
	r = r ? r : take_cards(roster, reader, err);
	if (r == 0 && flags & FLAG_IS_LAST && roster->is_joining) {
		roster->is_joining = false;
		roster->revision++;
	}
	return r;
}

int roster_take(struct roster *roster, const uint8_t *bytes, size_t len, uint64_t now_ms,
		roster_send_fn *send, void *userdata, struct cell_error *err)
{
	struct cell_reader reader = cell_reader(bytes, len);
	uint8_t record = cell_read_u8(&reader), flags = cell_read_u8(&reader);

	if (!reader.failed && len <= ROSTER_RECORD_MAX && record == RECORD_DIGEST)
		return take_digest(roster, flags, reader, now_ms, send, userdata, err);
	if (!reader.failed && len <= ROSTER_RECORD_MAX && record == RECORD_ANSWER)
		return take_answer(roster, flags, reader, now_ms, err);
	return cell_fail(err, -EPROTO, "a malformed roster record of %zu bytes", len);
}

/* ---- joining -------------------------------------------------------------------- */

size_t roster_welcome(const struct roster *roster, const uint8_t key[IDENTITY_KEY_SIZE],
		      uint8_t out[ROSTER_RECORD_MAX])
{
	struct cell_writer writer = cell_writer(out, ROSTER_RECORD_MAX);
	const struct roster_member *guest = roster_find(roster, key);
	struct roster_member self = *roster_self(roster), other;

	if (!member_is_active(guest))
		return 0;
	other = *guest;
	statement_sign(&self, roster->identity);
	statement_sign(&other, roster->identity);
	cell_write_u8(&writer, RECORD_WELCOME);
	cell_write_u8(&writer, 0);
	item_write(&writer, ITEM_STATEMENT, &self);
	item_write(&writer, ITEM_STATEMENT, &other);
	if (self.card.version)
		item_write(&writer, ITEM_CARD, &self);
	for (size_t i = 0; roster_is_server(roster, key) && i < roster->n_appointments; i++)
		if (roster_is_server(roster, roster->appointments[i].key))
			appointment_write(&writer, &roster->appointments[i]);
	return (size_t)(writer.at - out);
}

struct welcome {
	struct roster_member inviter, self;
	struct roster_appointment servers[ROSTER_SERVERS_MAX];
	size_t n_servers;
};

/* The two statements, in order; the inviter's card; the servers. RET begins as zeros. */
static int welcome_read(struct welcome *ret, const uint8_t *bytes, size_t len,
			struct cell_error *err)
{
	struct cell_reader reader = cell_reader(bytes, len);
	uint8_t record = cell_read_u8(&reader);
	enum item first, second, third = ITEM_CARD;
	int r;

	(void)cell_read_u8(&reader);
	r = record == RECORD_WELCOME ? item_read(&reader, &first, &ret->inviter, err)
				     : -EPROTO;
	r = r ? r : item_read(&reader, &second, &ret->self, err);
	if (r == 0 && reader.at < reader.end && !appointment_is_next(reader))
		r = item_read(&reader, &third, &ret->inviter, err);
	while (r == 0 && reader.at < reader.end && ret->n_servers < ROSTER_SERVERS_MAX)
		r = appointment_read(&reader, &ret->servers[ret->n_servers++], err);
	if (r == 0 && (first != ITEM_STATEMENT || second != ITEM_STATEMENT ||
		       third != ITEM_CARD || !cell_reader_is_done(&reader)))
		r = -EPROTO;
	return r;
}

static bool is_welcome(const struct roster *roster, const struct roster_member *inviter,
		       const struct roster_member *self, const uint8_t key[IDENTITY_KEY_SIZE])
{
	return memcmp(inviter->key, key, IDENTITY_KEY_SIZE) == 0 &&
	       memcmp(inviter->statement.by, key, IDENTITY_KEY_SIZE) == 0 &&
	       memcmp(self->key, roster->identity->key, IDENTITY_KEY_SIZE) == 0 &&
	       memcmp(self->statement.by, key, IDENTITY_KEY_SIZE) == 0 &&
	       member_is_active(inviter) && member_is_active(self) &&
	       strcmp(self->name, roster_self(roster)->name) == 0 &&
	       statement_verify(inviter) && statement_verify(self) &&
	       (!inviter->card.version || card_verify(inviter));
}

static int welcome_take(const struct roster *roster, const uint8_t *inviter,
			const uint8_t *bytes, size_t len, struct welcome *ret_welcome,
			struct cell_error *err)
{
	*ret_welcome = (struct welcome){ 0 };
	if (welcome_read(ret_welcome, bytes, len, err) < 0 ||
	    !is_welcome(roster, &ret_welcome->inviter, &ret_welcome->self, inviter))
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the inviting node did not answer with a welcome");
	return 0;
}

int roster_join(struct roster *roster, const uint8_t inviter[IDENTITY_KEY_SIZE],
		const uint8_t *bytes, size_t len, struct cell_error *err)
{
	struct welcome welcome;
	int r = welcome_take(roster, inviter, bytes, len, &welcome, err);

	return r ?: roster_begin_anew(roster, &welcome.inviter, &welcome.self, err);
}

static bool welcome_appoints(const struct welcome *welcome)
{
	bool has_inviter = false, has_self = false;

	for (size_t i = 0; i < welcome->n_servers; i++) {
		const struct roster_appointment *server = &welcome->servers[i];

		if (server->has_ended || !appointment_verify(server))
			return false;
		has_inviter |= keys_are_equal(server->key, welcome->inviter.key);
		has_self |= keys_are_equal(server->key, welcome->self.key);
	}
	return has_inviter && has_self;
}

/* A node that was removed may not know it. It has then just joined at another time. */
static bool is_member_already(const struct roster *roster, const struct welcome *welcome)
{
	const struct roster_member *self = roster_self(roster);

	return roster_trusts(roster, welcome->inviter.key) && member_is_active(self) &&
	       self->statement.changed_ms == welcome->self.statement.changed_ms;
}

int roster_join_as_server(struct roster *roster, const uint8_t inviter[IDENTITY_KEY_SIZE],
			  const uint8_t *bytes, size_t len, struct cell_error *err)
{
	struct welcome welcome;
	int r = welcome_take(roster, inviter, bytes, len, &welcome, err);

	if (r < 0)
		return r;
	if (!welcome_appoints(&welcome))
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the inviting node did not make this one a server");
	if (!is_member_already(roster, &welcome))
		r = roster_begin_anew(roster, &welcome.inviter, &welcome.self, err);
	/* As a plain member, it may have believed anybody. */
	roster->n_appointments = 0;
	for (size_t i = 0; r == 0 && i < welcome.n_servers; i++)
		r = servers_put(roster, &welcome.servers[i], err);
	return r;
}

size_t statement_record(const struct roster_member *said, uint8_t out[ROSTER_RECORD_MAX])
{
	struct cell_writer writer = cell_writer(out, ROSTER_RECORD_MAX);

	cell_write_u8(&writer, RECORD_ANSWER);
	cell_write_u8(&writer, 0);
	item_write(&writer, ITEM_STATEMENT, said);
	return (size_t)(writer.at - out);
}

size_t roster_leave(struct roster *roster, uint64_t now_ms, uint8_t out[ROSTER_RECORD_MAX])
{
	struct roster_member *self = roster_entry(roster, roster->identity->key),
			     said = vote_sign(roster, self, now_ms);

	roster_forget_others(roster);
	roster->is_joining = false;
	/* Newer than what was just said, which may reach somebody who joins us meanwhile. */
	roster_state(roster, self, version_next(&said), false, now_ms);
	return statement_record(&said, out);
}
