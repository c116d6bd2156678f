/*
 * The key file, cell-keys(5): a line "cell-seal 1", a line "NUMBER HEX" for each key, oldest
 * first, and a line "sum HEX" over all before it, so that a file that was cut or changed is
 * not taken for keys that open nothing.
 */
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>

#include "seal.h"

#define HEAD         "cell-seal 1\n"
#define HEAD_MERGED  "cell-seal 2\n" /* several keys may have one number */
#define SUM_BYTES    16
#define KEY_LINE_MAX (10 + 1 + 2 * SEAL_KEY_BYTES + 1)
#define KEY_FILE_MAX                                                                         \
	(sizeof HEAD + (size_t)SEAL_KEYS_MAX * KEY_LINE_MAX + 4 + 2 * SUM_BYTES + 1)

static void free_secret(char **text)
{
	sodium_free(*text);
}

/* ---- reading ---- */

static int damaged(const char *path, const char *why, struct cell_error *err)
{
	return cell_fail(err, CELL_DATA_LOSS, "the key file '%s' %s", path, why);
}

/* Hex digits for exactly LEN bytes at AT and behind them a newline; where that ends, or NULL.
 */
static const char *take_hex(const char *at, uint8_t *bytes, size_t len)
{
	size_t n = 0;
	const char *end;

	if (sodium_hex2bin(bytes, len, at, strnlen(at, 2 * len), NULL, &n, &end) != 0 ||
	    n != len || *end != '\n')
		return NULL;
	return end + 1;
}

/* The line of one key; NULL if it is none. */
static const char *take_key(struct seal_keys *keys, const char *at, bool is_merged)
{
	uint32_t last = keys->n ? keys->key[keys->n - 1].number : 0;
	struct seal_key *key = &keys->key[keys->n];
	unsigned long number;
	char *end;

	if (keys->n == SEAL_KEYS_MAX || *at < '1' || *at > '9')
		return NULL;
	number = strtoul(at, &end, 10);
	if (number > UINT32_MAX || number < last || (number == last && !is_merged) ||
	    *end != ' ')
		return NULL;
	key->number = (uint32_t)number;
	keys->n++;
	return take_hex(end + 1, key->bytes, sizeof key->bytes);
}

int seal_file_parse(struct seal_keys *keys, const char *text, const char *path,
		    struct cell_error *err)
{
	const bool is_merged = strncmp(text, HEAD_MERGED, strlen(HEAD_MERGED)) == 0;
	uint8_t sum[SUM_BYTES], told[SUM_BYTES];
	const char *at = text, *end;

	keys->n = 0;
	if (!is_merged && strncmp(at, HEAD, strlen(HEAD)) != 0)
		return damaged(path, "is not a key file, or has an unknown version", err);
	for (at += strlen(HEAD); strncmp(at, "sum ", 4) != 0;) {
		at = take_key(keys, at, is_merged);
		if (!at)
			return damaged(path, "is cut short or damaged", err);
	}
	(void)crypto_generichash(sum, sizeof sum, (const uint8_t *)text, (size_t)(at - text),
				 NULL, 0);
	end = take_hex(at + 4, told, sizeof told);
	if (!end || *end || sodium_memcmp(sum, told, sizeof sum) != 0 || !keys->n)
		return damaged(path, "is cut short or damaged", err);
	return 0;
}

/* It is a file, ours, and nobody else's. */
static int check_mode(int fd, const char *path, struct cell_error *err)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return cell_fail(err, -errno, "the key file '%s'", path);
	if (!S_ISREG(st.st_mode))
		return damaged(path, "is not a file", err);
	if (st.st_uid != geteuid() || st.st_mode & 077)
		return cell_fail(
			err, CELL_PERMISSION_DENIED,
			"the key file '%s' has mode %03o and belongs to uid %u: others "
			"may use it; it must be ours alone, mode 600",
			path, (unsigned)st.st_mode & 0777, (unsigned)st.st_uid);
	return 0;
}

int seal_file_read(struct seal_keys *keys, const char *path, struct cell_error *err)
{
	cell_cleanup(fd_close) int fd =
		open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	cell_cleanup(free_secret) char *text = sodium_malloc(KEY_FILE_MAX + 1);
	ssize_t len;
	int r;

	if (fd < 0)
		return cell_fail(err, -errno, "the key file '%s': %s", path, strerror(errno));
	if (!text)
		return no_memory(err, "the key file '%s'", path);
	r = check_mode(fd, path, err);
	if (r < 0)
		return r;
	len = fd_read_all(fd, text, KEY_FILE_MAX);
	if (len < 0)
		return cell_fail(err, (int)len, "reading the key file '%s': %s", path,
				 strerror((int)-len));
	text[len] = '\0';
	return strlen(text) == (size_t)len ? seal_file_parse(keys, text, path, err)
					   : damaged(path, "has a NUL in it", err);
}

/* ---- writing ---- */

static size_t print(const struct seal_keys *keys, char *text)
{
	char hex[2 * SEAL_KEY_BYTES + 1];
	uint8_t sum[SUM_BYTES];
	size_t len = strlen(HEAD);

	memcpy(text, HEAD, len);
	for (size_t i = 0; i < keys->n; i++) {
		if (i > 0 && keys->key[i].number == keys->key[i - 1].number)
			memcpy(text, HEAD_MERGED, strlen(HEAD_MERGED));
		(void)sodium_bin2hex(hex, sizeof hex, keys->key[i].bytes, SEAL_KEY_BYTES);
		len += (size_t)snprintf(text + len, KEY_FILE_MAX - len, "%" PRIu32 " %s\n",
					keys->key[i].number, hex);
	}
	(void)crypto_generichash(sum, sizeof sum, (const uint8_t *)text, len, NULL, 0);
	(void)sodium_bin2hex(hex, sizeof hex, sum, sizeof sum);
	len += (size_t)snprintf(text + len, KEY_FILE_MAX - len, "sum %s\n", hex);
	sodium_memzero(hex, sizeof hex);
	return len;
}

int seal_file_write(const struct seal_keys *keys, const char *path, struct cell_error *err)
{
	cell_cleanup(free_secret) char *text = sodium_malloc(KEY_FILE_MAX + 1);
	int r;

	if (!text)
		return no_memory(err, "the key file '%s'", path);
	r = path_put(path, text, print(keys, text), 0600,
		     PUT_ONLY_WRITER | PUT_SECRET | PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? cell_fail(err, r, "writing the key file '%s': %s", path, strerror(-r))
		     : 0;
}
