/* Keys and signatures that ssh-keygen has made. */
#include "registry/trust/key.h"

#include "registry/base/disk.h"
#include "test.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BEGIN    "-----BEGIN SSH SIGNATURE-----\n"
#define END      "\n-----END SSH SIGNATURE-----\n"
#define HEX      "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define WITH_KEY .before = setup, .after = teardown, .timeout_s = 60

static struct cell_error err;
static const char *folder, *key;

/* The output of a shell COMMAND. */
static char *output(const char *command)
{
	size_t len;
	char *text;

	ck_assert_msg(system(string_format("(%s) >out", command)) == 0, "%s", command);
	ck_assert_int_eq(path_read("out", 65536, memory_arena(), &text, &len, &err), 0);
	return text;
}

static void setup(void)
{
	const char *parent = getenv("TMPDIR");

	ck_assert_int_eq(folder_create_temporary(parent ? parent : "/tmp", &folder, &err), 0);
	ck_assert_int_eq(chdir(folder), 0);
	(void)unsetenv("SSH_AUTH_SOCK");
	(void)output("ssh-keygen -q -t ed25519 -N '' -C 'a comment' -f id");
	ck_assert_int_eq(public_key_parse(output("cat id.pub"), &key, &err), 0);
}

static void teardown(void)
{
	ck_assert_int_eq(path_remove(folder, &err), 0);
}

static char *sign(const char *options)
{
	return output(string_format("printf text | ssh-keygen -q -Y sign %s", options));
}

static void accepts(const char *armor)
{
	const char *signer;

	ck_assert_ok(sshsig_verify(armor, "git", "text", 4, &signer, &err), &err);
	ck_assert_str_eq(signer, key);
}

static void refuses(const char *armor, const char *text, const char *cause)
{
	const char *signer = NULL;

	ck_assert_int_eq(sshsig_verify(armor, "git", text, strlen(text), &signer, &err),
			 CELL_UNAUTHENTICATED);
	ck_assert_ptr_null(signer);
	ck_assert_has(err.text, cause);
}

static const char *armored(const uint8_t *blob, size_t len)
{
	char text[512];

	return string_format(BEGIN "%s" END,
			     sodium_bin2base64(text, sizeof text, blob, len,
					       sodium_base64_VARIANT_ORIGINAL));
}

TEST(the_fingerprint_is_that_of_ssh_keygen, WITH_KEY)
{
	ck_assert_str_eq(string_format("256 %s a comment (ED25519)\n",
				       public_key_fingerprint(key)),
			 output("ssh-keygen -lf id.pub"));
}

TEST(accepts_both_hashes, WITH_KEY)
{
	accepts(sign("-f id -n git -O hashalg=sha512"));
	accepts(sign("-f id -n git -O hashalg=sha256"));
}

TEST(refuses_another_text_or_namespace, WITH_KEY)
{
	refuses(sign("-f id -n git"), "text\n", "does not match");
	refuses(sign("-f id -n gits"), "text", "purpose");
}

TEST(refuses_another_type_of_key, WITH_KEY)
{
	(void)output("ssh-keygen -q -t ecdsa -N '' -f other");
	refuses(sign("-f other -n git"), "text", "not ssh-ed25519");
	ck_assert_int_eq(public_key_parse(output("cat other.pub"), &key, &err),
			 CELL_INVALID_ARGUMENT);
}

TEST(refuses_text_around_the_armor, WITH_KEY)
{
	char *armor = sign("-f id -n git");

	refuses(string_format("\n%s", armor), "text", "malformed");
	refuses(string_format("%s%s", armor, armor), "text", "malformed");
	armor[strlen(armor) - 1] = '\0';
	accepts(armor);
}

TEST(refuses_each_changed_bit_and_each_other_length, WITH_KEY)
{
	const char *text = sign("-f id -n git") + strlen(BEGIN);
	uint8_t blob[256] = { 0 };
	size_t len;

	ck_assert_int_eq(sodium_base642bin(blob, sizeof blob, text,
					   strlen(text) - strlen(END), "\n", &len, NULL,
					   sodium_base64_VARIANT_ORIGINAL),
			 0);
	accepts(armored(blob, len));
	for (size_t bit = 0; bit < 8 * len; bit++) {
		blob[bit / 8] ^= 1u << bit % 8;
		refuses(armored(blob, len), "text", "signature");
		blob[bit / 8] ^= 1u << bit % 8;
	}
	for (size_t n = 0; n < sizeof blob; n++)
		if (n != len)
			refuses(armored(blob, n), "text", "malformed");
}

TEST(gives_a_key_one_spelling)
{
	const char *text = string_format(" ED25519:0123456789ABCDEF%s alice\r\n\n", &HEX[16]);

	ck_assert_int_eq(public_key_parse(text, &key, &err), 0);
	ck_assert_str_eq(key, "ed25519:" HEX);
}

TEST(refuses_what_is_not_one_key)
{
	static const char *const texts[] = {
		"",
		HEX,
		"local",
		"ed25519:",
		("ed25519:" HEX "00"),
		("ed25519:" HEX "\ned25519:" HEX),
		"ssh-ed25519",
		"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA==",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		ck_assert_msg(public_key_parse(texts[i], &key, &err) == CELL_INVALID_ARGUMENT,
			      "%s", texts[i]);
}
