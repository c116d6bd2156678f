#include "proxy.h"

#include "../../runtime/machine/launcher.h"
#include "routes.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/manifest.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <linux/ipv6.h>

struct opening {
	const struct cell_manifest *manifest;
	struct fds *fds;
	struct strbuf numbers;
	unsigned n_aliases;
};

/* ---- the namespace ---- */

bool proxy_is_privileged(void)
{
	const uint32_t needed =
		1u << CAP_SYS_ADMIN | 1u << CAP_NET_ADMIN | 1u << CAP_NET_BIND_SERVICE;
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct own[_LINUX_CAPABILITY_U32S_3] = { 0 };

	return syscall(SYS_capget, &header, own) == 0 &&
	       (own[0].effective & needed) == needed;
}

static int text_write(const char *path, const char *text)
{
	cell_cleanup(fd_close) int fd = open(path, O_WRONLY | O_CLOEXEC);

	if (fd < 0)
		return -errno;
	return fd_write_all(fd, text, strlen(text));
}

static int id_map(const char *path, unsigned id)
{
	char map[32];

	(void)snprintf(map, sizeof map, "%u %u 1", id, id);
	return text_write(path, map);
}

/* The capabilities of a new user namespace end with the exec of bwrap. */
static int namespace_enter(void)
{
	const unsigned uid = geteuid(), gid = getegid();
	int r;

	if (proxy_is_privileged())
		return unshare(CLONE_NEWNET) < 0 ? -errno : 0;
	/* A process that has changed its user may not write to its own /proc/self. */
	(void)prctl(PR_SET_DUMPABLE, 1, 0, 0, 0);
	if (unshare(CLONE_NEWUSER | CLONE_NEWNET) < 0)
		return -errno;
	r = text_write("/proc/self/setgroups", "deny");
	if (r == 0)
		r = id_map("/proc/self/uid_map", uid);
	if (r < 0)
		return r;
	return id_map("/proc/self/gid_map", gid);
}

/* ---- addresses ---- */

static int device_set(int family, unsigned long request, void *argument)
{
	cell_cleanup(fd_close) int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || ioctl(fd, request, argument) < 0)
		return -errno;
	return 0;
}

static struct sockaddr_in v4_of(uint32_t address, uint16_t port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET,
				     .sin_port = htons(port),
				     .sin_addr.s_addr = htonl(address) };
}

/* On the loopback, all addresses within NETMASK become local. */
static int v4_add(struct opening *opening, uint32_t address, uint32_t netmask)
{
	struct sockaddr_in value = v4_of(address, 0);
	struct ifreq request = { 0 };
	int r;

	(void)snprintf(request.ifr_name, sizeof request.ifr_name, "lo:%u",
		       opening->n_aliases++);
	memcpy(&request.ifr_addr, &value, sizeof value);
	r = device_set(AF_INET, SIOCSIFADDR, &request);
	if (r < 0)
		return r;
	value = v4_of(netmask, 0);
	memcpy(&request.ifr_netmask, &value, sizeof value);
	return device_set(AF_INET, SIOCSIFNETMASK, &request);
}

static int loopback_raise(struct opening *opening)
{
	struct ifreq request = { .ifr_name = "lo", .ifr_flags = IFF_UP | IFF_LOOPBACK };
	const int r = device_set(AF_INET, SIOCSIFFLAGS, &request);

	if (r < 0)
		return r;
	return v4_add(opening, PROXY_DNS, PROXY_NETMASK);
}

/* ---- sockets ---- */

/* Several hosts may need the same socket, and one for all addresses covers the others. */
static int socket_add(struct opening *opening, int type, const void *address, socklen_t len)
{
	const int family = ((const struct sockaddr *)address)->sa_family, yes = 1;
	cell_cleanup(fd_close) int fd = socket(family, type | SOCK_NONBLOCK, 0);
	int kept;

	if (fd < 0)
		return -errno;
	/* A new address of IPv6 cannot be bound at once. */
	if (family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &yes, sizeof yes);
	if (bind(fd, address, len) < 0)
		return errno == EADDRINUSE ? 0 : -errno;
	if (type == SOCK_STREAM && listen(fd, SOMAXCONN) < 0)
		return -errno;
	kept = fds_keep_moved(opening->fds, fd);
	fd = -1;
	if (kept < 0)
		return kept;
	strbuf_put(&opening->numbers, "%s%d", opening->numbers.len ? " " : "", kept);
	return 0;
}

