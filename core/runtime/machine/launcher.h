/*
 * The agreement between cell-sandbox and the launcher: `cell-host --launch`, which starts a
 * program with its secrets, and is its proxy. See cell-outbound(7). Pure.
 */
#pragma once

#include <cell/internal/host_rule.h>
#include <stddef.h>
#include <string.h>

#define LAUNCHER_OPTION         "--launch"
#define LAUNCHER_COMMAND_OPTION "--launch-command"

/* Each is a list with spaces. The first socket is for DNS, and the others listen. */
#define LAUNCHER_SECRETS_VARIABLE "CELL_LAUNCH_SECRETS"
#define LAUNCHER_HOSTS_VARIABLE   "CELL_LAUNCH_HOSTS"
#define LAUNCHER_SOCKETS_VARIABLE "CELL_LAUNCH_SOCKETS"
/* Its words are CELL=ADDRESS:PORT, for the lines of [uses] that have `tcp:`. */
#define LAUNCHER_USES_VARIABLE "CELL_LAUNCH_USES"

/* One for each host, one more for a star, and that for DNS. */
#define PROXY_SOCKETS_MAX 258

/*
 * Inside the sandbox, names have addresses of 198.18.0.0/15, which no real server has
 * (RFC 2544). Its first half is for listed names, and its second for those that match a star.
 */
#define PROXY_NETWORK     0xc6120000u
#define PROXY_NETMASK     0xfffe0000u
#define PROXY_DNS         (PROXY_NETWORK + 1)
#define PROXY_DNS_TEXT    "198.18.0.1"
#define PROXY_FIRST_NAME  (PROXY_NETWORK + 256)
#define PROXY_FIRST_MATCH (PROXY_NETWORK + 65536)

/* The IPv4 address of NAME, in host order, if one of the N HOSTS is that name; else 0. */
static inline uint32_t proxy_name_address(const char *const *hosts, size_t n,
					  const char *name)
{
	struct host_rule rule;

	for (size_t i = 0; i < n; i++) {
		if (host_rule_parse_any(&rule, hosts[i]) || rule.kind != HOST_RULE_NAME ||
		    strcmp(rule.name, name) != 0)
			continue;
		if (strcmp(name, "localhost") == 0)
			return 0x7f000001;
		return PROXY_FIRST_NAME + (uint32_t)i;
	}
	return 0;
}
