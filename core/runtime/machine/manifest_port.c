/* The keys of a program that listens on a port, and `tcp:` under [uses]. */
#include "manifest_parser.h"

#include <cell/internal/spread.h>
#include <cell/internal/text.h>
#include <cell/message.h>
#include <stdlib.h>
#include <strings.h>

/* Frameworks take longer to start than a program in C. */
#define PORT_READY_TIMEOUT_NS (60 * NS_PER_S)
/* Servers are used to this time from container engines. */
#define PORT_STOP_TIMEOUT_NS (10 * NS_PER_S)

#define SEGMENT_BYTES "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~"

/* Whether the LEN bytes of PATH are "/", or plain segments without a '/' at the end. */
static bool is_prefix(const char *path, size_t len)
{
	const char *end = path + len;

	if (len == 1)
		return *path == '/';
	while (path < end && *path == '/') {
		const size_t n = strspn(++path, SEGMENT_BYTES);

		if (strspn(path, ".") == n)
			return false;
		path += n;
	}
	return path == end;
}

static int prefix_check(struct setting_reader *reader, const char *text, size_t len)
{
	if (len && is_prefix(text, len))
		return 0;
	return setting_fail(reader,
			    "'%s' must begin with a path such as /shop: without a '/' at its "
			    "end, and with only letters, digits and -._~ in its segments",
			    inifile_show(text).text);
}

int manifest_check_prefix(struct setting_reader *reader, char *word)
{
	const struct cell_manifest *manifest = reader->target;

	if (strings_have(manifest->prefixes, manifest->n_prefixes, word))
		return setting_fail(reader, "'%s' is there twice", inifile_show(word).text);
	return prefix_check(reader, word, strlen(word));
}

int manifest_check_duplex(struct setting_reader *reader, char *word)
{
	return prefix_check(reader, word, strlen(word));
}

int manifest_take_needs_length(struct setting_reader *reader, char *value)
{
	struct parser *parser = reader->userdata;

	return setting_bool(reader, value, &parser->needs_length);
}

int manifest_check_guard(struct setting_reader *reader, char *line)
{
	const struct cell_manifest *manifest = reader->target;
	size_t len;

	for (char *at = line; *at; at++)
		if (*at == '\t' || *at == ',')
			*at = ' ';
	len = strcspn(line, " ");
	if (strchr(line + len, '/'))
		return setting_fail(reader,
				    "give each path a line of its own: PATH [ROLE ...]");
	for (size_t i = 0; i < manifest->n_guards; i++)
		if (strcspn(manifest->guards[i], " ") == len &&
		    strncasecmp(manifest->guards[i], line, len) == 0)
			return setting_fail(reader, "'%.*s' has a guard already", (int)len,
					    line);
	return prefix_check(reader, line, len);
}

int manifest_check_health(struct setting_reader *reader, char *value)
{
	bool is_valid = *value == '/';

	for (const char *at = value; *at; at++)
		is_valid &= *at > ' ' && *at < 0x7f;
	if (!is_valid)
		return setting_fail(reader, "'%s' is not a path such as /up",
				    inifile_show(value).text);
	return 0;
}

int manifest_use_tcp(struct setting_reader *reader, struct cell_manifest_use *use,
		     const char *word)
{
	const char *digits = text_after(word, "tcp:") ?: "";
	const unsigned long port = strtoul(digits, NULL, 10);

	/* A cell has no right to listen below 1024. */
	if (digits[strspn(digits, "0123456789")] || port < 1024 || port > UINT16_MAX)
		return setting_fail(reader,
				    "'%s' must name the port that your program connects to, "
				    "from 1024 to 65535, as in tcp:11211",
				    inifile_show(word).text);
	if (use->tcp_port && use->tcp_port != port)
		return setting_fail(reader, "%s has one port, and tcp:%u is given already",
				    use->cell, use->tcp_port);
	use->tcp_port = (uint16_t)port;
	cell_channels_set(&use->channels, CELL_CHANNEL_APP);
	return 0;
}

static int key_refuse(struct parser *parser, const char *section, const char *key,
		      const char *why)
{
	const struct origin origin = manifest_origin(parser, section, key);

	if (!origin.path)
		return 0;
	parser->reader.file.path = origin.path;
	return inifile_fail_at(&parser->reader.file, origin.line, 1, "%s: %s", key, why);
}

static int uses_check(struct parser *parser)
{
	const struct cell_manifest *manifest = parser->manifest;

	for (size_t i = 0; i < manifest->n_uses; i++) {
		const struct cell_manifest_use *use = &manifest->uses[i];

		if (use->tcp_port && manifest->network == CELL_NETWORK_HOST)
			return inifile_fail_at(
				&parser->reader.file, use->line, 1,
				"%s: tcp:%u would be open to the whole machine; "
				"remove `network = host`",
				use->cell, use->tcp_port);
	}
	return 0;
}

static int word_push(struct parser *parser, const char *const **words, size_t *n,
		     const char *word)
{
	const char **slot = setting_push(&parser->reader, words, n, sizeof *slot);

	if (slot)
		*slot = word;
	return parser->reader.file.failed;
}

/* Only cell-host reads this key. */
static int length_finish(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;

	if (!manifest_origin(parser, "serves", "needs-length").path)
		return 0;
	return word_push(parser, &manifest->env, &manifest->n_env,
			 parser->needs_length ? "CELL_PORT_NEEDS_LENGTH=yes"
					      : "CELL_PORT_NEEDS_LENGTH=no");
}

/* A manifest that asks for several instances has allowed them. */
static int singleton_finish(struct parser *parser)
{
	struct cell_manifest *manifest = parser->manifest;

	manifest->lacks_singleton = manifest->port == CELL_PORT_TCP &&
				    manifest->instances == 1 &&
				    !manifest_origin(parser, "cell", "singleton").path;
	if (!manifest->lacks_singleton || manifest->n_labels == CELL_TAGS_MAX)
		return 0;
	return word_push(parser, &manifest->labels, &manifest->n_labels, LABEL_NO_SINGLETON);
}

int manifest_port_finish(struct parser *parser)
{
	static const char needs_http[] =
		"it needs `port = http` or `port = h2c` under [cell]";
	struct cell_manifest *manifest = parser->manifest;

	if (manifest->port != CELL_PORT_NONE &&
	    !manifest_origin(parser, "cell", "ready-timeout").path)
		manifest->ready_timeout_ns = PORT_READY_TIMEOUT_NS;
	if (manifest->port != CELL_PORT_NONE &&
	    !manifest_origin(parser, "cell", "stop-timeout").path)
		manifest->stop_timeout_ns = PORT_STOP_TIMEOUT_NS;
	if (singleton_finish(parser) < 0 || uses_check(parser) < 0)
		return parser->reader.file.failed;
	if (manifest->port == CELL_PORT_HTTP || manifest->port == CELL_PORT_H2C)
		return length_finish(parser);
	if (key_refuse(parser, "cell", "health", needs_http) < 0 ||
	    key_refuse(parser, "serves", "prefix", needs_http) < 0 ||
	    key_refuse(parser, "serves", "duplex", needs_http) < 0 ||
	    key_refuse(parser, "serves", "needs-length", needs_http) < 0 ||
	    key_refuse(parser, "serves", "guard", needs_http) < 0)
		return parser->reader.file.failed;
	return key_refuse(parser, "serves", "sticky", needs_http);
}
