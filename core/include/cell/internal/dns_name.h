/* A gateway's address with a DNS name in place of the numbers: "one.example.org:7411". */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* With the port and the NUL. The member list has no room for more. */
#define DNS_NAME_SIZE 64

static inline bool dns_name_is_valid(const char *text)
{
	size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				  "0123456789._-");
	const char *port = text + len + 1;

	if (text[len] != ':' || strspn(text, "0123456789.") == len ||
	    strlen(text) >= DNS_NAME_SIZE)
		return false;
	return *port && !port[strspn(port, "0123456789")] &&
	       strtoul(port, NULL, 10) <= UINT16_MAX;
}
