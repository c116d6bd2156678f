#include "routes.h"

#include "../../runtime/machine/launcher.h"
#include "loopback.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>

/* The kernel tries rules in this order. Its own first one accepts each local address. */
enum priority {
	PRIORITY_KERNEL,
	PRIORITY_USE,
	PRIORITY_USE_OTHER_PORT,
	PRIORITY_ALLOWED,
	PRIORITY_OTHER_TCP,
	PRIORITY_REST
};

struct rule {
	struct nlmsghdr header;
	struct fib_rule_hdr body;
	uint8_t attributes[64];
};

/* ---- netlink ---- */

static void attribute_add(struct rule *rule, uint16_t type, const void *value, size_t len)
{
	const struct rtattr head = { .rta_len = (uint16_t)RTA_LENGTH(len), .rta_type = type };
	uint8_t *at = (uint8_t *)rule + rule->header.nlmsg_len;

	memcpy(at, &head, sizeof head);
	memcpy(at + sizeof head, value, len);
	rule->header.nlmsg_len += (uint32_t)RTA_SPACE(len);
}

/* A new rule that accepts each local address. */
static struct rule rule_make(uint8_t family, uint32_t priority)
{
	struct rule rule = {
		.header = { .nlmsg_len = offsetof(struct rule, attributes),
			    .nlmsg_type = RTM_NEWRULE,
			    .nlmsg_flags = NLM_F_REQUEST | NLM_F_ACK },
		.body = { .family = family,
			  .table = RT_TABLE_LOCAL,
			  .action = FR_ACT_TO_TBL },
	};

	attribute_add(&rule, FRA_PRIORITY, &priority, sizeof priority);
	return rule;
}

static int rule_send(int fd, const struct rule *rule)
{
	struct {
		struct nlmsghdr header;
		struct nlmsgerr body;
	} answer = { 0 };

	if (send(fd, rule, rule->header.nlmsg_len, 0) < 0 ||
	    recv(fd, &answer, sizeof answer, 0) < 0)
		return -errno;
	return answer.header.nlmsg_type == NLMSG_ERROR ? answer.body.error : -EPROTO;
}

/* ---- the rules ---- */

static int network_allow(int fd, uint8_t family, const void *address, size_t len,
			 uint8_t n_bits)
{
	struct rule rule = rule_make(family, PRIORITY_ALLOWED);

	rule.body.dst_len = n_bits;
	attribute_add(&rule, FRA_DST, address, len);
	return rule_send(fd, &rule);
}

/* These addresses stand for no other server. */
static int own_allow(int fd, uint8_t family)
{
	const uint32_t loopback = htonl(IN_LOOPBACKNET << 24), own = htonl(PROXY_DNS);

	if (family == AF_INET6)
		return network_allow(fd, family, &in6addr_loopback, sizeof in6addr_loopback,
				     128);
	return network_allow(fd, family, &loopback, sizeof loopback, 8)
		       ?: network_allow(fd, family, &own, sizeof own, 32);
}

/* The proxy's answers come from PORT. The program cannot listen there on all addresses. */
static int port_allow(int fd, uint8_t family, uint16_t port)
{
	const struct fib_rule_port_range range = { .start = port, .end = port };
	struct rule to = rule_make(family, PRIORITY_ALLOWED), from = to;

	attribute_add(&to, FRA_DPORT_RANGE, &range, sizeof range);
	attribute_add(&from, FRA_SPORT_RANGE, &range, sizeof range);
	return rule_send(fd, &to) ?: rule_send(fd, &from);
}

static struct rule tcp_refusal_make(uint8_t family, uint32_t priority)
{
	struct rule rule = rule_make(family, priority);

	rule.body.action = FR_ACT_UNREACHABLE;
	rule.body.table = RT_TABLE_UNSPEC;
	attribute_add(&rule, FRA_IP_PROTO, &(uint8_t){ IPPROTO_TCP }, 1);
	return rule;
}

/* The kernel's own rule comes before all of ours, so it must move behind them. */
static int kernels_move(int fd, uint8_t family)
{
	struct rule kernels = rule_make(family, PRIORITY_KERNEL);
	const struct rule rest = rule_make(family, PRIORITY_REST);

	kernels.header.nlmsg_type = RTM_DELRULE;
	return rule_send(fd, &rest) ?: rule_send(fd, &kernels);
}

/* A program that listens on all addresses would answer at the other ports of ADDRESS. */
static int use_restrict(int fd, uint32_t address, uint16_t port)
{
	const struct fib_rule_port_range range = { .start = port, .end = port };
	struct rule listed = rule_make(AF_INET, PRIORITY_USE);
	struct rule others = tcp_refusal_make(AF_INET, PRIORITY_USE_OTHER_PORT);

	listed.body.dst_len = others.body.dst_len = 32;
	attribute_add(&listed, FRA_DST, &address, sizeof address);
	attribute_add(&listed, FRA_DPORT_RANGE, &range, sizeof range);
	attribute_add(&others, FRA_DST, &address, sizeof address);
	return rule_send(fd, &listed) ?: rule_send(fd, &others);
}

static int uses_restrict(int fd, const struct cell_manifest *manifest)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < manifest->n_uses; i++)
		if (manifest->uses[i].tcp_port)
			r = use_restrict(fd, htonl(loopback_use_address(i)),
					 manifest->uses[i].tcp_port);
	return r;
}

static uint8_t family_of(const struct host_rule *host)
{
	struct in6_addr address;

	if (host->kind != HOST_RULE_ADDRESS)
		return AF_INET;
	memcpy(&address, host->address, sizeof address);
	return IN6_IS_ADDR_V4MAPPED(&address) ? AF_INET : AF_INET6;
}

/* A family without a host or a use needs no rule, and the kernel may lack IPv6. */
static int family_restrict(int fd, uint8_t family, const struct cell_manifest *manifest)
{
	const struct rule others = tcp_refusal_make(family, PRIORITY_OTHER_TCP);
	const bool has_uses = family == AF_INET && loopback_has_uses(manifest);
	bool has_host = false;
	int r = 0;

	for (size_t i = 0; i < manifest->n_hosts; i++) {
		struct host_rule host;

		if (host_rule_parse_any(&host, manifest->hosts[i]) ||
		    host.kind == HOST_RULE_RANGE || family_of(&host) != family)
			continue;
		has_host = true;
		if (host.port)
			r = port_allow(fd, family, host.port);
		else
			r = port_allow(fd, family, 80) ?: port_allow(fd, family, 443);
		if (r < 0)
			return r;
	}
	if (has_host)
		r = own_allow(fd, family) ?: rule_send(fd, &others);
	if (r == 0 && has_uses)
		r = uses_restrict(fd, manifest);
	/* Only hosts are a reason to refuse a kernel that has no rules. */
	if (!has_host && (!has_uses || r == -EOPNOTSUPP))
		return 0;
	if (r < 0)
		return r;
	return kernels_move(fd, family);
}

int routes_restrict(const struct cell_manifest *manifest, struct cell_error *err)
{
	cell_cleanup(fd_close) int fd =
		socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	int r = fd < 0 ? -errno : family_restrict(fd, AF_INET, manifest);

	if (r == 0)
		r = family_restrict(fd, AF_INET6, manifest);
	if (r < 0)
		return cell_fail(err, r,
				 "the proxy needs routing rules (%s): use a kernel with "
				 "IP_MULTIPLE_TABLES, or set `network = host`",
				 strerror(-r));
	return 0;
}
