/*
 * Messages of other nodes about who belongs to the mesh: from members, guests, and hosts that
 * one joins. The first byte says which; after `s`, the rest is statements whose signatures
 * are made right, as a member could make them. Whatever comes, there is one node of a name,
 * this node goes on, and the file that is kept can be read again.
 */
#include "gateway/store_text.h"
#include "gateway/roster/inside.h"
#include "gateway/roster/token.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define PEOPLE 4

static struct identity people[PEOPLE];

static void on_send(void *userdata, const uint8_t *bytes, size_t len)
{
	size_t *n = userdata;

	cell_assert(len >= 2 && len <= ROSTER_RECORD_MAX && (bytes[0] == 1 || bytes[0] == 2));
	cell_assert(++*n < 64);
}

static struct roster *roster_make(void)
{
	struct roster_addresses none = { 0 };
	struct roster *roster;

	for (uint8_t i = 0; i < PEOPLE && !people[PEOPLE - 1].seed[0]; i++)
		identity_from_seed(&people[i],
				   (const uint8_t[IDENTITY_KEY_SIZE]){ (uint8_t)(i + 1) });
	cell_assert(roster_new(&roster, &people[0], "node0", 1000, NULL, NULL, NULL) == 0);
	cell_assert(roster_add(roster, people[1].key, "node1", &none, 2000, NULL, NULL) == 0);
	return roster;
}

static void take(struct roster *roster, const uint8_t *bytes, size_t len)
{
	struct cell_error err = { 0 };
	size_t n = 0;
	int r = roster_take(roster, bytes, len, 5000, on_send, &n, &err);

	cell_assert(r <= 0 && r == err.code);
}

/* Five bytes each: whom, by whom, version, removed or not, name. */
static void take_signed(struct roster *roster, const uint8_t *data, size_t size)
{
	static uint8_t bytes[ROSTER_RECORD_MAX];
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);

	cell_write_u8(&writer, 2);
	cell_write_u8(&writer, 3);
	for (; size >= 5 && writer.end - writer.at >= (long)ITEM_SIZE_MAX;
	     data += 5, size -= 5) {
		struct roster_member said = { .name = { 'n', (char)('0' + data[4] % 10) } };

		memcpy(said.key, people[data[0] % PEOPLE].key, sizeof said.key);
		said.statement.version = 1 + data[2];
		said.statement.is_removed = data[3] & 1;
		said.statement.changed_ms = data[3];
		statement_sign(&said, &people[data[1] % PEOPLE]);
		item_write(&writer, (data[3] & 3) == 3 ? ITEM_VOTE : ITEM_STATEMENT, &said);
	}
	take(roster, bytes, (size_t)(writer.at - bytes));
}

static void names_are_unique(const struct roster *roster)
{
	for (size_t i = 0; i < roster_count(roster); i++) {
		const struct roster_member *member = roster_at(roster, i);

		cell_assert(member->statement.is_removed ||
			    roster_find_name(roster, member->name) == member);
	}
}

static void is_kept(const struct roster *roster)
{
	struct cell_error err;
	struct roster *again;
	char *text = store_print_roster(roster), *twice;

	cell_assert(roster_new(&again, &people[0], roster_self(roster)->name, 1000, NULL,
			       NULL, NULL) == 0);
	cell_assert(text && store_parse_roster(again, text, &err) == 0);
	twice = store_print_roster(again);
	cell_assert(twice && strcmp(text, twice) == 0);
	free(text);
	free(twice);
	roster_free(again);
}

static void take_other(struct roster *roster, const uint8_t *data, size_t size)
{
	uint8_t again[TOKEN_MESSAGE_MAX];
	struct token_answer answer;
	struct token_join join;
	struct cell_error err;

	if (token_join_decode(&join, data, size, &err) == 0)
		cell_assert(token_join_encode(&join, again) == size &&
			    !memcmp(again, data, size));
	if (token_answer_decode(&answer, data, size, &err) == 0) {
		cell_assert((answer.status == 0) == (answer.welcome_len > 0));
		(void)roster_join(roster, people[1].key, answer.welcome, answer.welcome_len,
				  &err);
	}
	(void)roster_join(roster, people[1].key, data, size, &err);
}

static void take_text(struct roster *roster, const uint8_t *data, size_t size)
{
	struct store_settings settings = { 0 };
	struct cell_error err = { 0 };
	char *text = strndup((const char *)data, size);
	int r = store_parse_roster(roster, text, &err);

	cell_assert(r <= 0 && (r == 0 || *err.text));
	if (store_parse_settings(&settings, "gateway.conf", text, &err) == 0)
		cell_assert(strlen(settings.listen) < sizeof settings.listen);
	free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct roster *roster;

	if (!size)
		return 0;
	roster = roster_make();
	switch (*data) {
	case 's': take_signed(roster, data + 1, size - 1); break;
	case 'j': take_other(roster, data + 1, size - 1); break;
	case 't': take_text(roster, data + 1, size - 1); break;
	default: take(roster, data, size);
	}
	cell_assert(roster_self(roster));
	names_are_unique(roster);
	is_kept(roster);
	roster_free(roster);
	return 0;
}
