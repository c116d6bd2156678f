/* Packs each cell of NAME.app, and adds the application's settings to its manifest. */
#include "cmd_app.h"
#include "cmd_check.h"

#include <cell/internal/application.h>
#include <cell/internal/facts.h>
#include <cell/internal/fd.h>
#include <cell/internal/guess.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>
#include <sys/mman.h>

/* A cell's folder. */
struct source {
	const char *path; /* of the manifest */
	char *text;
	struct cell_manifest *manifest;
	struct app_setting *settings;
	size_t n_settings;
};

struct packing {
	struct command *command;
	struct cell_arena *arena;
	const struct app_file *file;
	const struct app_env *env;
	const struct app *app;
	const char *root;                     /* the text of `acme-root`; or NULL */
	struct source sources[APP_CELLS_MAX]; /* one for each cell of FILE */
};

static void packing_deinit(struct packing *packing)
{
	for (size_t i = 0; i < packing->file->n_cells; i++)
		cell_manifest_free(packing->sources[i].manifest);
}

static int source_read(struct packing *packing, size_t i)
{
	struct command *command = packing->command;
	struct source *source = &packing->sources[i];
	struct program program = { .settings = (const char *[]){ NULL } };
	const char *path;
	size_t len;
	int err = app_file_manifest(packing->file, i, packing->arena, &path, &command->error);

	if (err)
		return err;
	source->path = command_text(command, "%s/%s", packing->file->folder, path);
	err = path_read_text(source->path, CELL_MANIFEST_MAX, packing->arena, &source->text,
			     &len, &command->error);
	if (!err)
		err = cell_manifest_parse(&source->manifest, source->text, len, source->path,
					  &command->error);
	if (err)
		return err;
	if (!cell_manifest_is_hosted(source->manifest)) {
		if (!path_exists(source->manifest->program))
			return command_fail(command, CELL_NOT_FOUND,
					    "there is no program %s; build the cell first",
					    source->manifest->program);
		err = program_read_sections(command, source->manifest->program, &program);
	}
	if (!err)
		err = app_settings_read(program.settings, source->manifest, packing->arena,
					&source->settings, &source->n_settings,
					&command->error);
	return err ? cell_wrap(&command->error, err, "%s", source->manifest->name) : 0;
}

/* Give VALUE to each cell that declares it. */
static int setting_apply(struct packing *packing, const struct app_value *value)
{
	const char *path = packing->file->path;
	struct guess guess = { .word = value->name };
	bool is_known = false;

	for (size_t c = 0; c < packing->file->n_cells; c++) {
		struct source *source = &packing->sources[c];

		for (size_t i = 0; i < source->n_settings; i++) {
			struct app_setting *setting = &source->settings[i];
			const char *rule;

			guess_try(&guess, setting->name);
			if (strcmp(setting->name, value->name) != 0)
				continue;
			is_known = true;
			rule = app_setting_set(setting, value->value);
			if (rule)
				return command_fail(
					packing->command, CELL_INVALID_ARGUMENT,
					"%s:%u: config.%s must be %s, not '%s'; the default in "
					"%s is %s",
					path, value->line, value->name, rule,
					inifile_show(value->value).text,
					source->manifest->name, setting->value);
		}
	}
	if (is_known)
		return 0;
	if (guess.best)
		return command_fail(packing->command, CELL_INVALID_ARGUMENT,
				    "%s:%u: no cell has the setting '%s'; did you mean '%s'?",
				    path, value->line, inifile_show(value->name).text,
				    guess.best);
	return command_fail(packing->command, CELL_INVALID_ARGUMENT,
			    "%s:%u: no cell has the setting '%s'; cell-app(5) tells how to "
			    "declare one",
			    path, value->line, inifile_show(value->name).text);
}

