/* The settings of the cell. Its command writes them into overrides, as variables. */
#pragma once

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define SETTING_LIMIT           "CELL_CACHE_LIMIT"
#define SETTING_REDIS           "CELL_CACHE_REDIS"
#define SETTING_USER            "CELL_CACHE_REDIS_USER"
#define SETTING_PASSWORD_SECRET "CELL_CACHE_PASSWORD_SECRET"
#define SETTING_KEY_SECRET      "CELL_CACHE_KEY_SECRET"
#define SETTING_TLS                "CELL_CACHE_REDIS_TLS"
#define SETTING_CA_SECRET          "CELL_CACHE_CA_SECRET"
#define SETTING_CERTIFICATE_SECRET "CELL_CACHE_CERTIFICATE_SECRET"
/* URLs, with commas between them. */
#define SETTING_CDN              "CELL_CACHE_CDN"
#define SETTING_CDN_KIND         "CELL_CACHE_CDN_KIND"
#define SETTING_CDN_HEADER       "CELL_CACHE_CDN_HEADER"
#define SETTING_CDN_TOKEN_SECRET "CELL_CACHE_CDN_TOKEN_SECRET"

#define LIMIT_BYTES     (64 << 20)
#define LIMIT_MIN_BYTES (1 << 20)

#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

/* How one kind of CDN takes tags and purges. */
struct cdn_kind {
	const char *name;
	const char *header, *separator; /* of the tags */
	const char *method;
	const char *token_header, *token_prefix;
	bool takes_json; /* a purge has its tags in the body, and not in that header */
};

/* NAME NULL is the default. Returns NULL if there is no such kind. */
static inline const struct cdn_kind *cdn_kind_find(const char *name)
{
	static const struct cdn_kind kinds[] = {
		{ .name = "varnish",
		  .header = "xkey",
		  .separator = " ",
		  .method = "PURGE",
		  .token_header = "authorization",
		  .token_prefix = "Bearer " },
		{ .name = "fastly",
		  .header = "surrogate-key",
		  .separator = " ",
		  .method = "POST",
		  .token_header = "fastly-key",
		  .token_prefix = "" },
		{ .name = "cloudflare",
		  .header = "cache-tag",
		  .separator = ",",
		  .method = "POST",
		  .token_header = "authorization",
		  .token_prefix = "Bearer ",
		  .takes_json = true },
	};

	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
		if (!name || strcmp(kinds[i].name, name) == 0)
			return &kinds[i];
	return NULL;
}

/* Whether ADDRESS is "HOST:PORT" or "[IPV6]:PORT". */
static inline bool redis_address_parse(const char *address, char ret_host[static 256],
				       int *ret_port)
{
	const size_t skip = *address == '[';
	const size_t len =
		strspn(address + skip, skip ? "0123456789abcdefABCDEF:." : HOST_CHARACTERS);
	const char *port = address + skip + len;

	if (!len || len > 128 || strncmp(port, skip ? "]:" : ":", skip + 1) != 0)
		return false;
	port += skip + 1;
	if (strlen(port) > 5 || port[strspn(port, "0123456789")])
		return false;
	memcpy(ret_host, address + skip, len);
	ret_host[len] = '\0';
	*ret_port = (int)strtol(port, NULL, 10);
	return *ret_port > 0 && *ret_port <= 65535;
}
