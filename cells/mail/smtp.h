/* SMTP, by libcurl. */
#pragma once

#include "outcome.h"

struct smtp_request {
	const struct mail_server *server;
	const char *password;
	const char *sender;
	const struct mail_summary *summary; /* its waiting recipients get the mail */
	const char *text;
};

/* Call it before the process has threads. Returns 0, or an error in CALL. */
int smtp_init(struct cell_call *call);

/* 0, or CELL_INVALID_ARGUMENT. The text names the options of `cell mail server`. */
int smtp_server_check(const struct mail_server *server, struct cell_error *err);

/* Make one attempt, and fill OUTCOME. Only CALL waits for it. */
void smtp_send(struct cell_call *call, const struct smtp_request *request,
	       struct outcome *outcome);
