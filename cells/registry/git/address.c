#include "address.h"

#include "../base/text.h"

#include <string.h>

#define HOST_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-@:[]"

const char *address_folder(const char *address)
{
	const char *path = text_after(address, "file://") ?: address;

	return path[0] == '/' ? path : NULL;
}

bool address_is_path(const char *text)
{
	return text[0] && text[0] != '-' && text[strcspn(text, ":/")] != ':';
}

struct url {
	const char *scheme; /* with "://"; "" for [USER@]HOST:PATH */
	const char *user;   /* with its password; NULL if there is none */
	const char *rest;   /* from the host on */
};

static struct url url_split(const char *address)
{
	const char *mark = strstr(address, "://"), *start = mark ? mark + 3 : address;
	const char *at = memrchr(start, '@', strcspn(start, mark ? "/" : ":/"));

	return (struct url){ string_copy_n(address, (size_t)(start - address)),
			     at ? string_copy_n(start, (size_t)(at - start)) : NULL,
			     at ? at + 1 : start };
}

const char *address_without_secrets(const char *address)
{
	const struct url url = url_split(address);

	if (!url.user || !url.scheme[0])
		return address;
	if (strcmp(url.scheme, "ssh://") != 0)
		return string_concat(url.scheme, url.rest);
	return string_concat(url.scheme, string_copy_n(url.user, strcspn(url.user, ":")), "@",
			     url.rest);
}

static const char *host_of(const char *address)
{
	const char *rest = url_split(address).rest;

	return string_copy_n(rest, strcspn(rest, rest[0] == '[' ? "]" : ":/"));
}

const char *address_for_users(const char *written, const char *rewritten)
{
	bool stays = text_after(written, "https://") &&
		     !strcmp(host_of(written), host_of(rewritten));

	return address_without_secrets(stays ? written : rewritten);
}

/* TEXT is [USER@]HOST[:PORT], then SEPARATOR, then a path. */
static const char *server_fault(const char *text, char separator)
{
	const char *end = strchr(text, separator);

	if (!end || end == text || !end[1])
		return "needs a host and a path";
	for (const char *at = text; at < end; at++)
		if (*at == '-' && (at == text || at[-1] == '@' || at[-1] == '['))
			return "has a host that looks like an option";
	if (text + strspn(text, HOST_BYTES) < end)
		return "has an invalid host";
	return end[1] == '-' ? "has a path that looks like an option" : NULL;
}

static const char *fault(const char *address)
{
	const char *server = text_after(address, "ssh://") ?: text_after(address, "https://");

	if (address[0] == '-')
		return "looks like an option";
	if (strlen(address) > ADDRESS_MAX)
		return "is too long";
	if (address_folder(address))
		return NULL;
	if (server)
		return server_fault(server, '/');
	if (address_is_path(address) || text_after(address, "file:"))
		return "is not an absolute path";
	if (strstr(address, "://") || strstr(address, "::"))
		return "has a protocol other than file, ssh and https";
	return server_fault(address, ':');
}

int address_check(const char *address, struct cell_error *err)
{
	const char *web = text_after(address, "https://");
	const char *why;

	if (!text_is_printable(address))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the address is not printable text");
	/* Addresses go into indexes and locks. A token may also stand in place of the user.
	 */
	if (web && web[strcspn(web, "@/")] == '@')
		return cell_fail(err, CELL_INVALID_ARGUMENT, ADDRESS_HAS_SECRET);
	why = fault(address);
	return why ? cell_fail(err, CELL_INVALID_ARGUMENT, "the address '%.120s' %s", address,
			       why)
		   : 0;
}