/* The manifest's own check would name a line that nobody has written. */
static int variable_check(struct packing *packing, const struct app_value *variable)
{
	for (size_t c = 0; c < packing->file->n_cells; c++) {
		const struct cell_manifest *manifest = packing->sources[c].manifest;

		for (size_t i = 0; i < manifest->n_secret_env; i++) {
			const char *rest = text_after(manifest->secret_env[i], variable->name);

			if (rest && *rest == '=')
				return command_fail(packing->command, CELL_INVALID_ARGUMENT,
						    "%s:%u: %s has %s under `secret-env`; keep one",
						    packing->file->path, variable->line,
						    manifest->name, variable->name);
		}
	}
	return 0;
}

/* ---- the manifest ---- */

static bool is_caller(const struct packing *packing, const struct source *source,
		      const struct facts *cell)
{
	if (cell->roles & (ROLE_FRONT_DOOR | ROLE_DELIVERER))
		return !facts_have(cell, "deliver", "local", "yes");
	if (!(cell->roles & ROLE_TABLE_KEEPER))
		return false;
	/* The line would also admit a user's cell of that name. */
	return !facts_give_way(cell) ||
	       program_declares_at(command_call(packing->command), source->manifest, cell);
}

static bool file_has(const struct app_file *file, const char *cell)
{
	for (size_t i = 0; i < file->n_cells; i++)
		if (strcmp(base_name(file->cells[i]), cell) == 0)
			return true;
	return false;
}

/* A cell that gets a former name back needs no line for that. */
static bool has_returning_cell(const struct packing *packing)
{
	for (size_t i = 0; i < packing->file->n_cells; i++) {
		const struct deploy_deployment *last =
			app_deployment(packing->app, base_name(packing->file->cells[i]));

		if (last && last->ended)
			return true;
	}
	return false;
}

/* A renamed cell calls the others under its old name, until the rollout has passed. */
static void old_names_put(struct strbuf *lines, const struct packing *packing)
{
	const struct deploy_application *current = packing->app->current;
	const struct app_file *file = packing->file;
	bool has_line = false;

	for (size_t i = 0; i < file->n_renamed; i++) {
		const char *old = text_after(file->renamed[i].name, "cell ");

		if (old && cell_name_is_valid(old))
			strbuf_put(lines, "remote = */%s\n", old);
		has_line |= old != NULL;
	}
	if (has_line || !current || !has_returning_cell(packing))
		return;
	for (size_t i = 0; i < current->n_members; i++)
		if (!file_has(file, current->members[i].cell))
			strbuf_put(lines, "remote = */%s\n", current->members[i].cell);
}

/* Admit the application's cells, front doors, deliverers and databases, from any node. */
static void callers_put(struct strbuf *lines, const struct packing *packing,
			const struct source *source)
{
	const struct app_file *file = packing->file;
	const char *names[APP_CELLS_MAX];

	for (size_t i = 0; i < file->n_cells; i++)
		names[i] = base_name(file->cells[i]);
	strings_sort(names, file->n_cells);
	for (size_t i = 0; i < file->n_cells; i++)
		strbuf_put(lines, "remote = */%s\n", names[i]);
	old_names_put(lines, packing);
	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it))
		if (is_caller(packing, source, it))
			strbuf_put(lines, "remote = */%s\n", it->name);
}

/* Earlier releases refuse single quotes, so only a value with a double quote gets them. */
static void variable_put(struct strbuf *lines, const struct app_value *variable)
{
	if (!strchr(variable->value, '"')) {
		strbuf_put(lines, "env = \"%s=%s\"\n", variable->name, variable->value);
		return;
	}
	strbuf_put(lines, "env = '%s=", variable->name);
	for (const char *at = variable->value; *at; at++) {
		if (*at == '\'')
			strbuf_add(lines, at, 1);
		strbuf_add(lines, at, 1);
	}
	strbuf_put(lines, "'\n");
}

