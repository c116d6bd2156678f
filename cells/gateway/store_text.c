#include "store_text.h"

#include <assert.h>
#include <cell/cell.h>
#include <cell/internal/dns_name.h>
#include <cell/internal/setting.h>
#include <cell/internal/strbuf.h>
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VARIANT             sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define SIGNATURE_TEXT_SIZE 87

static_assert(SIGNATURE_TEXT_SIZE == sodium_base64_ENCODED_LEN(64, VARIANT));

/* The second word of a line: three states of a member, two of a vote, two of an appointment.
 */
enum state {
	STATE_MEMBER,
	STATE_BLOCKED,
	STATE_REMOVED,
	STATE_PENDING,
	STATE_PROOF,
	STATE_SERVER,
	STATE_EX_SERVER,
	STATES
};

static const char *const state_names[STATES] = { "member", "blocked", "removed",  "pending",
						 "proof",  "server",  "ex-server" };

/* ---- writing -------------------------------------------------------------------- */

static void put_signature(struct strbuf *text, const uint8_t signature[64])
{
	char word[SIGNATURE_TEXT_SIZE];

	strbuf_put(text, " %s", sodium_bin2base64(word, sizeof word, signature, 64, VARIANT));
}

static void put_line(struct strbuf *text, const struct roster_member *member,
		     enum state state)
{
	const struct roster_statement *statement = &member->statement;
	const struct roster_addresses *addresses = &member->card.addresses;
	char key[IDENTITY_TEXT_SIZE], by[IDENTITY_TEXT_SIZE];

	identity_print(key, member->key);
	identity_print(by, statement->by);
	strbuf_put(text, "%s %s %s %s", member->name, state_names[state], key,
		   addresses->n ? addresses->at[0] : "-");
	for (size_t i = 1; i < addresses->n; i++)
		strbuf_put(text, ",%s", addresses->at[i]);
	strbuf_put(text, " %" PRIu32 " %" PRIu64 " %s", statement->version,
		   statement->changed_ms, by);
	put_signature(text, statement->signature);
	strbuf_put(text, " %" PRIu64, member->card.version);
	if (member->card.version)
		put_signature(text, member->card.signature);
	strbuf_put(text, "\n");
}

static void put_member(struct strbuf *text, const struct roster_member *member)
{
	enum state state = member->is_blocked ? STATE_BLOCKED : STATE_MEMBER;

	put_line(text, member, member->statement.is_removed ? STATE_REMOVED : state);
	for (const struct roster_vote *vote = member->votes; vote; vote = vote->next) {
		struct roster_member said = roster_vote_said(member, vote);

		put_line(text, &said, vote->is_proof ? STATE_PROOF : STATE_PENDING);
	}
}

/* The name is for people. */
static void put_appointment(struct strbuf *text, const struct roster *roster,
			    const struct roster_appointment *appointment)
{
	const struct roster_member *member = roster_find(roster, appointment->key);
	enum state state = appointment->has_ended ? STATE_EX_SERVER : STATE_SERVER;
	char key[IDENTITY_TEXT_SIZE], by[IDENTITY_TEXT_SIZE];

	identity_print(key, appointment->key);
	identity_print(by, appointment->by);
	strbuf_put(text, "%s %s %s %" PRIu32 " %s", member ? member->name : "-",
		   state_names[state], key, appointment->version, by);
	put_signature(text, appointment->signature);
	strbuf_put(text, "\n");
}

char *store_print_roster(const struct roster *roster)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct strbuf text = strbuf_new(&arena);

	strbuf_put(
		&text,
		"# The nodes of the mesh; `cell gateway trust` shows and changes them.\n"
		"# name, state, key, addresses, version, time, who says so, signature; time and\n"
		"# signature of the addresses\n%s",
		roster_is_joining(roster) ? "joining\n" : "");
	for (size_t i = 0; i < roster_count(roster); i++)
		put_member(&text, roster_at(roster, i));
	for (size_t i = 0; i < roster_count_appointments(roster); i++)
		put_appointment(&text, roster, roster_appointment_at(roster, i));
	return text.failed ? NULL : strdup(text.text);
}

static const char *const transport_names[] = {
	"auto", [LINK_QUIC] = "quic", [LINK_TLS] = "tls", NULL
};

