/* Avro as JSON, and back. The texts have ' for ". */
#include "kafka/avro/codec.h"

#include "test.h"

#include <sodium.h>
#include <string.h>

#define RECORD(fields) "{'type':'record','name':'R','fields':[" fields "]}"
#define DECIMAL        "{'type':'bytes','logicalType':'decimal','precision':22,'scale':2}"
#define ENUM           "{'type':'enum','name':'OrderState','symbols':['NEW','PAID']}"
#define NULLS          "{'type':'array','items':'null'}"

static const struct {
	const char *schema;
	const char *json;  /* is encoded; NULL: `hex` must be refused */
	const char *hex;   /* NULL: `json` must be refused */
	const char *again; /* the decoded JSON, if it is another */
} cases[] = {
	{ "'long'", "'-65'", .hex = "8101", .again = "-65" },
	{ "'double'", "'-Infinity'", .hex = "000000000000f0ff" },
	{ "'bytes'", "'AP8='", .hex = "0400ff" },
	{ "'bytes'", "''", .hex = "00" },
	{ "['null','string']", "''", .hex = "0200" },
	{ "{'type':'long','logicalType':'timestamp-millis'}", "'1970-01-01T00:00:00.002Z'",
	  .hex = "04" },
	{ "['long','string']", "'007'", .hex = "0206303037" },
	{ "['float','long']", "16777217", .hex = "0282808010" },
	{ "['float','double']", "0.1", .hex = "029a9999999999b93f" },
	{ DECIMAL, "'1.28'", .hex = "040080" },
	{ DECIMAL, "'-1.28'", .hex = "0280" },
	{ DECIMAL, "'5e-2'", .hex = "0205", .again = "'0.05'" },
	{ "{'type':'fixed','name':'F','size':3,'logicalType':'decimal','precision':4}",
	  "'-2'", .hex = "fffffe" },
	{ ENUM, "'ORDER_STATE_PAID'", .hex = "02", .again = "'PAID'" },
	{ "{'type':'map','values':'int'}", "{'a':1}", .hex = "0202610200" },
	{ RECORD("{'name':'a','type':'bytes','default':'\\u0000\\u00ff'}"), "{}",
	  .hex = "0400ff", .again = "{'a':'AP8='}" },
	{ RECORD("{'name':'a','type':{'type':'record','name':'S','fields':[{'name':'d','type':" DECIMAL
		 "}]}},{'name':'b','type':'S'}"),
	  "{'a':{'d':'0.01'},'b':{'d':'0.02'}}", .hex = "02010202" },

	{ "'float'", .json = "1e39" },
	{ "'int'", .json = "2147483648" },
	{ "'long'", .json = "'18446744073709551615'" },
	{ DECIMAL, .json = "'0.001'" },
	{ DECIMAL, .json = "1e20" },
	{ ENUM, .json = "'NOT_PAID'" },
	{ RECORD("{'name':'a','type':'int'}"), .json = "{}" },
	{ RECORD("{'name':'a','type':'int'}"), .json = "{'a':1,'b':2}" },

	{ "'string'", .hex = "01" },
	{ "'string'", .hex = "feffffff0f" },
	{ "'string'", .hex = "02ff" },
	{ "'int'", .hex = "0000" },
	{ ENUM, .hex = "04" },
	{ NULLS, .hex = "feffffffffff0f00" },
};

static const char *quoted(struct cell_arena *arena, const char *text)
{
	char *copy = cell_arena_strdup(arena, text);

	for (char *at = copy; (at = strchr(at, '\''));)
		*at = '"';
	return copy;
}

static json_t *parsed(struct cell_arena *arena, const char *text)
{
	return text ? json_loads(quoted(arena, text), JSON_DECODE_ANY, NULL) : NULL;
}

TEST(converts_each_type_and_refuses_what_does_not_fit)
{
	struct cell_arena arena = { 0 };

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		json_auto_t *json = parsed(&arena, cases[i].json);
		json_auto_t *again = parsed(&arena, cases[i].again);
		json_auto_t *decoded = NULL;
		const char *hex = cases[i].hex ?: "";
		uint8_t room[32];
		struct cell_bytes wanted = { .at = room }, bytes = { .at = room };
		struct cell_error err = { 0 };
		struct codec *codec;

		(void)sodium_hex2bin(room, sizeof room, hex, strlen(hex), NULL, &wanted.len,
				     NULL);
		ck_assert_msg(codec_new(&codec, quoted(&arena, cases[i].schema), &err) == 0,
			      "%zu: %s", i, err.text);
		if (json) {
			ck_assert_msg(!codec_encode(codec, json, &arena, &bytes, &err) ==
					      !!*hex,
				      "%zu: %s", i, err.text);
			ck_assert_msg(bytes.len == wanted.len &&
					      memcmp(bytes.at, room, bytes.len) == 0,
				      "%zu", i);
		}
		if (*hex) {
			ck_assert_msg(!codec_decode(codec, wanted, &decoded, &err) == !!json,
				      "%zu: %s", i, err.text);
			ck_assert_msg(!json || json_equal(decoded, again ?: json), "%zu", i);
		}
		codec_free(codec);
	}
	cell_arena_deinit(&arena);
}

TEST(refuses_a_record_that_contains_itself)
{
	struct cell_arena arena = { 0 };
	struct codec *codec;

	ck_assert_int_eq(codec_new(&codec, quoted(&arena, RECORD("{'name':'a','type':'R'}")),
				   NULL),
			 CELL_INVALID_ARGUMENT);
	cell_arena_deinit(&arena);
}
