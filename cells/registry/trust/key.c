#include "key.h"

#include "../base/memory.h"

#include <cell/bytes.h>
#include <sodium.h>
#include <string.h>

#define KEY_SIZE    crypto_sign_PUBLICKEYBYTES
#define PREFIX_LEN  (sizeof TRUST_KEY_PREFIX - 1)
#define TYPE        "ssh-ed25519"
#define MAGIC       "SSHSIG"
#define ARMOR_BEGIN "-----BEGIN SSH SIGNATURE-----\n"
#define ARMOR_END   "\n-----END SSH SIGNATURE-----"
/* Room for a signature by a large RSA key, so that the refusal can name the cause. */
#define BLOB_MAX 8192

/* ---- SSH's encoding, RFC 4251: a string has a length of 32 bits, high byte first ---- */

static size_t left(struct cell_reader reader)
{
	return reader.failed ? 0 : (size_t)(reader.end - reader.at);
}

static struct cell_reader string_read(struct cell_reader *reader)
{
	uint32_t len = __builtin_bswap32(cell_read_u32(reader));
	const uint8_t *bytes = cell_read_bytes(reader, len);

	return bytes ? cell_reader(bytes, len) : (struct cell_reader){ .failed = true };
}

static bool string_is(struct cell_reader string, const char *text)
{
	return !string.failed && left(string) == strlen(text) &&
	       memcmp(string.at, text, left(string)) == 0;
}

static void string_write(struct cell_writer *writer, const void *bytes, size_t len)
{
	uint8_t *room;

	cell_write_u32(writer, __builtin_bswap32((uint32_t)len));
	room = cell_write_room(writer, len);
	if (room)
		memcpy(room, bytes, len);
}

/* The SIZE bytes of an Ed25519 key or signature (RFC 8709); NULL if BLOB is none. */
static const uint8_t *blob_open(struct cell_reader blob, size_t size)
{
	struct cell_reader type = string_read(&blob), value = string_read(&blob);

	return string_is(type, TYPE) && left(value) == size && cell_reader_is_done(&blob)
		       ? value.at
		       : NULL;
}

static struct cell_reader base64_decode(uint8_t out[static BLOB_MAX], const char *text,
					size_t len)
{
	size_t n;

	if (sodium_base642bin(out, BLOB_MAX, text, len, "\n", &n, NULL,
			      sodium_base64_VARIANT_ORIGINAL) != 0)
		n = 0;
	return cell_reader(out, n);
}

/* ---- keys ---- */

static const char *key_spell(const uint8_t *key)
{
	char hex[2 * KEY_SIZE + 1];

	return string_format(TRUST_KEY_PREFIX "%s",
			     sodium_bin2hex(hex, sizeof hex, key, KEY_SIZE));
}

static bool hex_decode(uint8_t out[static KEY_SIZE], const char *hex, size_t len)
{
	return len == 2 * KEY_SIZE &&
	       sodium_hex2bin(out, KEY_SIZE, hex, len, NULL, NULL, NULL) == 0;
}

int public_key_parse(const char *text, const char **ret_key, struct cell_error *err)
{
	static const char blanks[] = " \t\r\n";
	const char *first = text + strspn(text, blanks);
	size_t len = strcspn(first, blanks);
	const char *second = first + len + strspn(first + len, blanks);
	const char *rest = first + strcspn(first, "\n");
	const uint8_t *key = NULL;
	uint8_t bytes[BLOB_MAX];

	if (strncmp(first, "-----BEGIN", 10) == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "this looks like a private key; give its .pub file");
	if (strncmp(first, "SHA256:", 7) == 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "this is a fingerprint; give the key or its .pub file");
	if (rest[strspn(rest, blanks)])
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "expected one line with one key");
	if (len == strlen(TYPE) && strncmp(first, TYPE, len) == 0)
		key = blob_open(base64_decode(bytes, second, strcspn(second, blanks)),
				KEY_SIZE);
	else if (strncasecmp(first, TRUST_KEY_PREFIX, PREFIX_LEN) == 0 &&
		 hex_decode(bytes, first + PREFIX_LEN, len - PREFIX_LEN))
		key = bytes;
	if (!key)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "no Ed25519 key: give \"ed25519:\" and 64 hex digits, or a "
				 "line that begins with " TYPE);
	*ret_key = key_spell(key);
	return 0;
}

