/* cell ml: look at models, train them, and choose the one that serves. See cell-ml(1). */
#include "cmd_model.h"

#include "ml.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/hold_command.h>
#include <cell/internal/show.h>
#include <cell/time.h>
#include <stdlib.h>
#include <sys/param.h>

#define VERSION_KEYS                                                                         \
	"version state metric score rival rival_score rows trained_rows held_out_rows "      \
	"auc size_bytes node trained_us took_ms cuts"
#define BAR "##############################"

static const struct opts_argument table_arguments[] = {
	{ "TABLE", .help = "with ml::train; NAME or PROGRAM/NAME" },
	{ 0 },
};
static const struct opts_argument promote_arguments[] = {
	{ "TABLE", .help = "with ml::train; NAME or PROGRAM/NAME" },
	{ "VERSION", .help = "a number that `cell ml show` lists" },
	{ 0 },
};
static const struct opts_argument runtime_arguments[] = {
	{ "PLACE", .help = "the folder of ONNX Runtime, a server's URL, or `system`",
	  .is_optional = true },
	{ 0 },
};

struct options {
	const char *token_secret;
	bool allow_personal;
};

static const struct opts_option runtime_options[] = {
	{ 0, "token-secret", OPTS_TEXT, offsetof(struct options, token_secret),
	  .value = "NAME", .help = "the secret with the server's bearer token" },
	{ 0, "allow-personal", OPTS_FLAG, offsetof(struct options, allow_personal),
	  .help = "the server may get personal and secret inputs" },
	{ 0 },
};

static const struct opts_command list_verb = {
	.name = "list",
	.summary = "list the models",
};
static const struct opts_command show_verb = {
	.name = "show",
	.summary = "print the features of a table, and its versions",
	.arguments = table_arguments,
};
static const struct opts_command train_verb = {
	.name = "train",
	.summary = "train a model now, and promote it if it wins",
	.arguments = table_arguments,
};
static const struct opts_command promote_verb = {
	.name = "promote",
	.summary = "let a version serve, whatever its score",
	.arguments = promote_arguments,
};
static const struct opts_command undo_verb = {
	.name = "undo",
	.summary = "go back to the version that served before",
	.arguments = table_arguments,
};
static const struct opts_command forget_verb = {
	.name = "forget",
	.summary = "delete all models of a table",
	.arguments = table_arguments,
};
static const struct opts_command runtime_verb = {
	.name = "runtime",
	.summary = "show or set what runs the ONNX models of this node",
	.options = runtime_options,
	.arguments = runtime_arguments,
};

