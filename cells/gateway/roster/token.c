#include "token.h"

#include "field.h"

#include <cell/bytes.h>
#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>

/* For a '-' at the beginning: commands would take the token for an option. */
#define OPTION_STAND_IN '.'
#define TEXT_LEN        (TOKEN_TEXT_SIZE - 1)
#define VARIANT         sodium_base64_VARIANT_URLSAFE_NO_PADDING

static_assert(sodium_base64_ENCODED_LEN(sizeof(struct token), VARIANT) == TOKEN_TEXT_SIZE);

/* ---- the text ------------------------------------------------------------------- */

void token_print(char out[TOKEN_TEXT_SIZE], const struct token *token)
{
	sodium_bin2base64(out, TOKEN_TEXT_SIZE, (const uint8_t *)token, sizeof *token,
			  VARIANT);
	if (out[0] == '-')
		out[0] = OPTION_STAND_IN;
}

int token_parse(struct token *ret_token, const char *text, struct cell_error *err)
{
	static const char *const space = " \t\r\n";
	char plain[TOKEN_TEXT_SIZE] = "";
	struct token token;
	size_t len, n = 0;

	text += strspn(text, space);
	len = strcspn(text, space);
	if (len == TEXT_LEN && text[len + strspn(text + len, space)] == '\0')
		memcpy(plain, text, len);
	if (plain[0] == OPTION_STAND_IN)
		plain[0] = '-';
	if (sodium_base642bin((uint8_t *)&token, sizeof token, plain, strlen(plain), NULL, &n,
			      NULL, VARIANT) != 0 ||
	    n != sizeof token)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"not a token: a token has %d letters, digits, '-' and '_' (`cell "
			"gateway invite` makes one)",
			TEXT_LEN);
	*ret_token = token;
	sodium_memzero(&token, sizeof token);
	sodium_memzero(plain, sizeof plain);
	return 0;
}

/* ---- those that are open -------------------------------------------------------- */

static void hash(uint8_t out[32], const uint8_t secret[TOKEN_SECRET_SIZE])
{
	static const char context[] = "cell mesh invitation 1";

	crypto_generichash(out, 32, secret, TOKEN_SECRET_SIZE, (const uint8_t *)context,
			   sizeof context);
}

static void forget(struct tokens *tokens, size_t i)
{
	tokens->open[i] = tokens->open[--tokens->n];
	sodium_memzero(&tokens->open[tokens->n], sizeof tokens->open[0]);
}

size_t tokens_count(struct tokens *tokens, uint64_t now_ms)
{
	for (size_t i = tokens->n; i > 0; i--)
		if (tokens->open[i - 1].ends_ms <= now_ms)
			forget(tokens, i - 1);
	return tokens->n;
}

int tokens_open(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
		uint64_t valid_ms, uint64_t now_ms, struct cell_error *err)
{
	if (valid_ms > TOKEN_VALID_MAX_MS)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "an invitation is valid for at most 7 days");
	if (tokens_count(tokens, now_ms) == TOKENS_MAX)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"%d invitations are open: use one, or wait until one expires",
			TOKENS_MAX);
	hash(tokens->open[tokens->n].hash, secret);
	tokens->open[tokens->n].ends_ms =
		now_ms + (valid_ms ? valid_ms : TOKEN_VALID_DEFAULT_MS);
	tokens->open[tokens->n].is_for_server = false;
	tokens->n++;
	return 0;
}

int tokens_open_for_server(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
			   uint64_t valid_ms, uint64_t now_ms, struct cell_error *err)
{
	int r = tokens_open(tokens, secret, valid_ms, now_ms, err);

	if (r == 0)
		tokens->open[tokens->n - 1].is_for_server = true;
	return r;
}

/* Looks at all of them, and as long at each: time says nothing about how near a guess was. */
static size_t find(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
		   uint64_t now_ms)
{
	size_t found = TOKENS_MAX, n = tokens_count(tokens, now_ms);
	uint8_t wanted[32];

	hash(wanted, secret);
	for (size_t i = 0; i < n; i++)
		if (sodium_memcmp(tokens->open[i].hash, wanted, sizeof wanted) == 0)
			found = i;
	return found;
}

bool tokens_has(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
		uint64_t now_ms)
{
	return find(tokens, secret, now_ms) != TOKENS_MAX;
}

bool tokens_has_for_server(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
			   uint64_t now_ms)
{
	size_t i = find(tokens, secret, now_ms);

	return i != TOKENS_MAX && tokens->open[i].is_for_server;
}

bool tokens_use(struct tokens *tokens, const uint8_t secret[TOKEN_SECRET_SIZE],
		uint64_t now_ms)
{
	size_t i = find(tokens, secret, now_ms);

	if (i == TOKENS_MAX)
		return false;
	forget(tokens, i);
	return true;
}

/* ---- messages ------------------------------------------------------------------- */

/* The last byte of a join request, if it has one after the addresses. */
#define AS_SERVER 1

size_t token_join_encode(const struct token_join *join, uint8_t out[TOKEN_MESSAGE_MAX])
{
	struct cell_writer writer = cell_writer(out, TOKEN_MESSAGE_MAX);

	cell_write_u8(&writer, TOKEN_JOIN);
	field_write_raw(&writer, join->secret, sizeof join->secret);
	field_write_text(&writer, join->name);
	field_write_addresses(&writer, &join->addresses);
	if (join->as_server)
		cell_write_u8(&writer, AS_SERVER);
	return (size_t)(writer.at - out);
}

int token_join_decode(struct token_join *ret_join, const uint8_t *bytes, size_t len,
		      struct cell_error *err)
{
	struct cell_reader reader = cell_reader(bytes, len);
	struct token_join join = { 0 };
	bool is_join = cell_read_u8(&reader) == TOKEN_JOIN;

	field_read_raw(&reader, join.secret, sizeof join.secret);
	field_read_text(&reader, join.name, sizeof join.name);
	field_read_addresses(&reader, &join.addresses);
	join.as_server = reader.at < reader.end;
	if (join.as_server && cell_read_u8(&reader) != AS_SERVER)
		reader.failed = true;
	if (!is_join || !cell_reader_is_done(&reader))
		return cell_fail(err, -EPROTO, "a malformed join request");
	*ret_join = join;
	return 0;
}

size_t token_answer_encode(const struct token_answer *answer, uint8_t out[TOKEN_MESSAGE_MAX])
{
	struct cell_writer writer = cell_writer(out, TOKEN_MESSAGE_MAX);

	cell_write_u8(&writer, TOKEN_ANSWER);
	cell_write_u8(&writer, (uint8_t)cell_status_to_wire(answer->status));
	field_write_text(&writer, answer->text);
	field_write_raw(&writer, answer->welcome, answer->welcome_len);
	return writer.failed ? 0 : (size_t)(writer.at - out);
}

int token_answer_decode(struct token_answer *ret_answer, const uint8_t *bytes, size_t len,
			struct cell_error *err)
{
	struct cell_reader reader = cell_reader(bytes, len);
	struct token_answer answer = { 0 };
	bool is_answer = cell_read_u8(&reader) == TOKEN_ANSWER;

	answer.status = cell_status_from_wire(cell_read_u8(&reader));
	field_read_text(&reader, answer.text, sizeof answer.text);
	answer.welcome_len = (size_t)(reader.end - reader.at);
	answer.welcome = reader.at;
	if (!is_answer || reader.failed || (answer.status != 0) == (answer.welcome_len != 0))
		return cell_fail(err, -EPROTO, "a malformed answer");
	*ret_answer = answer;
	return 0;
}
