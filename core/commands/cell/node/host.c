#include <cell/internal/host.h>

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/command.h>
#include <cell/internal/dns_name.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * "node1", "node1:7411", "10.0.0.5", "::1", "[::1]:7411" as HOST and PORT, which may be "".
 * False: it is too long, or has no closing bracket.
 */
static bool address_split(const char *text, char host[static 256], char port[static 8])
{
	const char *colon = strrchr(text, ':'), *end = text + strlen(text);
	bool is_bare = colon && strchr(text, ':') != colon && text[0] != '[';

	if (text[0] == '[') {
		end = strchr(++text, ']');
		colon = end && end[1] == ':' ? end + 1 : NULL;
		if (!end || (end[1] && !colon))
			return false;
	} else if (colon && !is_bare) {
		end = colon;
	} else {
		colon = NULL;
	}
	/* getaddrinfo() would take the last 16 bits of any number. */
	if (end - text >= 256 ||
	    (colon && (strlen(colon + 1) >= 8 || strtoul(colon + 1, NULL, 10) > UINT16_MAX)))
		return false;
	(void)snprintf(host, 256, "%.*s", (int)(end - text), text);
	(void)snprintf(port, 8, "%s", colon ? colon + 1 : "");
	return true;
}

bool host_with_port(const char *text, char out[HOST_TEXT_SIZE])
{
	char host[256], port[8];

	if (!address_split(text, host, port) || !*host)
		return false;
	(void)snprintf(out, HOST_TEXT_SIZE, strchr(host, ':') ? "[%s]:%s" : "%s:%s", host,
		       *port ? port : HOST_PORT);
	return true;
}

const char *host_lasting(struct command *command, const char *text, const char *address)
{
	char name[HOST_TEXT_SIZE];
	union address parsed;

	if (!host_with_port(text, name) || address_parse(&parsed, address, NULL) < 0 ||
	    address_is_loopback(&parsed) || address_port(&parsed) == 0)
		return address;
	if (dns_name_is_valid(name))
		return cell_arena_strdup(cell_arena(command_call(command)), name) ?: address;
	if (strlen(name) >= DNS_NAME_SIZE)
		command_note(command,
			     "warning: '%s' has more than %d bytes, so the node keeps only "
			     "its present address",
			     name, DNS_NAME_SIZE - 1);
	return address;
}

void host_note_not_kept(struct command *command, const char *name)
{
	command_note(command,
		     "warning: the running gateway cannot keep a DNS name; restart the node, "
		     "and run: cell gateway listen %s",
		     name);
}

int host_find(struct command *command, const char *text, struct addrinfo **ret_found)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG };
	char host[256], port[8];
	int r;

	if (!address_split(text, host, port) || !*host)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"'%.80s' is not an address: HOST[:PORT], or [ADDRESS]:PORT for IPv6",
			text);
	r = getaddrinfo(host, *port ? port : HOST_PORT, &hints, ret_found);
	if (r != 0)
		return command_fail(command,
				    r == EAI_AGAIN ? CELL_UNAVAILABLE : CELL_INVALID_ARGUMENT,
				    "'%.80s': %s", text, gai_strerror(r));
	return 0;
}
