#include "proxy.h"

#include "secret.cell.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/setting.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>

#define FILE_MAX_BYTES 16384

/* Messages show the URL, so it may have no password. */
static int url_check(struct setting_reader *reader, char *url)
{
	struct host_rule server;
	const char *port;

	if (len_before(url, "/"))
		url[strlen(url) - 1] = '\0';
	if (!strstr(url, "://") || strchr(url, '*') || host_rule_parse(&server, url))
		return setting_refuse(reader);
	/* libcurl would guess port 1080. */
	port = strrchr(url, ':');
	return strpbrk(port, "/]") ? setting_refuse(reader) : 0;
}

static int direct_check(struct setting_reader *reader, char *word)
{
	struct host_rule rule;

	if (host_rule_parse(&rule, word) || rule.kind == HOST_RULE_ANY)
		return setting_refuse(reader);
	return 0;
}

static const struct setting rows[] = {
	{ "proxy", "url", SETTING_STRING, SETTING_AT(struct proxy, url), .take = url_check,
	  .rule = "http://HOST:PORT or https://HOST:PORT" },
	{ "proxy", "user", SETTING_STRING, SETTING_AT(struct proxy, user) },
	{ "proxy", "password-secret", SETTING_STRING,
	  SETTING_AT(struct proxy, password_secret) },
	{ "proxy", "direct", SETTING_STRING, SETTING_LIST_AT(struct proxy, direct, n_direct),
	  .list = SETTING_COMMAS, .take = direct_check,
	  .rule = "hosts like vault.example.org, *.example.org or 10.0.0.0/8" },
	{ 0 },
};

static int file_read(struct cell_arena *arena, const char *path, struct proxy *proxy,
		     struct cell_error *err)
{
	struct setting_reader reader = { .file = { .path = path, .err = err },
					 .rows = rows,
					 .page = "cell-egress(8)",
					 .target = proxy,
					 .arena = arena };
	char *text;
	size_t len;
	int r = path_read(path, FILE_MAX_BYTES, arena, &text, &len, err);

	if (r < 0)
		return r;
	r = setting_parse(&reader, text, len);
	if (r < 0)
		return r;
	if (!proxy->url && (proxy->user || proxy->n_direct))
		return cell_fail(err, -EINVAL, "%s: add a line `url = http://HOST:PORT`",
				 path);
	if (!proxy->user != !proxy->password_secret)
		return cell_fail(err, -EINVAL, "%s: set both user and password-secret", path);
	return 0;
}

int proxy_read(struct cell_call *call, struct proxy *ret)
{
	const char *path = cell_arena_printf(cell_arena(call), "%s/egress.conf",
					     cell_state_folder() ?: "");
	struct proxy proxy = { 0 };
	struct cell_error why;

	if (!path)
		return no_memory(cell_error_slot(call), "a path");
	if (path_exists(path) && file_read(cell_arena(call), path, &proxy, &why) < 0)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s", why.text);
	*ret = proxy;
	return 0;
}

int proxy_password(struct cell_call *call, const struct proxy *proxy,
		   const char **ret_password)
{
	struct secret_value secret;

	*ret_password = NULL;
	if (!proxy->user)
		return 0;
	if (secret_get(call, &(struct secret_name){ proxy->password_secret }, &secret) < 0) {
		const struct cell_error why = *cell_error(call);

		return cell_refuse(call, CELL_FAILED_PRECONDITION, "the proxy's password: %s",
				   why.text);
	}
	*ret_password = cell_arena_strndup(cell_arena(call), (const char *)secret.value,
					   secret.n_value);
	return *ret_password ? 0 : no_memory(cell_error_slot(call), "a password");
}
