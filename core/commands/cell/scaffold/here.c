#include "here.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <glob.h>
#include <jansson.h>
#include <regex.h>

#define SOURCE_MAX_BYTES (1 << 20)
#define VENV             ".venv"
/* Each pattern has one group. Its words are safe in a manifest. */
#define PYTHON_NAME "([A-Za-z_][A-Za-z0-9_]*)"
#define PLAIN_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./=:@ "

struct project {
	struct cell_arena *arena;
	const char *name;
	const char *kind, *language;
	struct strbuf exec, before, advice;
};

/* The group of PATTERN in the file PATH, or NULL. */
static const char *file_match(struct project *project, const char *path, const char *pattern)
{
	const char *found = NULL;
	regmatch_t parts[2];
	regex_t regex;
	char *text;
	size_t len;

	if (path_read(path, SOURCE_MAX_BYTES, project->arena, &text, &len, NULL) < 0 ||
	    regcomp(&regex, pattern, REG_EXTENDED | REG_NEWLINE) != 0)
		return NULL;
	if (regexec(&regex, text, 2, parts, 0) == 0)
		found = cell_arena_strndup(project->arena, text + parts[1].rm_so,
					   (size_t)(parts[1].rm_eo - parts[1].rm_so));
	regfree(&regex);
	return found;
}

/* The same in the first of FILES that has it; *RET_PATH is that file. */
static const char *files_match(struct project *project, const char *files,
			       const char *pattern, char **ret_path)
{
	const char *found = NULL;
	glob_t paths = { 0 };

	(void)glob(files, GLOB_BRACE, NULL, &paths);
	for (size_t i = 0; !found && i < paths.gl_pathc; i++) {
		const char *path = paths.gl_pathv[i];

		if (path[strspn(path, PLAIN_BYTES)] || strchr(path, ' ') ||
		    starts_with(base_name(path), "test") || starts_with(path, "test"))
			continue;
		*ret_path = cell_arena_strdup(project->arena, path);
		found = *ret_path ? file_match(project, path, pattern) : NULL;
	}
	globfree(&paths);
	return found;
}

/* ---- Python ---- */

/* "shop.wsgi" for shop/wsgi.py, and "shop" for shop/__init__.py. It changes PATH. */
static const char *module_of(char *path)
{
	path[len_before(path, "/__init__.py") ?: len_before(path, ".py")] = '\0';
	for (char *slash; (slash = strchr(path, '/'));)
		*slash = '.';
	return path;
}

/* Begin `exec` with SERVER of the virtual environment. Returns that environment's folder. */
static const char *python_begin(struct project *project, const char *kind, const char *server)
{
	const char *venv = !path_exists(VENV "/pyvenv.cfg") && path_exists("venv/pyvenv.cfg")
				   ? "venv"
				   : VENV;
	const char *program = cell_arena_printf(project->arena, "%s/bin/%s", venv, server);

	project->kind = kind;
	project->language = "python";
	/* A node of an earlier release cannot run the environment's scripts. */
	strbuf_put(&project->exec, "%s/bin/python -m %s", venv, server);
	if (program && path_exists(program))
		return venv;
	if (!path_exists(venv)) {
		strbuf_put(&project->advice, "    /usr/bin/python3 -m venv " VENV "\n");
		if (path_exists("requirements.txt"))
			strbuf_put(&project->advice,
				   "    " VENV "/bin/pip install -r requirements.txt\n");
		else if (path_exists("pyproject.toml"))
			strbuf_put(&project->advice, "    " VENV "/bin/pip install .\n");
	}
	strbuf_put(&project->advice, "    %s/bin/pip install %s\n", venv, server);
	return venv;
}

static bool django_find(struct project *project)
{
	const char *venv;
	char *path;

	if (!path_exists("manage.py") ||
	    !files_match(project, "*/wsgi.py", "(get_wsgi_application)", &path))
		return false;
	venv = python_begin(project, "Django", "gunicorn");
	strbuf_put(&project->exec, " %s", module_of(path));
	strbuf_put(&project->before, "%s/bin/python manage.py migrate --noinput", venv);
	if (path_exists("db.sqlite3"))
		strbuf_put(&project->advice,
			   "    # db.sqlite3 is read-only in the sandbox: use PostgreSQL, or "
			   "move it to /state\n");
	return true;
}

#define PYTHON_FILES "{main.py,app.py,wsgi.py,*.py,*/main.py,*/app.py,*/__init__.py}"

static bool fastapi_find(struct project *project)
{
	char *path;
	const char *app = files_match(project, PYTHON_FILES,
				      "^" PYTHON_NAME "[^=(]*= *[a-z.]*FastAPI\\(", &path);

	if (!app)
		return false;
	(void)python_begin(project, "FastAPI", "uvicorn");
	strbuf_put(&project->exec, " %s:%s --port $PORT", module_of(path), app);
	return true;
}

