/* cell telemetry otlp: show the export, or choose its receiver. */
#include "cmd_otlp.h"

#include "core.cell.h"
#include "otlp.cell.h"
#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/memory.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>
#include <inttypes.h>

/* It must fit into a line of a manifest. */
#define URL_MAX 170
#define URL_CHARACTERS                                                                       \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~:/[]%"

#define OVERRIDE                                                                             \
	"; Written by `cell telemetry otlp`.\n"                                              \
	"[cell]\nstart = boot\n"                                                             \
	"[uses]\negress = app\nlog = app\nsecret = app macro\n"                              \
	"[sandbox]\nhosts = %s\n" OVERRIDE_PRIVATE_HOSTS "env = CELL_OTLP_URL=%s\n"          \
	"env = CELL_OTLP_SIGNALS=%s\nenv = CELL_OTLP_EVERY=%" PRIu64 "ms\n"

struct options {
	const char *secret;
	struct opts_list only;
	uint64_t every_ns;
	bool is_off;
};

static const struct opts_command table = {
	.name = "cell telemetry otlp",
	.summary = "send traces, metrics and logs to an OpenTelemetry receiver",
	.text = "Without a URL, it shows what was sent and dropped. See cell-otlp(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell telemetry otlp http://localhost:4318", "to a collector" },
			{ "cell telemetry otlp", "does it arrive?" },
			{ 0 },
		},
	.options =
		(const struct opts_option[]){
			{ 0, "secret", OPTS_TEXT, offsetof(struct options, secret), "NAME",
			  .help = "the secret with the headers, as name=value,name=value" },
			{ 0, "only", OPTS_LIST, offsetof(struct options, only), "SIGNAL",
			  .help = "send only this signal; may be repeated",
			  .choices = "traces|metrics|logs" },
			{ 0, "every", OPTS_DURATION, offsetof(struct options, every_ns),
			  "TIME", .help = "how often metrics are sent (60s)" },
			{ 0, "off", OPTS_FLAG, offsetof(struct options, is_off),
			  .help = "end the export" },
			{ 0 },
		},
	.arguments =
		(const struct opts_argument[]){
			{ "URL", .help = "the receiver, without /v1/traces",
			  .is_optional = true },
			{ 0 },
		},
	.has_json = true,
};

static int show(struct command *command)
{
	static const struct show how = {
		.rows = "signals",
		.columns = { { .key = "signal" },
			     { .key = "sent" },
			     { .key = "queued" },
			     { "dropped", .style_if_set = OUT_BAD },
			     { "rejected", .style_if_set = OUT_BAD },
			     { .key = "retries" },
			     { "trouble", .style_if_set = OUT_BAD } },
		.none = "this node exports nothing; run: cell telemetry otlp URL",
	};
	struct otlp_report report;
	int err = otlp_exporter_exports(command_call(command), &report);

	if (!err && *report.url && !command->is_json)
		command_note(command, "the receiver is %s", report.url);
	return err ?: show_reply(command, &otlp_report_type, &report, &how);
}

/* The messages do not show the URL: it may have a password. */
static int url_check(struct command *command, const char *url, const char *secret,
		     const char **ret_server)
{
	const char *plain = text_after(url, "http://");
	const char *host = plain ?: text_after(url, "https://");
	const char *server =
		cell_arena_strndup(cell_arena(command_call(command)), url,
				   host ? (size_t)(strchrnul(host, '/') - url) : 0);

	if (!server || url[strspn(url, URL_CHARACTERS)] || strlen(url) > URL_MAX ||
	    host_rule_parse(&(struct host_rule){ 0 }, server))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"write the URL as https://HOST[:PORT][/PATH], in at most %d bytes",
			URL_MAX);
	if (len_before(url, "/v1/traces") || len_before(url, "/v1/metrics") ||
	    len_before(url, "/v1/logs"))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "leave out /v1/%s: each signal adds its own path",
				    base_name(url));
	if (secret && plain && !server_is_local(text_after(server, "http://")))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "http would show the secret to the network; use https");
	*ret_server = server;
	return 0;
}

static int telemetry_stop(struct cell_call *call)
{
	int err = core_retire(call, &(struct core_retire_request){ .cell = "telemetry" },
			      &(struct core_instance_info){ 0 });

	return err == CELL_NOT_FOUND ? 0 : err;
}

static int override_make(struct command *command, const struct options *o, const char *url,
			 const char **ret_text)
{
	struct cell_call *call = command_call(command);
	struct cell_arena *arena = cell_arena(call);
	const char *signals = o->only.n ? o->only.items[0] : "traces+metrics+logs";
	struct secret_edit grant = { .name = o->secret,
				     .n_cells = 1,
				     .cells = (const char *[]){ "telemetry" } };
	const char *server = NULL, *text;
	int err = url_check(command, url, o->secret, &server);

	if (!err && o->every_ns < 1000000000)
		err = command_fail(command, CELL_INVALID_ARGUMENT,
				   "--every must be 1s or more");
	if (!err && o->secret)
		err = secret_change(call, &grant, &(struct secret_info){ 0 });
	if (err)
		return err;
	for (size_t i = 1; signals && i < o->only.n; i++)
		if (!strstr(signals, o->only.items[i]))
			signals =
				cell_arena_printf(arena, "%s+%s", signals, o->only.items[i]);
	text = signals ? cell_arena_printf(arena, OVERRIDE, server, url, signals,
					   o->every_ns / 1000000)
		       : NULL;
	if (text && o->secret)
		text = cell_arena_printf(arena, "%ssecrets = %s\nenv = CELL_OTLP_SECRET=%s\n",
					 text, o->secret, o->secret);
	*ret_text = text;
	return text ? 0 : no_memory(cell_error_slot(call), "the settings");
}

/*
 * The old instance needs its rights for its last batch, so it ends before the change. A call
 * may start another meanwhile, and that one must end, too.
 */
static int choose(struct command *command, const struct options *o, const char *url)
{
	struct cell_call *call = command_call(command);
	struct core_instance_info instance;
	const char *path = NULL, *text = NULL;
	int err = override_find(call, "telemetry.cell.d/otlp.conf", &path);

	if (url)
		url = cell_arena_strndup(cell_arena(call), url,
					 len_before(url, "/") ?: strlen(url))
			      ?: "";
	if (!err && url)
		err = override_make(command, o, url, &text);
	err = err ?: telemetry_stop(call);
	if (!err)
		err = text ? path_write(path, text, strlen(text), cell_error_slot(call))
			   : path_remove(path, cell_error_slot(call));
	if (err)
		return err;
	err = telemetry_stop(call)
		      ?: core_spawn(call, &(struct core_spawn_request){ "telemetry", true },
				    &instance);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "restarting telemetry");
	if (command->is_json)
		return show(command);
	command_note(command,
		     url ? "this node exports to %s; `cell telemetry otlp` shows what arrives"
			 : "this node exports nothing%s",
		     url ?: "");
	return 0;
}

int cmd_otlp(int argc, char **argv)
{
	struct options o = { .every_ns = 60 * UINT64_C(1000000000) };
	uint64_t usual_ns = o.every_ns;
	struct command command;
	const char *url;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	url = command_arg(&command, 0);
	if (url && o.is_off)
		return command_usage(&command, "give a URL or --off, not both");
	if (!url && (o.secret || o.only.n || o.every_ns != usual_ns))
		return command_usage(&command, "give the receiver's URL, too");
	return command_end(&command,
			   url || o.is_off ? choose(&command, &o, url) : show(&command));
}