static void variables_put(struct strbuf *lines, const struct packing *packing,
			  const struct source *source)
{
	strbuf_put(lines, "env = " APP_NAME_VARIABLE "=%s\n", packing->file->name);
	if (packing->env->n_hosts)
		strbuf_put(lines, "env = " APP_HOST_VARIABLE "=%s\n", packing->env->hosts[0]);
	if (packing->file->is_private)
		strbuf_put(lines, "env = " APP_PRIVATE_VARIABLE "=yes\n");
	for (size_t i = 0; i < packing->file->n_shares; i++)
		strbuf_put(lines, "env = " APP_SHARES_PREFIX "%zu=%s\n", i,
			   packing->file->shares[i]);
	for (size_t i = 0; i < packing->env->n_variables; i++)
		variable_put(lines, &packing->env->variables[i]);
	for (size_t i = 0; i < source->n_settings; i++) {
		const struct app_setting *setting = &source->settings[i];
		const char *variable = app_setting_variable(setting->name, packing->arena);

		if (!variable)
			lines->failed = true;
		else if (setting->is_set)
			strbuf_put(lines, "env = \"%s=%s\"\n", variable, setting->value);
	}
}

static void site_put(struct strbuf *lines, const struct packing *packing)
{
	const struct app_env *env = packing->env;
	const char *lead = "acme-root = ";

	for (size_t i = 0; i < env->n_hosts; i++)
		strbuf_put(lines, "host = %s\n", env->hosts[i]);
	if (!env->n_hosts)
		return;
	if (env->acme)
		strbuf_put(lines, "acme = %s\n", env->acme);
	for (const char *at = packing->root; at && *at; lead = "\t") {
		size_t len = strcspn(at, "\n");

		strbuf_put(lines, "%s%.*s\n", lead, (int)len, at);
		at += len + strspn(at + len, "\n");
	}
}

static int section_extend(struct packing *packing, const char **text, const char *section,
			  const struct strbuf *lines)
{
	struct cell_error *err = &packing->command->error;

	if (lines->failed)
		return no_memory(err, "a manifest");
	if (!lines->len)
		return 0;
	return app_manifest_add(text, section, lines->text, packing->arena, err);
}

/* Extend the manifest of SOURCE by the application's callers, settings and hosts. */
static int manifest_make(struct packing *packing, const struct source *source,
			 const char **ret_text)
{
	struct strbuf serves = strbuf_new(packing->arena),
		      sandbox = strbuf_new(packing->arena),
		      deploy = strbuf_new(packing->arena);
	int err;

	callers_put(&serves, packing, source);
	variables_put(&sandbox, packing, source);
	site_put(&deploy, packing);
	*ret_text = source->text;
	err = section_extend(packing, ret_text, "serves", &serves);
	if (!err)
		err = section_extend(packing, ret_text, "sandbox", &sandbox);
	if (!err)
		err = section_extend(packing, ret_text, "deploy", &deploy);
	return err;
}

static int source_pack(struct packing *packing, const struct source *source,
		       struct version *ret_version)
{
	/* cell-registry inherits it. */
	cell_cleanup(fd_close) int fd = memfd_create("manifest", 0);
	struct command *command = packing->command;
	struct options o = { 0 };
	const char *text;
	int err;

	if (fd < 0)
		return command_fail(command, -errno, "memfd_create: %s", strerror(errno));
	err = manifest_make(packing, source, &text);
	if (err)
		return err;
	if (dprintf(fd, "%s", text) < 0)
		return no_memory(&command->error, "a manifest");
	o.manifest = command_text(command, "/proc/self/fd/%d", fd);
	return version_pack(command, source->path, &o, ret_version);
}

/* ---- the steps ---- */

static bool calls(const struct source *caller, const struct source *callee)
{
	struct cell_channels channels =
		cell_manifest_uses(caller->manifest, callee->manifest->name, false);

	return caller != callee && !cell_channels_is_empty(&channels);
}

/*
 * A new caller may need a method that only the new version of another cell has. So the next
 * cell is the first that calls none of those that are left; in a cycle, the first of all.
 */
static size_t next_choose(const struct packing *packing, const bool *is_taken)
{
	size_t n = packing->file->n_cells, first = n;

	for (size_t i = 0; i < n; i++) {
		bool waits = false;

		if (is_taken[i])
			continue;
		for (size_t j = 0; j < n; j++)
			waits |= !is_taken[j] &&
				 calls(&packing->sources[i], &packing->sources[j]);
		if (!waits)
			return i;
		if (first == n)
			first = i;
	}
	return first;
}