static bool flask_find(struct project *project)
{
	char *path;
	const char *call = "",
		   *app = files_match(project, PYTHON_FILES,
				      "^" PYTHON_NAME "[^=(]*= *[a-z.]*Flask\\(", &path);

	if (!app && files_match(project, PYTHON_FILES, "(Flask)\\(", &path)) {
		app = file_match(project, path, "^def (create_app|make_app)\\(");
		call = "()";
	}
	if (!app)
		return false;
	(void)python_begin(project, "Flask", "gunicorn");
	strbuf_put(&project->exec, " %s:%s%s", module_of(path), app, call);
	return true;
}

/* ---- Node and Go ---- */

static bool node_exec_find(struct project *project, const json_t *package)
{
	static const char *const usual[] = { "server.js", "index.js", "app.js" };
	const char *start = json_string_value(
		json_object_get(json_object_get(package, "scripts"), "start"));
	const char *main = json_string_value(json_object_get(package, "main"));

	if (start && starts_with(start, "node ") && !start[strspn(start, PLAIN_BYTES)])
		strbuf_put(&project->exec, "%s", start);
	else if (start)
		strbuf_put(&project->exec, "npm start");
	else if (main && !main[strspn(main, PLAIN_BYTES)] && path_exists(main))
		strbuf_put(&project->exec, "node \"%s\"", main);
	for (size_t i = 0; !project->exec.len && i < sizeof usual / sizeof *usual; i++)
		if (path_exists(usual[i]))
			strbuf_put(&project->exec, "node %s", usual[i]);
	return project->exec.len > 0;
}

static bool node_find(struct project *project)
{
	json_auto_t *package = json_load_file("package.json", 0, NULL);

	if (!package || !node_exec_find(project, package))
		return false;
	project->kind = "Node";
	project->language = "typescript";
	if (json_object_size(json_object_get(package, "dependencies")) &&
	    !path_exists("node_modules"))
		strbuf_put(&project->advice, "    npm install\n");
	if (json_object_get(json_object_get(package, "scripts"), "build"))
		strbuf_put(&project->advice, "    npm run build\n");
	return true;
}

static bool go_find(struct project *project)
{
	char *path;

	if (!path_exists("go.mod") ||
	    !files_match(project, "{*.go,cmd/*/*.go}", "^func (main)\\(\\)", &path))
		return false;
	project->kind = "Go";
	project->language = "go";
	strbuf_put(&project->exec, "bin/%s", project->name);
	strbuf_put(&project->advice, "    CGO_ENABLED=0 go build -o bin/%s ./%.*s\n",
		   project->name, (int)(base_name(path) - path), path);
	return true;
}

/* ---- the manifest ---- */

int here_find(struct here *ret, const char *name, struct cell_arena *arena,
	      struct cell_error *err)
{
	/* A project in Python or Go often has a package.json too, for its pages. */
	static bool (*const finders[])(struct project *) = { django_find, fastapi_find,
							     flask_find, go_find, node_find };
	struct project project = { .arena = arena,
				   .name = name,
				   .exec = strbuf_new(arena),
				   .before = strbuf_new(arena),
				   .advice = strbuf_new(arena) };
	struct strbuf text = strbuf_new(arena);

	for (size_t i = 0; !project.kind && i < sizeof finders / sizeof *finders; i++)
		(void)finders[i](&project);
	if (!project.kind)
		return cell_fail(err, CELL_NOT_FOUND,
				 "this folder has no server in Django, FastAPI, Flask, Go or "
				 "Node; cell-services(7) tells how to write its manifest");
	strbuf_put(&text,
		   "; The program must listen on $PORT. See cell-services(7).\n"
		   "; Its files are read-only, in /app. It may keep data in /state.\n"
		   "[cell]\nlanguage = %s\nexec = %s\nport = http\n\n"
		   "[serves]\nremote = */*\n\n[sandbox]\nfiles = .\n"
		   "; hosts = api.example.org tcp://db.internal:5432\n"
		   "; secret-env = DATABASE_URL=database-url\n",
		   project.language, project.exec.text);
	if (project.before.len)
		strbuf_put(&text, "\n[deploy]\nbefore = %s\n", project.before.text);
	if (path_exists(".env"))
		strbuf_put(
			&project.advice,
			"    echo .env >>.cellignore    # else its passwords go to all nodes\n");
	if (text.failed || project.exec.failed || project.before.failed ||
	    project.advice.failed)
		return no_memory(err, "a manifest");
	*ret = (struct here){ .kind = project.kind,
			      .manifest = text.text,
			      .advice = project.advice.len ? project.advice.text : "" };
	return 0;
}