static int v4_listen(struct opening *opening, uint32_t address, uint16_t port)
{
	const struct sockaddr_in at = v4_of(address, port);

	return socket_add(opening, SOCK_STREAM, &at, sizeof at);
}

static int address_listen(struct opening *opening, const struct host_rule *rule)
{
	struct sockaddr_in6 at = { .sin6_family = AF_INET6, .sin6_port = htons(rule->port) };
	struct in6_ifreq request = { .ifr6_prefixlen = 128,
				     .ifr6_ifindex = (int)if_nametoindex("lo") };
	uint32_t v4;
	int r = 0;

	memcpy(&at.sin6_addr, rule->address, sizeof at.sin6_addr);
	if (IN6_IS_ADDR_V4MAPPED(&at.sin6_addr)) {
		v4 = ntohl(at.sin6_addr.s6_addr32[3]);
		if (v4 >> 24 != IN_LOOPBACKNET)
			r = v4_add(opening, v4, UINT32_MAX);
		if (r < 0 && r != -EEXIST)
			return r;
		return v4_listen(opening, v4, rule->port);
	}
	request.ifr6_addr = at.sin6_addr;
	r = device_set(AF_INET6, SIOCSIFADDR, &request);
	if (r < 0 && r != -EEXIST)
		return r;
	return socket_add(opening, SOCK_STREAM, &at, sizeof at);
}

static int rule_listen(struct opening *opening, const struct host_rule *rule)
{
	const struct cell_manifest *manifest = opening->manifest;
	int r;

	if (rule->kind == HOST_RULE_RANGE)
		return 0;
	if (rule->kind == HOST_RULE_ADDRESS)
		return address_listen(opening, rule);
	if (rule->kind == HOST_RULE_NAME)
		return v4_listen(opening,
				 proxy_name_address(manifest->hosts, manifest->n_hosts,
						    rule->name),
				 rule->port);
	if (rule->port)
		return v4_listen(opening, INADDR_ANY, rule->port);
	r = v4_listen(opening, INADDR_ANY, 80);
	if (r < 0)
		return r;
	return v4_listen(opening, INADDR_ANY, 443);
}

/* Listen for the hosts that have a star, or for those that have none. */
static int hosts_listen(struct opening *opening, bool with_star, struct cell_error *err)
{
	for (size_t i = 0; i < opening->manifest->n_hosts; i++) {
		const char *word = opening->manifest->hosts[i];
		struct host_rule rule;
		int r;

		if (with_star != (strchr(word, '*') != NULL) ||
		    host_rule_parse_any(&rule, word))
			continue;
		r = rule_listen(opening, &rule);
		if (r < 0)
			return cell_fail(err, r, "forwarding the host %s: %s", word,
					 strerror(-r));
	}
	return 0;
}

int proxy_open(const struct cell_manifest *manifest, struct fds *fds,
	       struct cell_arena *arena, const char **ret_numbers, struct cell_error *err)
{
	struct opening opening = { .manifest = manifest,
				   .fds = fds,
				   .numbers = strbuf_new(arena) };
	const struct sockaddr_in dns = v4_of(PROXY_DNS, 53);
	int r = namespace_enter();

	if (r == 0)
		r = loopback_raise(&opening);
	if (r < 0)
		return cell_fail(err, r,
				 "the proxy needs a network namespace, and this user cannot "
				 "make one (%s): start the node as root, or set `proxy = no`",
				 strerror(-r));
	r = socket_add(&opening, SOCK_DGRAM, &dns, sizeof dns);
	if (r < 0)
		return cell_fail(err, r, "opening the socket for DNS: %s", strerror(-r));
	r = hosts_listen(&opening, true, err);
	if (r == 0)
		r = hosts_listen(&opening, false, err);
	if (r == 0)
		r = routes_restrict(manifest, err);
	if (r < 0)
		return r;
	if (opening.numbers.failed)
		return no_memory(err, "the proxy's sockets");
	*ret_numbers = opening.numbers.text;
	return 0;
}
