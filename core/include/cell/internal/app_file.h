/*
 * NAME.app: the cells and environments of an application, as cell-app(5) describes them, and
 * what a deploy makes of them. All results live in the caller's arena. Each function that
 * can fail returns 0, or an error whose text is in ERR.
 */
#pragma once

#include <cell/arena.h>
#include <cell/internal/inifile.h>
#include <cell/internal/manifest.h>

#define APP_SUFFIX ".app"
/* Of a key of NAME.app. A release lists its variables among its settings, with this. */
#define APP_VARIABLE_PREFIX "variable."
/* Each revision lists all cells, and a deployment keeps ten revisions. */
#define APP_CELLS_MAX 64

/* Of what [renamed] and [unused] name. A later kind may lie inside an earlier one. */
#define APP_KINDS      "cell", "topic", "group", "table", "bucket", "job", "signal"
#define APP_KINDS_TEXT "cell, table, topic, group, bucket, job or signal"

/*
 * One line PREFIX.NAME = VALUE, of `config`, `variable` or `instances`. A line of [renamed] has the
 * name "topic orders" and the value "topic purchases"; one of [unused] has only such a name.
 */
struct app_value {
	const char *name, *value;
	unsigned line;
};

/* ssh://USER@HOST:PORT. USER and PORT may be NULL. */
struct app_server {
	const char *url, *user, *host, *port;
};

/* A section. What [app] says holds for each environment that does not say otherwise. */
struct app_env {
	const char *name; /* "" for [app] */
	unsigned line;
	struct app_server *servers;
	size_t n_servers;
	const char *app;    /* the application's name, from app_file_env(); or NULL */
	const char *known;  /* the path of APP.ENV.known, from app_file_env(); or NULL */
	const char **hosts; /* in lower case */
	size_t n_hosts;
	const char *acme,
		*acme_root; /* or NULL. The second is a path, from the file's folder */
	uint32_t instances; /* 0: not given */
	struct app_value *counts, *settings, *variables;
	size_t n_counts, n_settings, n_variables;
};

struct app_file {
	const char *path, *folder, *name;
	const char **cells; /* as written: a name, after the folders that lead to it */
	size_t n_cells;
	struct app_env base, *envs;
	size_t n_envs;
	struct app_value *renamed, *unused;
	size_t n_renamed, n_unused;
	bool is_private;
	const char **shares; /* the applications that may use its names */
	size_t n_shares;
	struct inifile_warning warning;
};

/* ---- file.c: pure ---- */

/* Parse the LEN BYTES of the file PATH. An error starts with "path:line:column". */
int app_file_parse(const char *path, const char *bytes, size_t len, struct cell_arena *arena,
		   struct app_file *ret_file, struct cell_error *err);

/* The environment NAME (NULL: none), with what it takes from [app]. CELL_NOT_FOUND. */
int app_file_env(const struct app_file *file, const char *name, struct cell_arena *arena,
		 struct app_env *ret_env, struct cell_error *err);

/* The one called NAME among N VALUES, or NULL. */
const struct app_value *app_value_find(const struct app_value *values, size_t n,
				       const char *name);

/* Whether the LEN bytes at WORD are one of APP_KINDS. */
bool app_kind_is_valid(const char *word, size_t len);

/* ---- find.c ---- */

/* Whether PATH is an application's file, or a folder that has one. */
bool app_path_is_meant(const char *path);

/*
 * Read the file PATH, or the only one in that folder. Without PATH: $CELL_APP_FILE, or the
 * nearest one in the current folder and above it. CELL_NOT_FOUND if there is none.
 */
int app_file_read(const char *path, struct cell_arena *arena, struct app_file *ret_file,
		  struct cell_error *err);

/* The path of the manifest of the I-th cell, from the folder of FILE. */
int app_file_manifest(const struct app_file *file, size_t i, struct cell_arena *arena,
		      const char **ret_path, struct cell_error *err);

/* The text of ENV's `acme-root`; NULL if it has none. */
int app_file_root(const struct app_file *file, const struct app_env *env,
		  struct cell_arena *arena, const char **ret_text, struct cell_error *err);

/* ---- setting.c: pure ---- */

enum app_type { APP_INTEGER, APP_NUMBER, APP_BOOL, APP_TEXT };

/* A setting that a cell declares. */
struct app_setting {
	const char *name; /* "page-size" */
	enum app_type type;
	const char *value;
	bool is_set; /* by the application; else VALUE is the default */
};

/*
 * The settings that a cell declares: in RECORDS, the strings of its program's
 * CELL_CONFIG_SECTION with a NULL behind them, and by variables of its MANIFEST.
 */
int app_settings_read(const char *const *records, const struct cell_manifest *manifest,
		      struct cell_arena *arena, struct app_setting **ret_settings,
		      size_t *ret_n, struct cell_error *err);

/* Give SETTING the VALUE. Returns NULL, or what the value must be: "a whole number". */
const char *app_setting_set(struct app_setting *setting, const char *value);

/* "CELL_CONFIG_PAGE_SIZE" for "page-size". NULL without memory. */
const char *app_setting_variable(const char *name, struct cell_arena *arena);

/* ---- manifest.c: pure ---- */

/* Add LINES to the end of SECTION in *TEXT, a valid manifest as path_read_text() gives it. */
int app_manifest_add(const char **text, const char *section, const char *lines,
		     struct cell_arena *arena, struct cell_error *err);
