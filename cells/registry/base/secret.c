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

#define TAR_HEADER_BYTES 512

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

static bool has_at(const char *content, size_t len, size_t at, const char *text)
{
	return len >= at + strlen(text) && memcmp(content + at, text, strlen(text)) == 0;
}

/* What `cell backup` writes: a tar file whose first member names the format, and the keys. */
static bool is_backup(const char *content, size_t len)
{
	return has_at(content, len, TAR_HEADER_BYTES, "cell node backup ") ||
	       has_at(content, len, 0, "cell-keys ");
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
