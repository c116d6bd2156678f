/* One word of `[sandbox] hosts`: a server, or a range of addresses. See cell-egress(8). Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Bytes of a cell's list, with three more for each word: it fits into a packet of cellcore.
 */
#define HOST_RULES_BYTES_MAX 4000

enum host_rule_kind {
	HOST_RULE_NAME,    /* api.example.org */
	HOST_RULE_DOMAIN,  /* *.example.org */
	HOST_RULE_ADDRESS, /* 10.0.0.5, [fd00::5] */
	HOST_RULE_RANGE,   /* 10.0.0.0/8, fd00::/8; it has no scheme and no port */
	HOST_RULE_ANY      /* a star: every host with a public address */
};

struct host_rule {
	enum host_rule_kind kind;
	bool is_plain; /* http, not https */
	bool is_tcp;   /* neither of them: any protocol */
	uint16_t port; /* 0 for a star alone, which has all ports and both schemes */
	char name[254];      /* in lower case; that of a domain begins with its dot */
	uint8_t address[16]; /* IPv4 is mapped: ::ffff:10.0.0.5 */
	unsigned bits;       /* of the address that count, up to 128 */
};

/* Returns NULL, or what is wrong with TEXT. */
const char *host_rule_parse(struct host_rule *ret_rule, const char *text);

/* The same, and TEXT may also be tcp://HOST:PORT. */
const char *host_rule_parse_any(struct host_rule *ret_rule, const char *text);

/* Whether RULE, which is no star, has the host of SERVER: a name or an address. */
bool host_rule_has_host(const struct host_rule *rule, const struct host_rule *server);

/* Whether RULE, an address or a range, has ADDRESS. */
bool host_rule_has_address(const struct host_rule *rule, const uint8_t address[16]);

/* Read an IPv4 or IPv6 address without brackets. False if TEXT is neither. */
bool host_address_parse(uint8_t out[16], const char *text);
