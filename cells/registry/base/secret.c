#include "secret.h"

#include <fnmatch.h>
#include <string.h>

/* Other people's packages have keys for their tests. */
#define PACKAGES "?(*/)@(node_modules|site-packages|third_party|vendor)/*"
#define EXAMPLES "*.@(example|sample|template|dist)?(.*)"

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

bool secret_is_likely(const char *path, const void *content, size_t len)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash ? slash + 1 : path;

	if (len == 0)
		return false;
	for (size_t i = 0; i < sizeof signs / sizeof *signs; i++)
		if (matches(signs[i].name, name) &&
		    memmem(content, len, signs[i].text, strlen(signs[i].text)))
			return !matches(EXAMPLES, name) && !matches(PACKAGES, path);
	return false;
}
