#include "blob/web/address.h"

#include <cell/internal/path.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

static const struct cell_bytes secret = {
	.at = (const uint8_t *)"0123456789abcdef0123456789abcdef", .len = 32
};
static const struct blob_permit permit = {
	.key = &(struct blob_key){ .program = "album",
				   .bucket = "photos",
				   .name = "a/é ?.jpg" },
	.until_s = 100,
};
static struct cell_arena arena;

static bool is_valid(const char *url, struct cell_bytes key)
{
	struct address address;

	return address_parse(&arena, url, &address) && address_is_signed(&address, key);
}

TEST(an_address_keeps_its_format)
{
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/blob-address-1",
					     getenv("CELL_TOP") ?: ".");
	char *url;
	size_t len;

	ck_assert_int_eq(path_read(path, 1000, &arena, &url, &len, NULL), 0);
	ck_assert(is_valid(url, secret));
	ck_assert_str_eq(address_sign(&arena, &permit, secret), url);
}

TEST(a_sealed_address_keeps_its_format)
{
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/money-blob-address-2",
					     getenv("CELL_TOP") ?: ".");
	const struct cell_bytes other = { .at = secret.at + 1, .len = 32 };
	struct blob_permit hidden = permit;
	struct address address;
	char *url;
	size_t len;

	hidden.hides_name = true;
	ck_assert(is_valid(address_sign(&arena, &hidden, secret), secret));
	ck_assert_int_eq(path_read(path, 1000, &arena, &url, &len, NULL), 0);
	ck_assert_str_eq(address_seal(&arena, &hidden, secret), url);
	ck_assert(address_parse(&arena, url, &address));
	ck_assert_str_eq(address.permit.key->name, "file.jpg");
	ck_assert(!address_unseal(&arena, &address, other));
	ck_assert(address_unseal(&arena, &address, secret));
	ck_assert_str_eq(address.permit.key->name, permit.key->name);
	ck_assert(address_is_signed(&address, secret));
}

TEST(no_byte_of_an_address_can_change)
{
	char *url = cell_arena_strdup(&arena, address_sign(&arena, &permit, secret));

	for (char *at = url; *at; at++) {
		const char was = *at;

		for (int byte = 0; byte < 256; byte++) {
			*at = (char)byte;
			if (is_valid(url, secret) != (*at == was))
				ck_abort_msg("%s", url);
		}
		*at = was;
	}
	ck_assert(!is_valid(url, (struct cell_bytes){ .at = secret.at + 1, .len = 32 }));
	ck_assert(!is_valid(url, (struct cell_bytes){ 0 }));
}

TEST(an_address_ends_in_the_last_tenth_of_its_time)
{
	ck_assert_int_eq(address_until_s(3600, 0), 7200);
	ck_assert_int_eq(address_until_s(3959, 0), 7200);
	ck_assert_int_eq(address_until_s(3960, 0), 7560);
	ck_assert_int_eq(address_until_s(7, 1), 8);
}

TEST(a_type_or_its_family_can_be_required)
{
	ck_assert(address_allows_type("image/*", "IMAGE/png"));
	ck_assert(address_allows_type("text/csv", "text/csv; charset=utf-8"));
	ck_assert(!address_allows_type("image/*", "text/html"));
	ck_assert(!address_allows_type("image/*", "image/png;,text/html"));
	ck_assert(!address_allows_type("text/csv", "text/cs"));
}
