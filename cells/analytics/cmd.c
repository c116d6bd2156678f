/* cell analytics: the counts of events, and Mixpanel. See cell-analytics(1). */
#include "analytics.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/override.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>

#define WAIT_MS    120000
#define AT(member) offsetof(struct options, member)

struct options {
	uint64_t days;
	struct analytics_mixpanel mixpanel;
	bool is_off;
};

static const struct opts_option list_options[] = {
	{ 0, "days", OPTS_NUMBER, AT(days), .value = "N", .min = 1, .max = 36500,
	  .help = "so many days, with today (30)" },
	{ 0 },
};
static const struct opts_argument list_arguments[] = {
	{ "EVENT", .help = "only this event", .is_optional = true },
	{ 0 },
};
static const struct opts_option mixpanel_options[] = {
	{ 0, "secret", OPTS_TEXT, AT(mixpanel.secret), .value = "NAME",
	  .help = "the secret with the project's token, or the user's password" },
	{ 0, "user", OPTS_TEXT, AT(mixpanel.user), .value = "NAME",
	  .help = "log in as this service account" },
	{ 0, "project", OPTS_NUMBER, AT(mixpanel.project), .value = "ID", .min = 1,
	  .max = INT64_MAX, .help = "the project of the service account" },
	{ 0, "off", OPTS_FLAG, AT(is_off), .help = "send no more events" },
	{ 0 },
};
static const struct opts_argument mixpanel_arguments[] = {
	{ "URL", .help = "of your region, such as https://api-eu.mixpanel.com",
	  .is_optional = true },
	{ 0 },
};

static const struct opts_command list_verb = {
	.name = "list",
	.summary = "print how many events each day had",
	.options = list_options,
	.arguments = list_arguments,
};
static const struct opts_command flush_verb = {
	.name = "flush",
	.summary = "wait until the events of the topic are counted and sent",
};
static const struct opts_command mixpanel_verb = {
	.name = "mixpanel",
	.summary = "show or set the Mixpanel project of the mesh",
	.options = mixpanel_options,
	.arguments = mixpanel_arguments,
};

static const struct opts_command table = {
	.name = "cell analytics",
	.summary = "count events by day, and send them to Mixpanel",
	.text = "Programs make them with analytics-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell analytics", "the counts of the last 30 days" },
			{ "cell analytics list --days 7 left", "one event, for a week" },
			{ "cell analytics mixpanel", "see where events go" },
			{ 0 },
		},
	.commands = (const struct opts_command *const[]){ &list_verb, &flush_verb,
							  &mixpanel_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static int list(struct command *command, const struct options *options)
{
	static const struct show listing = { .rows = "counts",
					     .none = "no event was counted in these days" };
	const struct analytics_query query = { .days = (uint32_t)options->days,
					       .event = command_arg(command, 0) };
	struct analytics_counts counts;
	const int err =
		analytics_admin_list_counts(command_call(command), &query, &counts)
			?: show_reply(command, &analytics_counts_type, &counts, &listing);

	for (size_t i = 0; !err && !command->is_json && i < counts.n_troubles; i++)
		command_note(command, "warning: %s", counts.troubles[i]);
	return err;
}

static int flush(struct command *command)
{
	const int err = analytics_admin_flush(cell_within_ms(command_call(command), WAIT_MS));

	if (err == CELL_DEADLINE_EXCEEDED)
		return command_fail(command, err,
				    "events still wait; see why with: cell analytics");
	return err;
}

static int mixpanel_set(struct command *command, struct analytics_mixpanel settings,
			const char *url)
{
	const char *plain = text_after(url, "http://");
	int err;

	settings.url = command_text(command, "%.*s",
				    (int)(len_before(url, "/") ?: strlen(url)), url);
	err = analytics_admin_set_mixpanel(cell_within_ms(command_call(command), WAIT_MS),
					   &settings);
	if (!err && plain && !server_is_local(plain))
		command_warn_always(
			command,
			"with http://, events and the secret cross the network in the clear");
	return err;
}

static int mixpanel(struct command *command, const struct options *options)
{
	static const struct show shown = {
		.columns = { { "url", "MIXPANEL", .none = "(off)" },
			     { .key = "secret" },
			     { .key = "user" },
			     { "project", .none = "-" } },
	};
	const struct analytics_mixpanel *settings = &options->mixpanel;
	const char *url = command_arg(command, 0) ?: "";
	const bool has_settings =
		*url || settings->secret || settings->user || settings->project;
	int err = 0;

	if (has_settings && options->is_off)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--off takes no other setting");
	if (has_settings && !*url)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"give the URL of your region, too, such as https://api.mixpanel.com");
	if (has_settings || options->is_off)
		err = mixpanel_set(command, *settings, url);
	if (err)
		return err;
	return show_method(command, &analytics_admin_ref, &analytics_admin_service,
			   "GetMixpanel", NULL, &shown);
}

int main(int argc, char **argv)
{
	struct options options = { .days = 30 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	if (command.opts.command == &flush_verb)
		return command_end(&command, flush(&command));
	if (command.opts.command == &mixpanel_verb)
		return command_end(&command, mixpanel(&command, &options));
	return command_end(&command, list(&command, &options));
}
