/* cell dht stats, peers, bootstrap, leave and ping. */
#include "cmd.h"

#include <cell/internal/address.h>
#include <cell/internal/memory.h>
#include <netdb.h>
#include <string.h>

#define PORT_DEFAULT  "7511"
#define ADDRESSES_MAX 16

/* ---- addresses ---- */

struct addresses {
	const char *texts[ADDRESSES_MAX];
	size_t n;
};

/* Cut "HOST", "HOST:PORT", "[IPV6]" or "[IPV6]:PORT" into its parts. */
static void address_split(char *text, const char **ret_host, const char **ret_port)
{
	char *colon = strrchr(text, ':'), *bracket = strchr(text, ']');

	*ret_host = text;
	*ret_port = PORT_DEFAULT;
	if (*text == '[' && bracket && (!bracket[1] || colon == bracket + 1)) {
		*ret_host = text + 1;
		*ret_port = bracket[1] ? colon + 1 : PORT_DEFAULT;
		*bracket = '\0';
	} else if (colon && colon == strchr(text, ':')) {
		*ret_port = colon + 1;
		*colon = '\0';
	}
}

static bool is_port(const char *text)
{
	size_t len = strspn(text, "0123456789");

	return len > 0 && !text[len] && (len < 5 || (len == 5 && strcmp(text, "65535") <= 0));
}

/* Add the addresses that TEXT has now. */
static int addresses_add(struct command *command, struct addresses *addresses,
			 const char *text)
{
	struct cell_arena *arena = cell_arena(command_call(command));
	char *copy = cell_arena_strdup(arena, text), printed[ADDRESS_TEXT_SIZE];
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM,
					.ai_flags = AI_NUMERICSERV };
	const char *host, *port;
	struct addrinfo *found;
	int r;

	if (!copy)
		return no_memory(&command->error, "an address");
	address_split(copy, &host, &port);
	if (!*host || !is_port(port) || strpbrk(host, "[]/ "))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"'%.80s' is not an address (like 192.0.2.1:7511 or [::1]:7511)",
			text);
	r = getaddrinfo(host, port, &hints, &found);
	if (r != 0)
		return command_fail(command,
				    r == EAI_NONAME ? CELL_NOT_FOUND : CELL_UNAVAILABLE,
				    "%.80s: %s", host, gai_strerror(r));
	for (struct addrinfo *one = found; one && addresses->n < ADDRESSES_MAX;
	     one = one->ai_next) {
		union address address = {};

		memcpy(&address, one->ai_addr, one->ai_addrlen);
		address_print(printed, &address);
		addresses->texts[addresses->n] = cell_arena_strdup(arena, printed);
		addresses->n += addresses->texts[addresses->n] != NULL;
	}
	freeaddrinfo(found);
	return 0;
}

/* ---- stats ---- */

static json_t *stats_json(const struct dht_dht_stats *stats)
{
	return show_value(&dht_dht_stats_type, stats,
			  "id key:key address peers lost_peers nodes values store_bytes "
			  "lookups requests_sent requests_served timeouts limited rejected "
			  "cache_hits bytes_in bytes_out");
}

int cmd_stats(struct command *command, const struct options *)
{
	char id[2 * HASH_SIZE + 1], key[IDENTITY_TEXT_SIZE], a[OUT_NUMBER_SIZE],
		b[OUT_NUMBER_SIZE];
	struct dht_dht_stats stats;
	int err = dht_stats(command_call(command), &stats);

	if (err || command->is_json)
		return err ? err : command_json(command, stats_json(&stats));
	printf("id        %s\n", id_text(id, stats.id, stats.n_id));
	printf("key       %s\n", key_text(key, stats.key, stats.n_key));
	out_print(&command->out, OUT_PLAIN, "address   %s\n",
		  *stats.address ? stats.address
				 : "none (to join a DHT: cell dht bootstrap ADDRESS)");
	printf("peers     %u, and %u lost\n", stats.peers, stats.lost_peers);
	printf("nodes     %s%" PRIu64 "\n", stats.nodes > stats.peers + 1 ? "about " : "",
	       stats.nodes);
	printf("values    %" PRIu64 " here, in %s\n", stats.values,
	       out_bytes(a, stats.store_bytes));
	printf("lookups   %" PRIu64 "; %" PRIu64 " cache hits\n", stats.lookups,
	       stats.cache_hits);
	printf("sent      %" PRIu64 " requests, %" PRIu64 " without an answer\n",
	       stats.requests_sent, stats.timeouts);
	printf("served    %" PRIu64 " requests; %" PRIu64 " over the rate, %" PRIu64
	       " rejected\n",
	       stats.requests_served, stats.limited, stats.rejected);
	printf("traffic   %s in, %s out\n", out_bytes(a, stats.bytes_in),
	       out_bytes(b, stats.bytes_out));
	return 0;
}

