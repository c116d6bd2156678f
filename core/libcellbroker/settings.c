/*
 * The file NAME.conf. Each connection reads it, and the password, so a change needs no
 * restart.
 */
#include "inside.h"

#include "secret.cell.h"

#include <cell/internal/guess.h>
#include <cell/internal/inifile.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define TEXT_MAX 16384

enum key { SERVERS, TLS, CA_FILE, USER, PASSWORD_SECRET, MECHANISM, REPLICAS, N_KEYS };

static const char *const keys[N_KEYS] = { "servers",         "tls",       "ca-file", "user",
					  "password-secret", "mechanism", "replicas" };

struct parser {
	struct inifile file;
	struct cell_arena *arena;
	const char *values[N_KEYS];
};

static int value_keep(struct parser *parser, enum key key, size_t column, const char *value)
{
	struct inifile *file = &parser->file;

	if (parser->values[key])
		return inifile_fail(file, column, "%s is set twice", keys[key]);
	if (key == TLS && strcmp(value, "yes") != 0 && strcmp(value, "no") != 0)
		return inifile_fail(file, file->value_column, "tls is yes or no");
	if (key == REPLICAS && (*value < '1' || *value > '9' || value[1]))
		return inifile_fail(file, file->value_column,
				    "replicas is a number from 1 to 9");
	/* An address may be shown, so it must not carry a password. */
	if (key == SERVERS && strpbrk(value, "@/"))
		return inifile_fail(file, file->value_column,
				    "servers is HOST:PORT, or several with commas");
	parser->values[key] = cell_arena_strdup(parser->arena, value);
	return parser->values[key] ? 0 : inifile_fail(file, column, "no memory");
}

static int on_value(void *userdata, const char *key, size_t column, char *value)
{
	struct parser *parser = userdata;
	struct guess guess = { .word = key };

	for (enum key i = 0; i < N_KEYS; i++) {
		if (strcmp(key, keys[i]) == 0)
			return value_keep(parser, i, column, value);
		guess_try(&guess, keys[i]);
	}
	return inifile_fail_key(&parser->file, column, key,
				strcmp(key, "password") == 0 ? keys[PASSWORD_SECRET]
							     : guess.best,
				"cell-broker(7)");
}

static const char *fault_of(const char *const *values, bool has_tls)
{
	if (!values[SERVERS])
		return "add a line `servers = HOST:PORT`";
	if (values[CA_FILE] && !has_tls)
		return "ca-file needs `tls = yes`";
	if (!values[USER] != !values[PASSWORD_SECRET])
		return "set both user and password-secret";
	return values[MECHANISM] && !values[USER] ? "mechanism needs a user" : NULL;
}

int settings_read(struct cell_call *call, const struct broker *broker,
		  struct broker_settings *ret_settings)
{
	struct cell_error *err = cell_error_slot(call);
	struct cell_arena *arena = cell_arena(call);
	const char *path =
		cell_arena_printf(arena, "%s/%s.conf", broker->folder, broker->driver->cell);
	struct parser parser = {
		{ .path = path, .err = err, .userdata = &parser, .on_value = on_value },
		arena,
		{ 0 }
	};
	const char **values = parser.values, *password = NULL, *ca_file;
	char *text = (char[]){ "" };
	size_t len = 0;
	bool has_tls;
	int r = path ? path_read(path, TEXT_MAX, arena, &text, &len, err) : -ENOMEM;

	r = r && r != -ENOENT ? r : inifile_parse(&parser.file, text, len);
	if (r)
		return r;
	inifile_log(&parser.file.warning);
	has_tls = values[TLS] && *values[TLS] == 'y';
	if (fault_of(values, has_tls))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: %s", path,
				 fault_of(values, has_tls));
	if (values[PASSWORD_SECRET]) {
		struct secret_value secret;

		r = secret_get(call, &(struct secret_name){ values[PASSWORD_SECRET] },
			       &secret);
		if (r)
			return cell_wrap(err, r, "no password");
		password =
			cell_arena_strndup(arena, (const char *)secret.value, secret.n_value);
	}
	ca_file = values[CA_FILE];
	if (ca_file && *ca_file != '/')
		ca_file = cell_arena_printf(arena, "%s/%s", broker->folder, ca_file);
	if (!password != !values[USER] || !ca_file != !values[CA_FILE])
		return no_memory(err, "the settings");
	*ret_settings = (struct broker_settings){
		.servers = values[SERVERS],
		.user = values[USER],
		.password = password,
		.mechanism = values[MECHANISM],
		.ca_file = ca_file,
		.replicas = values[REPLICAS] ? (unsigned)(*values[REPLICAS] - '0') : 0,
		.has_tls = has_tls,
	};
	return 0;
}