static uint64_t count_choose(const struct app_env *env, const struct options *o,
			     const struct version *version)
{
	const struct app_value *own =
		app_value_find(env->counts, env->n_counts, version->bundle.cell);

	if (own)
		return strtoull(own->value, NULL, 10);
	if (version->policy.singleton || version->lacks_singleton || version->policy.scaling)
		return UNSET;
	if (o->instances != UNSET)
		return o->instances;
	return env->instances ? env->instances : UNSET;
}

static const struct deploy_application *application_make(struct packing *packing,
							 const struct source *source,
							 struct deploy_application release)
{
	struct command *command = packing->command;
	struct deploy_application *application = command_alloc(command, sizeof *application);
	const struct app_env *env = packing->env;
	const size_t n = source->n_settings + env->n_variables;
	const char **settings = command_alloc(command, n * sizeof *settings);

	for (size_t i = 0; i < source->n_settings; i++)
		settings[i] = command_text(command, "%s=%s", source->settings[i].name,
					   source->settings[i].value);
	for (size_t i = 0; i < env->n_variables; i++)
		settings[source->n_settings + i] =
			command_text(command, APP_VARIABLE_PREFIX "%s=%s",
				     env->variables[i].name, env->variables[i].value);
	strings_sort(settings, n);
	*application = release;
	application->n_settings = n;
	application->settings = settings;
	return application;
}

static int steps_make(struct packing *packing, const struct options *o, const struct app *app,
		      struct change *change)
{
	const size_t n = packing->file->n_cells;
	const char *host = packing->env->n_hosts ? packing->env->hosts[0] : "";
	struct deploy_member *members = command_alloc(packing->command, n * sizeof *members);
	const struct deploy_application release = { .name = app->name,
						    .release = app->last_release + 1,
						    .n_members = n,
						    .members = members,
						    .env = packing->env->name,
						    .host = host };
	bool is_taken[APP_CELLS_MAX] = { false };

	for (size_t i = 0; i < n; i++) {
		size_t next = next_choose(packing, is_taken);
		const struct source *source = &packing->sources[next];
		struct step *step = &change->steps[change->n_steps++];
		int err = source_pack(packing, source, &step->version);

		if (err)
			return err;
		is_taken[next] = true;
		step->cell = step->version.bundle.cell;
		step->version.policy.application = application_make(packing, source, release);
		step->o = *o;
		step->o.instances = count_choose(packing->env, o, &step->version);
		if (step->version.policy.singleton && step->o.instances != UNSET &&
		    step->o.instances > 1)
			return command_fail(packing->command, CELL_INVALID_ARGUMENT,
					    "%s: %s is a singleton, so it has one instance",
					    packing->file->path, step->cell);
		members[i] = (struct deploy_member){ .cell = step->cell,
						     .bundle = step->version.bundle.hash };
	}
	return 0;
}

int app_pack(struct command *command, const struct options *o, const struct app_file *file,
	     const struct app_env *env, const struct app *app, struct change *ret_change)
{
	cell_cleanup(packing_deinit) struct packing packing = {
		.command = command,
		.arena = cell_arena(command_call(command)),
		.file = file,
		.env = env,
		.app = app,
		.root = o->acme_root,
	};
	struct change change = change_new(command, app, file->n_cells);
	int err = 0;

	if (!packing.root)
		err = app_file_root(file, env, packing.arena, &packing.root, &command->error);
	for (size_t i = 0; !err && i < file->n_cells; i++)
		err = source_read(&packing, i);
	for (size_t i = 0; !err && i < env->n_settings; i++)
		err = setting_apply(&packing, &env->settings[i]);
	for (size_t i = 0; !err && i < env->n_variables; i++)
		err = variable_check(&packing, &env->variables[i]);
	if (!err)
		err = steps_make(&packing, o, app, &change);
	if (err)
		return err;
	change_add_ends(&change, app);
	change.file = file;
	*ret_change = change;
	return 0;
}
