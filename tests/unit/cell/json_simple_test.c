/* The short way of parsing gives jansson's value, or none. */
#include "chance.h"
#include "test.h"

#include <cell/internal/json/parts.h>
#include <stdlib.h>
#include <string.h>

static const char *const documents[] = {
	"{\"text\":\"0123456789abcdef\",\"number\":7}",
	" { \"a\" : [ 1 , -20 , 0 , true , false , null ] ,\r\n\t\"b\" : { } , \"\" : [ ] } ",
	"[\"é я € 😀 \x7f\",{\"a\":{\"b\":1,\"ключ\":\"\"},\"b\":2}]",
	"-999999999999999999",
	"\"a\"",
	"[\"a\\n\\t\\r \\\"é\\\" \\/\\\\\",\"\\n\"]",
};

/* Returns whether TEXT took the short way. */
static bool is_simple(const char *text, size_t len)
{
	char *exact = memcpy(malloc(len + !len), text, len);
	json_t *simple = json_parse_simple(exact, len);
	json_t *full = json_loadb(exact, len, JSON_REJECT_DUPLICATES | JSON_DECODE_ANY, NULL);
	bool is_taken = simple;

	if (simple && !json_equal(simple, full))
		ck_abort_msg("%.*s", (int)len, text);
	json_decref(simple);
	json_decref(full);
	free(exact);
	return is_taken;
}

TEST(common_documents_take_the_short_way)
{
	for (size_t i = 0; i < sizeof documents / sizeof *documents; i++)
		ck_assert_msg(is_simple(documents[i], strlen(documents[i])), "%s",
			      documents[i]);
}

TEST(the_rest_is_left_to_jansson)
{
	static const char *const texts[] = {
		"-0",
		"01",
		"1.0",
		"1e2",
		"9223372036854775808",
		"\"\\u0041\"",
		"\"\t\"",
		"[1,]",
		"{\"a\":1,\"a\":1}",
		"\"\xed\xa0\x80\"",
		"\"\xc0\x80\"",
		"\"\xf4\x90\x80\x80\"",
		"truefalse",
		"1 1",
		"- 1",
		"[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		ck_assert_msg(!is_simple(texts[i], strlen(texts[i])), "%s", texts[i]);
}

TEST(changed_documents_give_the_value_of_jansson_or_none, .timeout_s = 60)
{
	static const char signs[] = "{}[],:\"\\ \n-+.e0019ab";
	unsigned n_simple = 0;

	for (int i = 0; i < 100000; i++) {
		const char *document = documents[draw(sizeof documents / sizeof *documents)];
		size_t len = strlen(document);
		char text[128];

		memcpy(text, document, len);
		for (uint64_t changes = 1 + draw(2); changes > 0; changes--) {
			size_t at = draw(len);

			if (draw_percent(25))
				memmove(text + at, text + at + 1, --len - at);
			else if (draw_percent(20))
				text[at] = (char)draw(256);
			else
				text[at] = signs[draw(sizeof signs)];
		}
		n_simple += is_simple(text, draw_percent(10) ? draw(len) : len);
	}
	ck_assert_uint_gt(n_simple, 10000);
}