/* ---- peers ---- */

#define PEER_KEYS "id address rtt_us silent_ms lost"

int cmd_peers(struct command *command, const struct options *)
{
	static const struct show listing = {
		.rows = "peers",
		.keys = "peers(" PEER_KEYS ")",
		.columns = { { "id", .may_shrink = true },
			     { .key = "address" },
			     { .key = "rtt_us" },
			     { .key = "silent_ms" },
			     { "lost", "STATE", .words = "lost|good", .style = OUT_GOOD,
			       .style_if_set = OUT_BAD } },
		.none = "no peers (to join a DHT: cell dht bootstrap ADDRESS)",
	};

	return show_method(command, &dht_ref, &dht_service, "Peers", NULL, &listing);
}

int cmd_ping(struct command *command, const struct options *)
{
	char id[2 * HASH_SIZE + 1], rtt[OUT_NUMBER_SIZE];
	struct addresses addresses = { 0 };
	struct dht_peer peer = { 0 };
	int err = addresses_add(command, &addresses, command_arg(command, 0));

	if (err)
		return err;
	err = CELL_UNAVAILABLE;
	for (size_t i = 0; err == CELL_UNAVAILABLE && i < addresses.n; i++)
		err = dht_ping(command_call(command),
			       &(struct dht_ping_request){ addresses.texts[i] }, &peer);
	if (err || command->is_json)
		return err ? err
			   : command_json(command,
					  show_value(&dht_peer_type, &peer, PEER_KEYS));
	out_print(&command->out, OUT_PLAIN, "%s at %s answers in %s\n",
		  id_text(id, peer.id, peer.n_id), peer.address,
		  out_duration(rtt, peer.rtt_us * UINT64_C(1000)));
	return 0;
}

/* ---- joining and leaving ---- */

/*
 * The cell knows DNS and /etc/hosts. This machine may know more names, such as those of mDNS.
 * Then the cell gets their addresses. ERR is its answer to the names.
 */
static int bootstrap_by_address(struct command *command, struct dht_bootstrap_request request,
				struct dht_dht_stats *stats, int err)
{
	struct addresses addresses = { 0 };

	for (size_t i = 0; i < request.n_addresses; i++)
		(void)addresses_add(command, &addresses, request.addresses[i]);
	command->error.code = 0;
	if (!addresses.n)
		return err;
	request.n_addresses = addresses.n;
	request.addresses = addresses.texts;
	err = dht_bootstrap(command_call(command), &request, stats);
	if (!err)
		command_note(command, "the cell cannot look up these names, so it keeps the "
				      "addresses that they have now");
	return err;
}

int cmd_bootstrap(struct command *command, const struct options *options)
{
	struct dht_bootstrap_request request = {
		.n_addresses = command->opts.n_args,
		.addresses = (const char *const *)command->opts.args
	};
	struct addresses listen = { 0 };
	struct dht_dht_stats stats;
	int err = options->listen ? addresses_add(command, &listen, options->listen) : 0;

	if (err)
		return err;
	request.listen = listen.texts[0];
	err = dht_bootstrap(command_call(command), &request, &stats);
	if (err == CELL_NOT_FOUND)
		err = bootstrap_by_address(command, request, &stats, err);
	if (err || command->is_json)
		return err ? err : command_json(command, stats_json(&stats));
	command_note(command, "listening at %s, with %u peer%s", stats.address, stats.peers,
		     stats.peers == 1 ? "" : "s");
	if (!request.n_addresses && !options->listen &&
	    strncmp(stats.address, "127.", 4) == 0)
		command_note(command, "to let other machines join, add: --listen 0.0.0.0");
	return 0;
}

int cmd_leave(struct command *command, const struct options *)
{
	struct dht_dht_stats stats;
	int err = dht_leave(command_call(command), &stats);

	if (err || command->is_json)
		return err ? err : command_json(command, stats_json(&stats));
	command_note(command, "this node is in no DHT now");
	return 0;
}