const char *public_key_fingerprint(const char *key)
{
	uint8_t bytes[KEY_SIZE] = { 0 }, hash[crypto_hash_sha256_BYTES];
	uint8_t blob[4 + sizeof TYPE - 1 + 4 + KEY_SIZE];
	struct cell_writer writer = cell_writer(blob, sizeof blob);
	char text[2 * sizeof hash];

	(void)hex_decode(bytes, key + PREFIX_LEN, strlen(key + PREFIX_LEN));
	string_write(&writer, TYPE, strlen(TYPE));
	string_write(&writer, bytes, sizeof bytes);
	(void)crypto_hash_sha256(hash, blob, sizeof blob);
	return string_format("SHA256:%s",
			     sodium_bin2base64(text, sizeof text, hash, sizeof hash,
					       sodium_base64_VARIANT_ORIGINAL_NO_PADDING));
}

/* ---- signatures: PROTOCOL.sshsig of OpenSSH ---- */

struct sshsig {
	uint8_t bytes[BLOB_MAX];
	struct cell_reader key, space, hash, signature;
};

static bool sshsig_parse(struct sshsig *sig, const char *armor)
{
	struct cell_reader reader;
	const uint8_t *magic;
	const char *end;

	if (strncmp(armor, ARMOR_BEGIN, strlen(ARMOR_BEGIN)) != 0)
		return false;
	armor += strlen(ARMOR_BEGIN);
	end = strstr(armor, ARMOR_END);
	if (!end || (strcmp(end, ARMOR_END) != 0 && strcmp(end, ARMOR_END "\n") != 0))
		return false;
	reader = base64_decode(sig->bytes, armor, (size_t)(end - armor));
	magic = cell_read_bytes(&reader, strlen(MAGIC));
	if (!magic || memcmp(magic, MAGIC, strlen(MAGIC)) != 0 ||
	    __builtin_bswap32(cell_read_u32(&reader)) != 1)
		return false;
	sig->key = string_read(&reader);
	sig->space = string_read(&reader);
	(void)string_read(&reader); /* reserved */
	sig->hash = string_read(&reader);
	sig->signature = string_read(&reader);
	return cell_reader_is_done(&reader) &&
	       (string_is(sig->hash, "sha512") || string_is(sig->hash, "sha256"));
}

static bool sshsig_matches(const struct sshsig *sig, const uint8_t *key, const void *bytes,
			   size_t len)
{
	const uint8_t *signature = blob_open(sig->signature, crypto_sign_BYTES);
	bool is_long = string_is(sig->hash, "sha512");
	uint8_t hash[crypto_hash_sha512_BYTES], data[BLOB_MAX] = MAGIC;
	struct cell_writer writer = cell_writer(data, sizeof data);

	(void)(is_long ? crypto_hash_sha512 : crypto_hash_sha256)(hash, bytes, len);
	(void)cell_write_room(&writer, strlen(MAGIC));
	string_write(&writer, sig->space.at, left(sig->space));
	string_write(&writer, "", 0);
	string_write(&writer, sig->hash.at, left(sig->hash));
	string_write(&writer, hash, is_long ? sizeof hash : crypto_hash_sha256_BYTES);
	return signature && !writer.failed &&
	       crypto_sign_verify_detached(signature, data, (size_t)(writer.at - data),
					   key) == 0;
}

int sshsig_verify(const char *armor, const char *space, const void *bytes, size_t len,
		  const char **ret_key, struct cell_error *err)
{
	const uint8_t *key;
	struct sshsig sig;

	if (!sshsig_parse(&sig, armor))
		return cell_fail(err, CELL_UNAUTHENTICATED, "the SSH signature is malformed");
	key = blob_open(sig.key, KEY_SIZE);
	if (!key)
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the signature is by a key that is not " TYPE);
	if (!string_is(sig.space, space))
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the signature was made for another purpose than '%s'",
				 space);
	if (!sshsig_matches(&sig, key, bytes, len))
		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "the signature does not match the signed text");
	*ret_key = key_spell(key);
	return 0;
}
