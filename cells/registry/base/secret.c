#include "secret.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>

/* Other people's packages have keys for their tests. */
#define PACKAGES "?(*/)@(node_modules|site-packages|third_party|vendor)/*"
#define EXAMPLES "*.@(example|sample|template|dist)?(.*)"
/* Room for a key's header, the fields of its encryption, and its first line. */
#define KEY_START_BYTES 256
#define KEY_LINE_MIN    60

static const struct sign {
	const char *name; /* a pattern */
	const char *text; /* the file must have it */
} signs[] = {
	{ .name = "@(*.env|.env.*|.envrc)", .text = "=" },
	{ .name = ".@(netrc|pgpass|git-credentials|htpasswd)", .text = "" },
	{ .name = "*.@(key|keys|p12|pfx|tfstate)", .text = "" },
	{ .name = "@(credentials|secrets).@(json|toml|yaml|yml)", .text = "" },
	{ .name = "credentials", .text = "secret_access_key" },
	{ .name = "@(id_*|*_key|*.pem|*.json)", .text = "PRIVATE KEY-----" },
	{ .name = ".npmrc", .text = "_auth" },
	{ .name = ".pypirc", .text = "password" },
};

/* How the backups of cell-formats(5) begin, and their key files. */
static const struct magic {
	size_t offset;
	const char *text;
} backups[] = {
	{ .offset = 512, .text = "cell node backup " }, /* after a header of tar */
	{ .text = "cell-keys " },
	{ .text = "cell-backup " },
	{ .text = "cell-seal " },
	{ .text = "KVP1" }, /* consensus */
};

static bool matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

static bool is_base64(unsigned char c)
{
	return isalnum(c) || c == '+' || c == '/';
}

/* Whether base64 follows the header that is at AT. Code that reads keys has only the header.
 */
static bool has_key_body(const char *at, const char *end)
{
	size_t run = 0;

	for (size_t i = 0; i < KEY_START_BYTES && at + i < end && run < KEY_LINE_MIN; i++)
		run = is_base64((unsigned char)at[i]) ? run + 1 : 0;
	return run == KEY_LINE_MIN;
}

/* PEM, OpenSSH and OpenPGP. Only in text: crypto libraries have keys for self-tests. */
static bool has_private_key(const char *content, size_t len)
{
	static const char *const headers[] = { " PRIVATE KEY-----",
					       " PRIVATE KEY BLOCK-----" };
	const char *end = content + strnlen(content, len);

	for (size_t i = 0; i < sizeof headers / sizeof *headers; i++)
		for (const char *at = content;
		     (at = memmem(at, (size_t)(end - at), headers[i], strlen(headers[i])));
		     at++)
			if (has_key_body(at, end))
				return true;
	return false;
}

static bool is_backup(const char *content, size_t len)
{
	for (size_t i = 0; i < sizeof backups / sizeof *backups; i++) {
		const size_t at = backups[i].offset, n = strlen(backups[i].text);

		if (len >= at + n && memcmp(content + at, backups[i].text, n) == 0)
			return true;
	}
	return false;
}

bool secret_is_likely(const char *path, const void *content, size_t len)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash ? slash + 1 : path;

	if (len == 0)
		return false;
	if (has_private_key(content, len) || is_backup(content, len))
		return !matches(PACKAGES, path);
	for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
		if (matches(signs[i].name, name) &&
		    memmem(content, len, signs[i].text, strlen(signs[i].text)))
			return !matches(EXAMPLES, name) && !matches(PACKAGES, path);
	return false;
}
