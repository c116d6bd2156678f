#include <assert.h>
#include <cell/internal/identity.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PREFIX "ed25519:"

static_assert(IDENTITY_KEY_SIZE == crypto_sign_SEEDBYTES);
static_assert(IDENTITY_KEY_SIZE == crypto_sign_PUBLICKEYBYTES);
static_assert(IDENTITY_TEXT_SIZE ==
	      sizeof PREFIX - 1 +
		      sodium_base64_ENCODED_LEN(IDENTITY_KEY_SIZE,
						sodium_base64_VARIANT_URLSAFE_NO_PADDING));

void identity_from_seed(struct identity *ret_identity, const uint8_t seed[IDENTITY_KEY_SIZE])
{
	uint8_t secret[crypto_sign_SECRETKEYBYTES];

	memmove(ret_identity->seed, seed, IDENTITY_KEY_SIZE);
	crypto_sign_seed_keypair(ret_identity->key, secret, ret_identity->seed);
	sodium_memzero(secret, sizeof secret);
}

/* Whoever can read the seed is this node, for all others. */
static int check_file(int fd, const char *path, struct cell_error *err)
{
	struct stat status;

	if (fstat(fd, &status) < 0)
		return cell_fail(err, -errno, "%s: %s", path, strerror(errno));
	if (!S_ISREG(status.st_mode) || status.st_size != IDENTITY_KEY_SIZE)
		return cell_fail(err, CELL_DATA_LOSS, "%s: not a key of %d bytes: restore it, or remove it for a new identity", path,
				 IDENTITY_KEY_SIZE);
	if (status.st_mode & 077)
		return cell_fail(err, CELL_PERMISSION_DENIED,
				 "%s: others may read it (mode %03o): chmod 600 it, or "
				 "remove it for a new identity",
				 path, (unsigned)status.st_mode & 0777);
	return 0;
}

static int seed_read(uint8_t ret_seed[IDENTITY_KEY_SIZE], const char *path,
		     struct cell_error *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	int r;

	if (fd < 0)
		return cell_fail(err, -errno, "%s: %s", path, strerror(errno));
	r = check_file(fd, path, err);
	if (r == 0 && read(fd, ret_seed, IDENTITY_KEY_SIZE) != IDENTITY_KEY_SIZE)
		r = cell_fail(err, -EIO, "%s: cannot be read", path);
	(void)close(fd);
	return r;
}

/*
 * A whole file appears under PATH, or none; of two programs that do this at a time, the
 * second one finds the first one's (-EEXIST).
 */
static int seed_write(const char *path, const uint8_t seed[IDENTITY_KEY_SIZE],
		      struct cell_error *err)
{
	int r = path_put(path, seed, IDENTITY_KEY_SIZE, 0600, PUT_SYNC | PUT_SYNC_NAME | PUT_NEW);

	return r < 0 ? cell_fail(err, r, "%s: %s", path, strerror(-r)) : 0;
}

static int seed_make(uint8_t ret_seed[IDENTITY_KEY_SIZE], const char *path,
		     struct cell_error *err)
{
	int r;

	randombytes_buf(ret_seed, IDENTITY_KEY_SIZE);
	r = seed_write(path, ret_seed, err);
	return r == -EEXIST ? seed_read(ret_seed, path, err) : r;
}

int identity_load(struct identity *ret_identity, const char *path, struct cell_error *err)
{
	uint8_t seed[IDENTITY_KEY_SIZE];
	int r;

	if (sodium_init() < 0)
		return cell_fail(err, CELL_INTERNAL, "no source of random numbers");
	r = seed_read(seed, path, err);
	if (r == -ENOENT)
		r = seed_make(seed, path, err);
	if (r == 0)
		identity_from_seed(ret_identity, seed);
	sodium_memzero(seed, sizeof seed);
	return r;
}

void identity_wipe(struct identity *identity)
{
	sodium_memzero(identity, sizeof *identity);
}

void identity_sign(uint8_t ret_signature[64], const struct identity *identity,
		   const void *bytes, size_t len)
{
	uint8_t secret[crypto_sign_SECRETKEYBYTES]; /* both halves, one after the other */

	memcpy(secret, identity->seed, IDENTITY_KEY_SIZE);
	memcpy(secret + IDENTITY_KEY_SIZE, identity->key, IDENTITY_KEY_SIZE);
	crypto_sign_detached(ret_signature, NULL, bytes, len, secret);
	sodium_memzero(secret, sizeof secret);
}

bool identity_verify(const uint8_t signature[64], const uint8_t key[IDENTITY_KEY_SIZE],
		     const void *bytes, size_t len)
{
	return crypto_sign_verify_detached(signature, bytes, len, key) == 0;
}

void identity_print(char out[IDENTITY_TEXT_SIZE], const uint8_t key[IDENTITY_KEY_SIZE])
{
	size_t len = sizeof PREFIX - 1;

	memcpy(out, PREFIX, len);
	sodium_bin2base64(out + len, IDENTITY_TEXT_SIZE - len, key, IDENTITY_KEY_SIZE,
			  sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

int identity_parse(uint8_t ret_key[IDENTITY_KEY_SIZE], const char *text,
		   struct cell_error *err)
{
	uint8_t key[IDENTITY_KEY_SIZE];
	size_t len = sizeof PREFIX - 1, n = 0;

	if (strlen(text) != IDENTITY_TEXT_SIZE - 1 || strncmp(text, PREFIX, len) != 0 ||
	    sodium_base642bin(key, sizeof key, text + len, IDENTITY_TEXT_SIZE - 1 - len, NULL,
			      &n, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0 ||
	    n != sizeof key)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.60s' is not a key (" PREFIX " and 43 letters)", text);
	memcpy(ret_key, key, sizeof key);
	return 0;
}
