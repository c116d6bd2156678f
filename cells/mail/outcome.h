/* The replies of an SMTP server in one attempt, and the mail's state after them. Pure. */
#pragma once

#include "client/check.h"

#include <cell/internal/due.h>

/* The pauses add up to three days. */
#define ATTEMPTS_MAX 442
/* A mail is stuck after a quarter of an hour, or after 3 s if the account does not work. */
#define STUCK_ATTEMPTS         11
#define STUCK_ATTEMPTS_ACCOUNT 3

extern const struct due_rules mail_rules;

struct reply {
	unsigned code;  /* 0: none has come */
	char text[160]; /* its first line, as printable ASCII */
};

/* Zeroed at first. */
struct outcome {
	bool is_accepted; /* for those recipients that the server has not refused */
	bool has_session; /* TLS and the login have worked */
	bool has_sender;  /* the server has accepted the command MAIL */
	bool awaits_recipient;
	bool has_quit;        /* later replies are not about the mail */
	struct reply failure; /* of all but the commands RCPT */
	struct reply recipients[MAIL_RECIPIENTS_MAX]; /* those that wait, in their order */
	size_t n_recipients;
};

/* Note a line of LEN bytes that we have sent, or that the server has. */
void outcome_note_command(struct outcome *outcome, const char *line, size_t len);
void outcome_note_reply(struct outcome *outcome, const char *line, size_t len);
/* The attempt has failed for this REASON, unless the server has given one. */
void outcome_note_failure(struct outcome *outcome, const char *reason);

/* Whether the reply TEXT says by its enhanced status that the recipient is at fault. */
bool reply_blames_address(const char *text);

static inline bool state_is_queued(enum mail_state state)
{
	return state == MAIL_STATE_WAITING || state == MAIL_STATE_STUCK;
}

static inline bool state_has_content(enum mail_state state)
{
	return state != MAIL_STATE_SENT && state != MAIL_STATE_FORGOTTEN;
}

/* Change SUMMARY, and the RECIPIENTS that it points to. Their texts then point into OUTCOME.
 */
void outcome_apply(const struct outcome *outcome, struct mail_summary *summary,
		   struct mail_recipient *recipients);

/* Put stars over the domain of ADDRESS in a server's REPLY, and over each word before it. */
void reply_hide_address(struct reply *reply, const char *address);
