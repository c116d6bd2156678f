#include "conf.h"

#include <cell/internal/text.h>

/* Messages show the URL, so it may have no password. */
static int url_take(struct setting_reader *reader, char *value)
{
	const char *host = text_after(value, "http://") ?: text_after(value, "https://");

	if (!host || !*host || strpbrk(host, "@?# "))
		return setting_refuse(reader);
	if (len_before(value, "/"))
		value[strlen(value) - 1] = '\0';
	return 0;
}

static int server_refuse(struct setting_reader *reader, char *)
{
	return setting_fail(reader, "a project cannot choose a server; only your own "
				    "~/.config/cell/" CONF_NAME " can");
}

int server_conf_parse(struct server_conf *conf, struct setting_reader *reader,
		      const char *text)
{
	static const struct setting rows[] = {
		{ "server", "url", SETTING_STRING, SETTING_AT(struct server_conf, url),
		  .take = url_take,
		  .rule = "like http://127.0.0.1:8080/v1, without a password or a query" },
		{ "server", "model", SETTING_STRING, SETTING_AT(struct server_conf, model) },
		{ "server", "key", SETTING_STRING, SETTING_AT(struct server_conf, key) },
		{ "server", "timeout", SETTING_TIME,
		  SETTING_AT(struct server_conf, timeout_ms), .unit_ns = SETTING_MS, .min = 1,
		  .max = 3600000 },
		{ "server", "max-tokens", SETTING_NUMBER,
		  SETTING_AT(struct server_conf, max_tokens), .min = 1, .max = 100000 },
		{ "server", "parallel", SETTING_NUMBER,
		  SETTING_AT(struct server_conf, parallel), .min = 1, .max = PARALLEL_MAX },
		{ 0 },
	};
	int r;

	*conf = (struct server_conf){ .timeout_ms = 120000,
				      .max_tokens = 2000,
				      .parallel = 1 };
	reader->rows = rows;
	reader->target = conf;
	r = setting_parse(reader, text, strlen(text));
	if (r == 0 && !conf->url != !conf->model)
		return cell_fail(reader->file.err, CELL_INVALID_ARGUMENT,
				 "%s: [server] needs both url and model", reader->file.path);
	return r;
}

int project_conf_parse(struct project_conf *conf, struct setting_reader *reader,
		       const char *text)
{
	static const char *const levels[] = { "none", "inputs", "all", NULL };
	static const struct setting rows[] = {
		{ "tests", "errors", SETTING_CHOICE, SETTING_AT(struct project_conf, errors),
		  .choices = levels },
		{ "server", "*", SETTING_CUSTOM, .take = server_refuse },
		{ 0 },
	};

	*conf = (struct project_conf){ .errors = ERRORS_NONE };
	reader->rows = rows;
	reader->target = conf;
	return setting_parse(reader, text, strlen(text));
}