static const struct opts_command table = {
	.name = "cell ml",
	.summary = "list, train and promote models",
	.text = "Programs declare them with ml-model(7) and ml-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell ml", "the models and their scores" },
			{ "cell ml train customer", "train on this table now" },
			{ "cell ml undo customer", "go back to the model before" },
			{ 0 },
		},
	.commands = (const struct opts_command *const[]){ &list_verb, &show_verb, &train_verb,
							  &promote_verb, &undo_verb,
							  &forget_verb, &runtime_verb,
							  &hold_verb, &release_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

/* ---- looking ---- */

static void score_put(struct out_table *to, const json_t *version)
{
	if (json_is_object(version))
		out_cell(to, OUT_PLAIN, "%s %.4g", show_text(version, "metric"),
			 json_number_value(json_object_get(version, "score")));
	else
		out_cell(to, OUT_PLAIN, "-");
}

static void serving_score_put(struct out_table *to, const json_t *row)
{
	score_put(to, json_object_get(row, "serving"));
}

static void rival_put(struct out_table *to, const json_t *version)
{
	const double score = json_number_value(json_object_get(version, "rival_score"));
	const uint64_t rival = show_number(version, "rival");

	if (rival)
		out_cell(to, OUT_PLAIN, "%.4g of version %" PRIu64, score, rival);
	else
		out_cell(to, OUT_PLAIN, "%.4g of a guess", score);
}

static int list(struct command *command)
{
	static const struct show listing = {
		.rows = "trainings",
		.columns = { { "name", .title = "TABLE" },
			     { .key = "state" },
			     { "serving.version", "VERSION", .none = "-" },
			     { "name", "SCORE", .put = serving_score_put },
			     { .key = "predictions" },
			     { "note", .may_shrink = true } },
		.keys = "trainings(name state note serving(version metric score trained_us) "
			"next_us scores predictions latency_ns)",
		.none = "no table has ml::train, and no ONNX model is loaded here",
	};
	struct ml_listing trainings;
	const int err = ml_list(command_call(command), &trainings);

	if (err)
		return err;
	return cmd_list_with(command, show_value(&ml_listing_type, &trainings, listing.keys),
			     &listing);
}

static void members_print(const char *title, const struct ml_member *members, size_t n)
{
	static const char *const kinds[] = { "number", "bool", "enum", "text" };
	char name[128], detail[64];

	printf("%-10s", title);
	for (size_t i = 0; i < n; i++) {
		const char *reason = members[i].reason;

		if (!*reason && (unsigned)members[i].kind <= ML_KIND_TEXT)
			reason = kinds[members[i].kind];
		printf("%s%s (%s)", i ? ", " : "",
		       out_plain(name, sizeof name, members[i].name),
		       out_plain(detail, sizeof detail, reason));
	}
	printf("\n");
}

static void cuts_print(const struct ml_version *version)
{
	char name[128];

	for (size_t i = 0; i < version->n_cuts; i++) {
		const struct ml_cut *cut = &version->cuts[i];

		printf("cut       %s: version %u tells %u of %" PRIu64
		       " values apart; the others are one category, in %" PRIu64
		       " of %" PRIu64 " rows\n",
		       out_plain(name, sizeof name, cut->feature), version->version,
		       cut->kept, cut->values, cut->rows, version->trained_rows);
	}
}

static void summary_print(const struct ml_summary *it)
{
	const struct ml_declaration *declaration = it->declaration;
	const int64_t left_us = it->next_us - cell_time_now();
	char note[OUT_PLAIN_SIZE(CELL_ERROR_TEXT_MAX)], time[OUT_NUMBER_SIZE];

	printf("table     %s\n", it->name);
	printf("state     %s%s%s\n", it->state, *it->note ? ": " : "",
	       out_plain(note, sizeof note, it->note));
	members_print("target", declaration->target, 1);
	members_print("features", declaration->features, declaration->n_features);
	members_print("left out", declaration->left_out, declaration->n_left_out);
	/* A cut may be the reason why no model serves. */
	if (it->n_versions)
		cuts_print(it->serving ?: &it->versions[it->n_versions - 1]);
	if (it->serving && declaration->target->kind == ML_KIND_BOOL)
		printf("AUC       %.4g\n", it->serving->auc);
	if (left_us > 0)
		printf("next run  in %s\n", out_duration(time, (uint64_t)left_us * 1000));
	if (it->predictions)
		printf("latency   %s\n", out_duration(time, it->busy_ns / it->predictions));
	if (it->n_versions)
		printf("\n");
}

static int show(struct command *command, const struct ml_choice *choice)
{
	static const struct show versions = {
		.rows = "versions",
		.columns = { { .key = "version" },
			     { .key = "state" },
			     { "metric", "SCORE", .put = score_put },
			     { "metric", "AGAINST", .put = rival_put },
			     { .key = "rows" },
			     { "trained_rows", .title = "LEARNED" },
			     { .key = "took_ms" },
			     { "trained_us", "AGE", .as = SHOW_AGE } },
		.keys = "name state note next_us predictions busy_ns serving(" VERSION_KEYS
			") "
			"declaration(target features left_out every_ms rounds depth) "
			"versions(" VERSION_KEYS ")",
	};
	struct ml_summary summary;
	const int err = ml_show(command_call(command), choice, &summary);

	if (err == CELL_NOT_FOUND)
		return cmd_show_loaded(command, choice->name);
	if (err)
		return err;
	if (!command->is_json)
		summary_print(&summary);
	return show_reply(command, &ml_summary_type, &summary, &versions);
}

/* ---- changing ---- */

static void bar_draw(struct out_progress *line, const struct ml_progress *progress)
{
	const uint64_t done = MIN(progress->done, progress->total);

	if (!progress->total) {
		out_progress(line, "%s", progress->stage);
		return;
	}
	out_progress(line, "%s [%-*.*s] %" PRIu64 "/%" PRIu64, progress->stage,
		     (int)strlen(BAR), (int)(strlen(BAR) * done / progress->total), BAR, done,
		     progress->total);
}

static int result_print(struct command *command, const struct ml_version *it)
{
	if (command->is_json)
		return command_json(command, show_value(&ml_version_type, it, VERSION_KEYS));
	printf("version %u is %s: %s %.4g on %" PRIu64 " held-out rows, against %.4g of ",
	       it->version, it->promotion ? "promoted" : "not promoted", it->metric,
	       it->score, it->held_out_rows, it->rival_score);
	if (it->rival)
		printf("version %u\n", it->rival);
	else
		printf("a constant guess\n");
	if (it->rows > it->trained_rows + it->held_out_rows)
		command_note(command,
			     "memory allowed a sample of %" PRIu64 " of %" PRIu64 " rows",
			     it->trained_rows + it->held_out_rows, it->rows);
	return 0;
}

static int train(struct command *command, const struct ml_choice *choice)
{
	struct cell_stream *stream = ml_train(command_call(command), choice).stream;
	struct out_progress line = { .out = &command->err };
	const struct ml_progress *progress;
	int err = 0;

	while ((progress = cell_stream_recv(stream))) {
		if (!progress->result) {
			bar_draw(&line, progress);
			continue;
		}
		out_progress_end(&line);
		err = result_print(command, progress->result);
	}
	out_progress_end(&line);
	return cell_stream_end(stream, NULL) ?: err;
}

static int serving_print(struct command *command, const struct ml_summary *summary)
{
	if (command->is_json)
		return command_json(command, show_value(&ml_version_type, summary->serving,
							VERSION_KEYS));
	printf("version %u of %s serves\n", summary->serving->version, summary->name);
	return 0;
}

static int promote(struct command *command, struct ml_choice choice)
{
	const char *text = command_arg(command, 1);
	struct ml_summary summary;
	char *end;
	const unsigned long long number = strtoull(text, &end, 10);

	if (*end || !number || number > UINT32_MAX)
		return command_usage(command, "a version is a number from 1, not '%s'", text);
	choice.version = (uint32_t)number;
	return ml_promote(command_call(command), &choice, &summary)
		       ?: serving_print(command, &summary);
}

static int undo(struct command *command, const struct ml_choice *choice)
{
	struct ml_summary summary;

	return ml_undo(command_call(command), choice, &summary)
		       ?: serving_print(command, &summary);
}

static int run(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;
	const struct ml_choice choice = { .name = command_arg(command, 0) };

	if (verb == &hold_verb || verb == &release_verb)
		return hold_command_run(command, "ml", "", verb == &hold_verb);
	if (verb == &show_verb)
		return show(command, &choice);
	if (verb == &train_verb)
		return train(command, &choice);
	if (verb == &promote_verb)
		return promote(command, choice);
	if (verb == &undo_verb)
		return undo(command, &choice);
	if (verb == &forget_verb)
		return ml_forget(command_call(command), &choice);
	if (verb == &runtime_verb)
		return cmd_runtime(command, command_arg(command, 0), options->token_secret,
				   options->allow_personal);
	return list(command);
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command, "ml.train ml.promote ml.undo ml.forget ml.hold ml.release",
		      argv);
	return command_end(&command, run(&command, &options));
}