char *store_print_settings(const struct store_settings *settings)
{
	const char *listen =
		settings->is_listen_overridden ? settings->kept_listen : settings->listen;
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct strbuf text = strbuf_new(&arena);
	char nat[NAT_SETTINGS_TEXT_SIZE];

	strbuf_put(&text, "# Settings of the gateway; `cell gateway listen` changes them.\n");
	if (*listen)
		strbuf_put(&text, "listen = %s\n", listen);
	if (*settings->dns_name)
		strbuf_put(&text, "dns-name = %s\n", settings->dns_name);
	strbuf_put(&text, "discoverable = %s\n", settings->is_discoverable ? "yes" : "no");
	if (settings->transport)
		strbuf_put(&text, "transport = %s\n", transport_names[settings->transport]);
	nat_settings_print(nat, &settings->nat);
	strbuf_put(&text, "%s", nat);
	return text.failed ? NULL : strdup(text.text);
}

/* ---- words ---------------------------------------------------------------------- */

/* Words of a line, one after the other; a word that is missing or wrong is remembered. */
struct words {
	char *at;
	const char *wrong; /* what the first wrong word should have been */
};

static char *word(struct words *words, const char *what)
{
	char *begin = words->at + strspn(words->at, " \t");
	size_t len = strcspn(begin, " \t");

	words->at = begin + len + (begin[len] != '\0');
	begin[len] = '\0';
	if (!len && !words->wrong)
		words->wrong = what;
	return begin;
}

static uint64_t word_number(struct words *words, const char *what, uint64_t max)
{
	const char *text = word(words, what);
	char *end;
	uint64_t value;

	errno = 0;
	value = strtoull(text, &end, 10);
	if ((!isdigit((unsigned char)*text) || *end || errno || value > max) && !words->wrong)
		words->wrong = what;
	return value;
}

static void word_key(struct words *words, const char *what, uint8_t out[IDENTITY_KEY_SIZE])
{
	if (identity_parse(out, word(words, what), NULL) < 0 && !words->wrong)
		words->wrong = what;
}

static void word_signature(struct words *words, const char *what, uint8_t out[64])
{
	const char *text = word(words, what);
	size_t n = 0;

	if ((sodium_base642bin(out, 64, text, strlen(text), NULL, &n, NULL, VARIANT) != 0 ||
	     n != 64) &&
	    !words->wrong)
		words->wrong = what;
}

static enum state word_state(struct words *words)
{
	const char *what = "the state, member or removed", *text = word(words, what);

	for (enum state state = 0; state < STATES; state++)
		if (strcmp(text, state_names[state]) == 0)
			return state;
	if (!words->wrong)
		words->wrong = what;
	return STATE_MEMBER;
}

static void word_addresses(struct words *words, struct roster_addresses *out)
{
	char *text = word(words, "the addresses"), *next, *one;

	if (strcmp(text, "-") == 0)
		return;
	for (one = strtok_r(text, ",", &next); one; one = strtok_r(NULL, ",", &next)) {
		if (out->n == ROSTER_ADDRESSES_MAX || strlen(one) >= ROSTER_ADDRESS_SIZE) {
			words->wrong = words->wrong ? words->wrong : "the addresses";
			return;
		}
		(void)snprintf(out->at[out->n++], ROSTER_ADDRESS_SIZE, "%s", one);
	}
}

/* ---- lines ---------------------------------------------------------------------- */

typedef int line_fn(void *into, char *line, struct cell_error *err);

/* Every line that says something, without white space around it, to FN. */
static int each_line(const char *text, line_fn *fn, void *into, struct cell_error *err)
{
	char line[1024];
	int r = 0;

	for (unsigned number = 1; r == 0 && *text; number++) {
		size_t len = strcspn(text, "\n"), skip = strspn(text, " \t\r");
		size_t end = len;

		while (end > skip && isspace((unsigned char)text[end - 1]))
			end--;
		if (end > skip && text[skip] != '#') {
			if (end - skip >= sizeof line)
				return cell_fail(err, CELL_DATA_LOSS,
						 "%u: longer than %zu bytes", number,
						 sizeof line - 1);
			memcpy(line, text + skip, end - skip);
			line[end - skip] = '\0';
			r = fn(into, line, err);
			if (r < 0)
				return cell_wrap(err, r, "%u", number);
		}
		text += len + (text[len] != '\0');
	}
	return 0;
}

static int words_end(struct words *words, struct cell_error *err)
{
	if (!words->wrong && *words->at)
		words->wrong = "the end of the line";
	if (words->wrong)
		return cell_fail(err, CELL_DATA_LOSS, "%s is missing or invalid",
				 words->wrong);
	return 0;
}

static int appointment_line(struct roster *roster, struct words *words, enum state state,
			    struct cell_error *err)
{
	struct roster_appointment stored = { .has_ended = state == STATE_EX_SERVER };

	word_key(words, "the key", stored.key);
	stored.version = (uint32_t)word_number(words, "the version", INT32_MAX);
	word_key(words, "the signer's key", stored.by);
	word_signature(words, "the signature", stored.signature);
	return words_end(words, err) ?: roster_restore_appointment(roster, &stored, err);
}

