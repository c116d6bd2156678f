/* The two settings files. A project's file cannot name a server. Pure. */
#pragma once

#include <cell/internal/setting.h>

#define CONF_NAME    "ai.conf"
#define PARALLEL_MAX 64

/* Of the user. */
struct server_conf {
	const char *url; /* NULL: there is no server */
	const char *model, *key;
	uint64_t timeout_ms, max_tokens, parallel;
};

/* The failed tests that are errors. Each level includes those before it. */
enum errors { ERRORS_NONE, ERRORS_INPUTS, ERRORS_ALL };

struct project_conf {
	enum errors errors;
};

/* READER has its file and its arena. Both return as setting_parse(). */
int server_conf_parse(struct server_conf *conf, struct setting_reader *reader,
		      const char *text);
int project_conf_parse(struct project_conf *conf, struct setting_reader *reader,
		       const char *text);
