/*
 * The file NAME.conf. Each connection reads it, and its secrets, so a change needs no
 * restart.
 */
#include "inside.h"

#include "secret.cell.h"

#include <cell/internal/decoder.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/setting.h>
#include <cell/internal/text.h>
#include <sys/mman.h>

#define TEXT_MAX 16384

struct values {
	struct broker_settings settings;
	const char *password_secret, *certificate_secret, *credentials_secret;
};

/* An address may be shown, so it must not carry a password. */
static int servers_check(struct setting_reader *reader, char *value)
{
	return strpbrk(value, "@/") ? setting_refuse(reader) : 0;
}

static int password_refuse(struct setting_reader *reader, char *)
{
	return inifile_fail_key(&reader->file, reader->key_column, reader->file.key,
				"password-secret", reader->page);
}

#define AT(member) SETTING_AT(struct values, settings.member)
static const struct setting rows[] = {
	{ NULL, "servers", SETTING_STRING, AT(servers), .take = servers_check,
	  .rule = "HOST:PORT, or several with commas" },
	{ NULL, "tls", SETTING_BOOL, AT(has_tls) },
	{ NULL, "ca-file", SETTING_STRING, AT(ca_file) },
	{ NULL, "user", SETTING_STRING, AT(user) },
	{ NULL, "password-secret", SETTING_STRING,
	  SETTING_AT(struct values, password_secret) },
	{ NULL, "password*", .take = password_refuse },
	{ NULL, "certificate-secret", SETTING_STRING,
	  SETTING_AT(struct values, certificate_secret) },
	{ NULL, "credentials-secret", SETTING_STRING,
	  SETTING_AT(struct values, credentials_secret) },
	{ NULL, "mechanism", SETTING_STRING, AT(mechanism) },
	{ NULL, "replicas", SETTING_NUMBER, AT(replicas), .min = 1, .max = 9 },
	{ 0 },
};

static const char *fault_of(const struct values *values)
{
	const struct broker_settings *settings = &values->settings;

	if (!settings->servers)
		return "add a line `servers = HOST:PORT`";
	if (settings->ca_file && !settings->has_tls)
		return "ca-file needs `tls = yes`";
	if (values->certificate_secret && !settings->has_tls)
		return "certificate-secret needs `tls = yes`";
	if (values->credentials_secret && settings->user)
		return "set either credentials-secret or user";
	if (!settings->user != !values->password_secret)
		return "set both user and password-secret";
	return settings->mechanism && !settings->user ? "mechanism needs a user" : NULL;
}

/* A kind of secret that is a file. Its text must have both marks. */
struct file_kind {
	const char *description, *marks[2];
};

static const struct file_kind certificate = {
	.description = "a certificate and its key as PEM, without a passphrase",
	.marks = { "BEGIN CERTIFICATE-", " PRIVATE KEY-" },
};
static const struct file_kind credentials = {
	.description = "a whole .creds file",
	.marks = { "NATS USER JWT-", "USER NKEY SEED-" },
};

/* NAME may be NULL. */
static int secret_open(struct cell_call *call, const char *name, const struct file_kind *kind,
		       int *ret_fd, const char **ret_path)
{
	struct secret_value secret;
	char *text;
	size_t len;
	int r;

	if (!name)
		return 0;
	r = secret_get(call, &(struct secret_name){ name }, &secret);
	if (r)
		return r;
	text = cell_arena_alloc(cell_arena(call), DECODER_WHOLE_ROOM(secret.n_value));
	if (!text)
		return no_memory(cell_error_slot(call), "a secret");
	len = decoder_whole(secret.value, secret.n_value, text);
	if (!strstr(text, kind->marks[0]) || !strstr(text, kind->marks[1]) ||
	    strstr(text, "ENCRYPTED"))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the secret '%s' must have %s", name, kind->description);
	*ret_fd = memfd_create("secret", MFD_CLOEXEC);
	r = *ret_fd < 0 ? -errno : fd_write_all(*ret_fd, text, len);
	if (r)
		return cell_refuse(call, r, "the secret '%s': %s", name, strerror(-r));
	*ret_path = cell_arena_printf(cell_arena(call), "/proc/self/fd/%d", *ret_fd);
	return *ret_path ? 0 : no_memory(cell_error_slot(call), "a secret");
}

int settings_read(struct cell_call *call, const struct broker *broker,
		  struct secret_files *files, struct broker_settings *ret_settings)
{
	struct cell_error *err = cell_error_slot(call);
	struct cell_arena *arena = cell_arena(call);
	const char *path =
		cell_arena_printf(arena, "%s/%s.conf", broker->folder, broker->driver->cell);
	struct values values = { 0 };
	struct broker_settings *settings = &values.settings;
	struct setting_reader reader = { .file = { .path = path, .err = err },
					 .rows = rows,
					 .page = "cell-broker(7)",
					 .target = &values,
					 .arena = arena };
	char *text = (char[]){ "" };
	size_t len = 0;
	int r = path ? path_read(path, TEXT_MAX, arena, &text, &len, err) : -ENOMEM;

	if (r == 0 || r == -ENOENT)
		r = setting_parse(&reader, text, len);
	if (r)
		return r;
	inifile_log(&reader.file.warning);
	if (fault_of(&values))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: %s", path,
				 fault_of(&values));
	if (values.password_secret) {
		struct secret_value secret;

		r = secret_get(call, &(struct secret_name){ values.password_secret },
			       &secret);
		if (r)
			return cell_wrap(err, r, "no password");
		settings->password =
			cell_arena_strndup(arena, (const char *)secret.value, secret.n_value);
		if (!settings->password)
			return setting_no_memory(&reader);
	}
	r = secret_open(call, values.certificate_secret, &certificate, &files->certificate,
			&settings->certificate_file);
	if (r == 0)
		r = secret_open(call, values.credentials_secret, &credentials,
				&files->credentials, &settings->credentials_file);
	if (r)
		return r;
	if (settings->ca_file && *settings->ca_file != '/') {
		settings->ca_file =
			cell_arena_printf(arena, "%s/%s", broker->folder, settings->ca_file);
		if (!settings->ca_file)
			return setting_no_memory(&reader);
	}
	*ret_settings = *settings;
	return 0;
}
