#include <cell/internal/identity.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"

static char dir[64], path[80];

static void setup(void)
{
	(void)strcpy(dir, "/tmp/identity-test-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/key", dir);
}

static void teardown(void)
{
	(void)unlink(path);
	ck_assert_int_eq(rmdir(dir), 0); /* nothing but the file was left */
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* The first example of RFC 8032. */
TEST(keys_and_signatures_are_those_of_the_standard)
{
	static const uint8_t seed[] = { 0x9d, 0x61, 0xb1, 0x9d, 0xef, 0xfd, 0x5a, 0x60,
					0xba, 0x84, 0x4a, 0xf4, 0x92, 0xec, 0x2c, 0xc4,
					0x44, 0x49, 0xc5, 0x69, 0x7b, 0x32, 0x69, 0x19,
					0x70, 0x3b, 0xac, 0x03, 0x1c, 0xae, 0x7f, 0x60 };
	static const uint8_t signature_begin[] = { 0xe5, 0x56, 0x43, 0x00, 0xc3, 0x60 };
	struct identity identity;
	uint8_t signature[64];

	identity_from_seed(&identity, seed);
	ck_assert_uint_eq(identity.key[0], 0xd7);
	ck_assert_uint_eq(identity.key[31], 0x1a);
	identity_sign(signature, &identity, "", 0);
	ck_assert_mem_eq(signature, signature_begin, sizeof signature_begin);
}

TEST(a_signature_is_good_for_its_bytes_and_key_alone)
{
	struct identity one, other;
	uint8_t signature[64];

	identity_from_seed(&one, (const uint8_t[IDENTITY_KEY_SIZE]){ 1 });
	identity_from_seed(&other, (const uint8_t[IDENTITY_KEY_SIZE]){ 2 });
	identity_sign(signature, &one, "hello", 5);
	ck_assert(identity_verify(signature, one.key, "hello", 5));
	ck_assert(!identity_verify(signature, one.key, "hellp", 5));
	ck_assert(!identity_verify(signature, one.key, "hell", 4));
	ck_assert(!identity_verify(signature, other.key, "hello", 5));
	signature[7] ^= 1;
	ck_assert(!identity_verify(signature, one.key, "hello", 5));
}

TEST(the_file_is_made_once_for_its_owner_alone)
{
	struct identity made, read;
	struct stat status;

	ck_assert_int_eq(identity_load(&made, path, NULL), 0);
	ck_assert_int_eq(stat(path, &status), 0);
	ck_assert_uint_eq(status.st_mode & 0777, 0600);
	ck_assert_int_eq(identity_load(&read, path, NULL), 0);
	ck_assert_mem_eq(&made, &read, sizeof made);
	identity_wipe(&read);
	ck_assert_mem_eq(&read, &(struct identity){ 0 }, sizeof read);
}

TEST(a_file_that_others_may_read_is_refused)
{
	struct identity identity;
	struct cell_error err;

	ck_assert_int_eq(identity_load(&identity, path, NULL), 0);
	ck_assert_int_eq(chmod(path, 0640), 0);
	ck_assert_int_eq(identity_load(&identity, path, &err), CELL_PERMISSION_DENIED);
	ck_assert_msg(strstr(err.text, path) && strstr(err.text, "640"), "%s", err.text);
}

TEST(a_file_of_another_size_is_no_key_and_stays)
{
	struct identity identity;
	struct cell_error err;
	struct stat status;
	int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);

	ck_assert_int_eq(write(fd, "short", 5), 5);
	(void)close(fd);
	ck_assert_int_eq(identity_load(&identity, path, &err), CELL_DATA_LOSS);
	ck_assert_ptr_nonnull(strstr(err.text, path));
	ck_assert_int_eq(stat(path, &status), 0);
	ck_assert_int_eq(status.st_size, 5);
}

TEST(where_no_file_can_be_made_is_said)
{
	struct identity identity;
	struct cell_error err;
	char elsewhere[100];

	(void)snprintf(elsewhere, sizeof elsewhere, "%s/none/key", dir);
	ck_assert_int_eq(identity_load(&identity, elsewhere, &err), -ENOENT);
	ck_assert_ptr_nonnull(strstr(err.text, elsewhere));
}

TEST(the_text_of_a_key_is_read_back)
{
	struct identity identity;
	char text[IDENTITY_TEXT_SIZE];
	uint8_t key[IDENTITY_KEY_SIZE];

	identity_from_seed(&identity, (const uint8_t[IDENTITY_KEY_SIZE]){ 3 });
	identity_print(text, identity.key);
	ck_assert_uint_eq(strlen(text), IDENTITY_TEXT_SIZE - 1);
	ck_assert_int_eq(identity_parse(key, text, NULL), 0);
	ck_assert_mem_eq(key, identity.key, sizeof key);
}

TEST(what_is_no_key_is_refused, .times = 7)
{
	static const char *const texts[] = {
		"",
		"ed25519:",
		"ed25519:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",   /* a letter less */
		"ed25519:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA", /* and one more */
		"ed25518:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
		"ed25519:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA/", /* not of this alphabet
									*/
		"ed25519:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAB", /* more than 32 bytes
									*/
	};
	uint8_t key[IDENTITY_KEY_SIZE];

	ck_assert_int_eq(identity_parse(key, texts[_i], NULL), CELL_INVALID_ARGUMENT);
}
