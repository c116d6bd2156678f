/*
 * The state of the manifest parser. manifest.c reads lines, and manifest_keys.c sets each
 * key.
 */
#pragma once

#include "../libcell/base/manifest_value.h"

#include <cell/internal/setting.h>

/* Where a key is given. */
struct origin {
	const char *path; /* NULL = not given */
	unsigned line;
	const char *value; /* as written; only in [deploy] */
};

struct parser {
	struct cell_manifest *manifest;
	struct setting_reader
		reader; /* its target is the manifest, its userdata the parser */

	bool is_override;  /* the file is not the manifest itself */
	bool is_attribute; /* it is no file, but an attribute of the program */
	struct origin origins[SETTING_ROWS_MAX]; /* by row, over all files */
	const char **label_places;               /* where each label of [deploy] is given */
	size_t n_label_places;
	bool needs_length; /* if that key is given */
};

/* ---- manifest_deploy.c ---- */

/* As setting_store(), for a line of [deploy]. BEFORE is where the key was given first. */
int manifest_deploy_line(struct parser *parser, struct origin *before, char *value);

/* One word of `requires`. */
int manifest_deploy_require(struct setting_reader *reader, char *word);

/* One word of `host`, the value of `acme`, and one line of `acme-root`. */
int manifest_deploy_host(struct setting_reader *reader, char *word);
int manifest_deploy_acme(struct setting_reader *reader, char *value);
int manifest_deploy_root(struct setting_reader *reader, char *line);

/* Fill in the defaults, and check the keys against each other. */
int manifest_deploy_finish(struct parser *parser);

/* ---- manifest_port.c ---- */

/* The value of `health`, one word of `prefix`, and one line of `guard`. */
int manifest_check_health(struct setting_reader *reader, char *value);
int manifest_check_prefix(struct setting_reader *reader, char *word);
int manifest_check_duplex(struct setting_reader *reader, char *word);
int manifest_check_guard(struct setting_reader *reader, char *line);

/* The value of `needs-length`. */
int manifest_take_needs_length(struct setting_reader *reader, char *value);

/* The WORD "tcp:PORT" in the line USE. */
int manifest_use_tcp(struct setting_reader *reader, struct cell_manifest_use *use,
		     const char *word);

/* Fill in the defaults, and check the keys against each other. */
int manifest_port_finish(struct parser *parser);

/* ---- manifest_sandbox.c ---- */

/* One word of `env`, and one of `secret-env`. */
int manifest_check_env(struct setting_reader *reader, char *word);
int manifest_check_secret_env(struct setting_reader *reader, char *word);

/* The bytes of the item in single quotes with which TEXT begins; 0 if it is never closed. */
size_t manifest_quoted_len(const char *text);

/* As setting_store(), for a line of `env`. Its items may also have single quotes. */
int manifest_env_line(struct setting_reader *reader, char *value);

/* Add the rights that `secret-env` and the proxy need, and check those keys. */
int manifest_sandbox_finish(struct parser *parser);

/* ---- manifest_overrides.c ---- */

/* Call APPLY with each override of the cell NAME in the folder OVERRIDES, until one fails. */
int manifest_overrides_each(const char *overrides, const char *name,
			    int (*apply)(void *userdata, const char *path), void *userdata,
			    struct cell_error *err);

/* ---- manifest_keys.c ---- */

extern const struct setting manifest_rows[];

/* For struct inifile. It adds the rules of overrides and attributes to the table. */
int manifest_on_value(void *userdata, const char *key, size_t column, char *value);

/* As the line `CELL = app` under [uses]. */
int manifest_use_add(struct setting_reader *reader, const char *cell);

struct origin manifest_origin(const struct parser *parser, const char *section,
			      const char *name);
