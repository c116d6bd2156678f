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

#define LIMIT_BYTES     (64 << 20)
#define LIMIT_MIN_BYTES (1 << 20)

#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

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