static int member_line(void *into, char *line, struct cell_error *err)
{
	struct roster_member member = { 0 };
	struct roster_statement *statement = &member.statement;
	struct words words = { .at = line };
	enum state state;
	char *name;

	if (strcmp(line, "joining") == 0) {
		roster_set_joining(into, true);
		return 0;
	}
	name = word(&words, "the name");
	if (strlen(name) >= sizeof member.name)
		words.wrong = "the name";
	(void)snprintf(member.name, sizeof member.name, "%.63s", name);
	state = word_state(&words);
	if (state >= STATE_SERVER)
		return appointment_line(into, &words, state, err);
	statement->is_removed = state >= STATE_REMOVED;
	member.is_blocked = state == STATE_BLOCKED;
	word_key(&words, "the key", member.key);
	word_addresses(&words, &member.card.addresses);
	statement->version = (uint32_t)word_number(&words, "the version", INT32_MAX);
	statement->changed_ms = word_number(&words, "the time", UINT64_MAX);
	word_key(&words, "the signer's key", statement->by);
	word_signature(&words, "the signature", statement->signature);
	member.card.version = word_number(&words, "the time of the addresses", UINT64_MAX);
	if (member.card.version)
		word_signature(&words, "the signature of the addresses",
			       member.card.signature);
	if (words_end(&words, err) < 0)
		return CELL_DATA_LOSS;
	if (state >= STATE_PENDING)
		return roster_restore_vote(into, &member, state == STATE_PROOF, err);
	return roster_restore(into, &member, err);
}

bool store_parse_transport(enum link_transport *ret_transport, const char *text)
{
	for (size_t i = 0; transport_names[i]; i++) {
		if (strcmp(text, transport_names[i]) != 0)
			continue;
		*ret_transport = (enum link_transport)i;
		return true;
	}
	return false;
}

static int rendezvous_add(struct setting_reader *reader, char *value)
{
	struct cell_error why;

	if (nat_rendezvous_parse(setting_place(reader), value, &why) < 0)
		return setting_fail(reader, "expected KEY ADDRESS: %s", why.text);
	return 0;
}

static int dns_name_check(struct setting_reader *reader, char *value)
{
	return dns_name_is_valid(value) ? 0 : setting_refuse(reader);
}

#define AT(member) SETTING_AT(struct store_settings, member)
#define AUDIENCES  .choices = nat_audience_names + NAT_NOBODY, .min = NAT_NOBODY
static const struct setting rows[] = {
	{ NULL, "listen", SETTING_BUFFER, AT(listen) },
	{ NULL, "dns-name", SETTING_BUFFER, AT(dns_name), .take = dns_name_check,
	  .rule = "a name and a port, such as one.example.org:7411" },
	{ NULL, "discoverable", SETTING_BOOL, AT(is_discoverable) },
	{ NULL, "transport", SETTING_CHOICE, AT(transport), .choices = transport_names },
	{ NULL, "rendezvous", AT(nat), .take = rendezvous_add },
	{ NULL, "keep-alive", SETTING_TIME, AT(nat.options.keep_alive_ms),
	  .unit_ns = SETTING_MS, .min = NAT_KEEP_ALIVE_MIN_MS, .max = NAT_KEEP_ALIVE_MAX_MS },
	{ NULL, "introduce", SETTING_CHOICE, AT(nat.options.introduce), AUDIENCES },
	{ NULL, "relay", SETTING_CHOICE, AT(nat.options.relay), AUDIENCES },
	{ NULL, "relay-rate", SETTING_SIZE, AT(nat.options.relay_rate),
	  .min = NAT_RELAY_RATE_MIN, .max = NAT_RELAY_RATE_MAX },
	/* A size, because files may say "1K". */
	{ NULL, "relay-circuits", SETTING_SIZE, AT(nat.options.relay_circuits), .min = 1,
	  .max = NAT_RELAY_CIRCUITS_MAX, .rule = "a number from 1 to 1024" },
	{ 0 },
};

int store_parse_roster(struct roster *roster, const char *text, struct cell_error *err)
{
	return each_line(text, member_line, roster, err);
}

int store_parse_settings(struct store_settings *ret_settings, const char *path,
			 const char *text, struct cell_error *err)
{
	struct store_settings settings = { 0 };
	struct setting_reader reader = {
		.file = { .path = path, .err = err, .allows_empty = true },
		.rows = rows,
		.page = "cell-gateway(8)",
		.target = &settings,
		.repeat = SETTING_REPEAT_ALWAYS,
	};
	int r = setting_parse(&reader, text, strlen(text));

	if (r == 0)
		*ret_settings = settings;
	return r;
}
