#include "cmd_model.h"

#include "model/settings.h"

#include "ml_model.cell.h"

#include <cell/internal/command_arena.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/override.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <limits.h>

#define OVERRIDE_HEAD      "; Written by `cell ml runtime`.\n[sandbox]\n"
#define OVERRIDE_MAX_BYTES 65536
/* These would end a value of a manifest. */
#define SEPARATORS " \t\r\n,;#"

static const struct show backend_columns = {
	.columns = { { "runtime", .title = "ONNX RUNTIME" },
		     { .key = "library" },
		     { .key = "server" } },
};

static int folder_override(struct command *command, const char *place, const char **ret_text)
{
	static const char *const subfolders[] = { "/lib", "/lib64", "" };
	char folder[PATH_MAX];
	const char **names;
	size_t n;

	for (size_t i = 0; i < sizeof subfolders / sizeof *subfolders; i++) {
		if (!realpath(command_text(command, "%s%s", place, subfolders[i]), folder) ||
		    folder_list(folder, "libonnxruntime.so*",
				cell_arena(command_call(command)), &names, &n, NULL) < 0 ||
		    !n)
			continue;
		if (strpbrk(folder, SEPARATORS))
			return command_fail(command, CELL_INVALID_ARGUMENT,
					    "a manifest cannot name '%s'; rename that folder",
					    folder);
		*ret_text = command_text(command,
					 OVERRIDE_HEAD "read-only = %s\nenv = " ENV_RUNTIME
						       "=%s/%s\n",
					 folder, folder, names[0]);
		return 0;
	}
	return command_fail(command, CELL_INVALID_ARGUMENT,
			    "'%s' is not a folder with libonnxruntime.so, a URL, or `system`",
			    place);
}

/* The error does not show URL, since it may have a password. */
static int server_override(struct command *command, const char *url, const char *token_secret,
			   const char **ret_text)
{
	const char *host = text_after(url, "https://") ?: text_after(url, "http://");
	const char *origin = command_text(command, "%.*s",
					  host ? (int)(strchrnul(host, '/') - url) : 0, url);
	const char *token = "";
	struct host_rule rule;

	if (!host || strpbrk(url, "@?*" SEPARATORS) || host_rule_parse(&rule, origin))
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"write the URL as https://HOST:PORT, without a user or a query");
	if (token_secret && strpbrk(token_secret, SEPARATORS))
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "--token-secret takes the name of a secret");
	if (token_secret)
		token = command_text(command, "env = " ENV_TOKEN "=%s\n", token_secret);
	if (starts_with(url, "http://") && !server_is_local(host))
		command_warn_always(
			command,
			"with http://, inputs and the token cross the network in the clear");
	*ret_text =
		command_text(command,
			     OVERRIDE_HEAD "hosts = %s\n" OVERRIDE_PRIVATE_HOSTS
					   "env = " ENV_SERVER "=%.*s\n%s",
			     origin, (int)(len_before(url, "/") ?: strlen(url)), url, token);
	return 0;
}

/* A setting that does not work is taken back. TEXT NULL removes it. */
static int runtime_set(struct command *command, const char *text)
{
	struct cell_call *call = command_call(command);
	struct ml_model_backend backend;
	struct cell_error why;
	char *before = NULL;
	const char *path;
	size_t len;
	int r = override_find(call, "ml.cell.d/runtime.conf", &path);

	if (r < 0)
		return r;
	if (path_exists(path))
		r = path_read(path, OVERRIDE_MAX_BYTES, cell_arena(call), &before, &len,
			      &command->error);
	if (r < 0)
		return r;
	r = override_apply(call, "ml", path, text) ?: ml_model_runner_probe(call, &backend);
	if (r == 0)
		return show_reply(command, &ml_model_backend_type, &backend,
				  &backend_columns);
	if (!text)
		return r;
	why = *cell_error(call);
	return override_apply(call, "ml", path, before)
		       ?: command_fail(command, r, "nothing was changed: %s", why.text);
}

int cmd_runtime(struct command *command, const char *place, const char *token_secret,
		bool allow_personal)
{
	const bool is_url = place && strstr(place, "://");
	const char *text = NULL;
	int r = 0;

	if ((token_secret || allow_personal) && !is_url)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"--token-secret and --allow-personal need a server's URL");
	if (!place)
		return show_method(command, &ml_model_runner_ref, &ml_model_runner_service,
				   "Probe", NULL, &backend_columns);
	if (is_url)
		r = server_override(command, place, token_secret, &text);
	else if (strcmp(place, "system") != 0)
		r = folder_override(command, place, &text);
	if (r < 0)
		return r;
	if (allow_personal)
		text = command_text(command, "%senv = " ENV_PERSONAL "=yes\n", text);
	command_audit(command, "ml.runtime", NULL);
	command_audit_set_subject(place);
	return runtime_set(command, text);
}

static const struct show_column columns[] = {
	{ "name", .title = "MODEL" },
	{ .key = "cell" },
	{ .key = "version" },
	{ "size_bytes", .title = "SIZE" },
	{ .key = "calls" },
	{ .key = "failures", .style_if_set = OUT_BAD },
	{ .key = "runs" },
	{ "run_ns", .title = "TIME" },
	{ .key = "batching" },
	{ 0 },
};

int cmd_list_with(struct command *command, json_t *trainings, const struct show *how)
{
	json_auto_t *all = trainings;
	struct ml_model_listing loaded;
	const int r = ml_model_runner_list(command_call(command), &loaded);

	if (r < 0)
		return r;
	(void)json_object_update_new(all, show_value(&ml_model_listing_type, &loaded, NULL));
	if (command->is_json || !loaded.n_models)
		return show_json(command, json_incref(all), how);
	if (json_array_size(json_object_get(all, how->rows))) {
		show_table(&command->out, json_object_get(all, how->rows), how->columns);
		printf("\n");
	}
	show_table(&command->out, json_object_get(all, "models"), columns);
	return 0;
}

int cmd_show_loaded(struct command *command, const char *name)
{
	struct cell_call *call = command_call(command);
	struct ml_model_listing loaded = { 0 }, named = { 0 };
	json_auto_t *all = NULL;
	int r = ml_model_runner_list(call, &loaded);

	for (size_t i = 0; r == 0 && i < loaded.n_models; i++) {
		const struct ml_model_loaded *it = &loaded.models[i];

		if (strcmp(name, it->name) == 0 ||
		    strcmp(name, command_text(command, "%s/%s", it->cell, it->name)) == 0)
			r = cell_append(call, named.n_models, named.models, *it);
	}
	if (r < 0)
		return r;
	if (!named.n_models)
		return command_fail(command, CELL_NOT_FOUND,
				    "there is no model '%s'; `cell ml` lists them", name);
	all = show_value(&ml_model_listing_type, &named, "models");
	if (command->is_json)
		return command_json(command, json_incref(all));
	show_table(&command->out, json_object_get(all, "models"), columns);
	return 0;
}
