#include "protocol.h"

#include <cell/internal/decoder.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <ctype.h>

#define URL_MAX_BYTES  800
#define KEY_SEPARATORS ": \t\n"

/* No message shows the URL, since a wrong one may have a key in it. */
static int url_fail(struct cell_error *err, const char *why)
{
	return cell_fail(
		err, CELL_INVALID_ARGUMENT,
		"%s; a URL of S3 looks like https://HOST/BUCKET/PATH, see cell-s3(7)", why);
}

static bool is_printable(const char *text)
{
	while (isgraph((unsigned char)*text))
		text++;
	return !*text;
}

/* Amazon's hosts are [BUCKET.]s3[.dualstack][.REGION].amazonaws.com. */
static void amazon_read(struct s3_location *location, char *host, bool *has_bucket)
{
	const size_t len = len_before(host, ".amazonaws.com");
	const char *last;

	if (!len)
		return;
	*has_bucket = strstr(host, ".s3.");
	host[len] = '\0';
	last = strrchr(host, '.');
	if (last && strchr(last, '-'))
		location->region = last + 1;
}

static bool options_read(struct s3_location *location, char *options, bool *has_bucket)
{
	for (const char *option; (option = strsep(&options, "&"));) {
		const char *region = text_after(option, "region=");

		if (region && *region && !region[strspn(region, S3_WORD_CHARACTERS)])
			location->region = region;
		else if (strcmp(option, "style=host") == 0)
			*has_bucket = true;
		else if (strcmp(option, "style=path") == 0)
			*has_bucket = false;
		else
			return false;
	}
	return true;
}

/* Clients and servers would change such a path, each in its own way. */
static bool path_is_plain(const char *path)
{
	while (*path) {
		const size_t len = strcspn(path, "/");

		if (strspn(path, ".") == len || strcspn(path, "%#") < len)
			return false;
		path += len + (path[len] == '/');
	}
	return true;
}

/* The signature covers the header Host, which has no default port. */
static void server_normalize(char *server)
{
	const size_t len = len_before(server, starts_with(server, "https:") ? ":443" : ":80");

	if (len)
		server[len] = '\0';
	for (; *server; server++)
		*server = (char)tolower((unsigned char)*server);
}

int s3_location_parse(struct s3_location *ret, const char *url, struct cell_arena *arena,
		      struct cell_error *err)
{
	struct s3_location location = { .bucket = "", .region = "us-east-1" };
	struct host_rule *host = cell_arena_alloc(arena, sizeof *host);
	char *options = cell_arena_strdup(arena, url), *server, *path;
	bool has_bucket = false;

	if (!host || !options)
		return no_memory(err, "a URL");
	if (!starts_with(url, "https://") && !starts_with(url, "http://"))
		return url_fail(err, "the scheme must be https or http");
	if (strlen(url) > URL_MAX_BYTES || !is_printable(url))
		return url_fail(err, "the URL is too long, or has spaces, or is not ASCII");
	location.server = server = strsep(&options, "?");
	path = strchrnul(strstr(server, "://") + 3, '/');
	if (*path)
		*path++ = '\0';
	if (strchr(server, '*') || host_rule_parse(host, server))
		return url_fail(err, "the host is not valid");
	server_normalize(server);
	amazon_read(&location, host->name, &has_bucket);
	if (!options_read(&location, options, &has_bucket))
		return url_fail(err, "only region=NAME and style=host may follow the '?'");
	if (!path_is_plain(path))
		return url_fail(err, "the path has '//', '..', '%' or '#'");
	if (len_before(path, "/"))
		path[strlen(path) - 1] = '\0';
	if (!has_bucket && !*path)
		return url_fail(err, "the bucket is missing");
	if (!has_bucket)
		location.bucket = strsep(&path, "/");
	location.path = path ?: "";
	*ret = location;
	return 0;
}

const char *s3_full_name(const struct s3_location *location, const char *name,
			 struct cell_arena *arena)
{
	return *location->path ? cell_arena_printf(arena, "%s/%s", location->path, name)
			       : name;
}

bool s3_key_parse(struct s3_key *ret, struct cell_bytes text, struct cell_arena *arena)
{
	char *rest = cell_arena_alloc(arena, DECODER_WHOLE_ROOM(text.len));
	const char *words[3] = { 0 };
	size_t n = 0;

	if (!rest)
		return false;
	(void)decoder_whole(text.at, text.len, rest);
	for (const char *word; (word = strsep(&rest, KEY_SEPARATORS));) {
		if (!*word)
			continue;
		if (n == 3 || !is_printable(word))
			return false;
		words[n++] = word;
	}
	/* These come from files of other tools, with names or columns. */
	if (n < 2 || strpbrk(words[0], "=,[{"))
		return false;
	*ret = (struct s3_key){ .id = words[0], .secret = words[1], .token = words[2] };
	return true;
}
