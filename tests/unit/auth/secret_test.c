#include "test.h"

#include "auth/users/secret.h"

#include <sodium.h>

#define HEX                                                                                  \
	"01010101010101010101010101010101"                                                   \
	"020202020202020202020202020202020202020202020202"

/* Tables keep these, so they may never change. Python's hashlib.blake2b made them. */
TEST(finds_the_id_and_hash_of_a_stored_key)
{
	struct secret key;
	char hash[65];

	ck_assert(secret_parse(&key, SECRET_KEY, "cell_key_" HEX));
	ck_assert_str_eq(key.id, "584a252ede5dbbf8eabb58eb");
	ck_assert_str_eq(sodium_bin2hex(hash, sizeof hash, key.hash, sizeof key.hash),
			 "6cb7badfa87d529ecbac8bd93b518046a544e31ae79a6f4c209a35dc286dd1ab");
}

TEST(another_kind_or_tail_has_the_same_id_and_does_not_match)
{
	struct secret cookie, refresh, next;

	ck_assert(secret_parse(&cookie, SECRET_COOKIE, "cell_cookie_" HEX));
	ck_assert(secret_parse(&refresh, SECRET_REFRESH, "cell_refresh_" HEX));
	next = secret_make(SECRET_REFRESH, refresh.stem, (uint8_t[SECRET_TAIL_BYTES]){ 3 });
	ck_assert_str_eq(cookie.id, refresh.id);
	ck_assert_str_eq(next.id, refresh.id);
	ck_assert(secret_matches(&refresh, refresh.hash));
	ck_assert(!secret_matches(&cookie, refresh.hash));
	ck_assert(!secret_matches(&next, refresh.hash));
}

TEST(refuses_other_texts)
{
	static const char *const texts[] = { "", "cell_key_", "cell_key_" HEX "0",
					     "cell_reset_" HEX, HEX };
	struct secret key;

	for (size_t i = 0; i < COUNT(texts); i++)
		ck_assert_msg(!secret_parse(&key, SECRET_KEY, texts[i]), "%s", texts[i]);
}

TEST(reads_the_schemes_bearer_and_token)
{
	ck_assert_str_eq(bearer_of("bearer  abc"), "abc");
	ck_assert_str_eq(bearer_of("Token abc"), "abc");
	ck_assert_ptr_null(bearer_of("Basic abc"));
	ck_assert_ptr_null(bearer_of("Bearer"));
}
