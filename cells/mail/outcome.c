#include "outcome.h"

#include <ctype.h>
#include <string.h>
#include <sys/param.h>

#define WORD_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

const struct due_rules mail_rules = {
	.lease_us = 30 * CELL_TIME_SECOND,
	.first_pause_us = CELL_TIME_SECOND,
	.max_pause_us = 600 * CELL_TIME_SECOND,
	.max_attempts = ATTEMPTS_MAX,
};

static void text_keep(struct reply *reply, const char *line, size_t len)
{
	size_t n = 0;

	for (; n < len && n + 1 < sizeof reply->text && line[n] != '\r' && line[n] != '\n';
	     n++)
		reply->text[n] = isprint((unsigned char)line[n]) ? line[n] : '?';
	reply->text[n] = '\0';
}

void outcome_note_command(struct outcome *outcome, const char *line, size_t len)
{
	if (len < 5)
		return;
	if (memcmp(line, "MAIL ", 5) == 0) {
		outcome->has_session = true;
		/* A server may have refused EHLO, and taken HELO. */
		outcome->failure = (struct reply){ 0 };
	}
	if (memcmp(line, "QUIT", 4) == 0)
		outcome->has_quit = true;
	if (memcmp(line, "RCPT ", 5) == 0) {
		outcome->has_sender = true;
		outcome->awaits_recipient = outcome->n_recipients < MAIL_RECIPIENTS_MAX;
	}
}

void outcome_note_reply(struct outcome *outcome, const char *line, size_t len)
{
	struct reply *reply = &outcome->failure;
	unsigned code = 0;

	if (len < 4 || outcome->has_quit)
		return;
	for (size_t i = 0; i < 3; i++) {
		if (!isdigit((unsigned char)line[i]))
			return;
		code = code * 10 + (unsigned)(line[i] - '0');
	}
	if (outcome->awaits_recipient) {
		reply = &outcome->recipients[outcome->n_recipients];
		if (line[3] != '-') { /* its last line */
			outcome->awaits_recipient = false;
			outcome->n_recipients++;
		}
	} else if (code < 400) {
		return;
	}
	if (!reply->code)
		text_keep(reply, line, len);
	reply->code = code;
}

void outcome_note_failure(struct outcome *outcome, const char *reason)
{
	if (!outcome->failure.code)
		text_keep(&outcome->failure, reason, strlen(reason));
}

/* Whether the LEN bytes at WORD are a word of the local part of ADDRESS. */
static bool is_word_of(const char *address, const char *word, size_t len)
{
	while (*address && *address != '@') {
		const size_t own = strspn(address, WORD_BYTES);

		if (own == len && strncasecmp(address, word, len) == 0)
			return true;
		address += own ?: 1;
	}
	return false;
}

void reply_hide_address(struct reply *reply, const char *address)
{
	const char *domain = strrchr(address, '@');
	char *text = reply->text;

	if (!reply->code)
		return;
	/* The code and the status decide what becomes of the mail. */
	text += MIN(strlen(text), 4);
	if (isdigit((unsigned char)text[0]) && text[1] == '.')
		text += strspn(text, "0123456789.");
	for (char *at = text; domain && domain[1] && (at = strcasestr(at, domain + 1));)
		memset(at++, '*', strlen(domain + 1));
	while (*text) {
		const size_t len = strspn(text, WORD_BYTES);

		if (len && is_word_of(address, text, len))
			memset(text, '*', len);
		text += len ?: 1;
	}
}

/* Whether the reply TEXT has this enhanced status of RFC 3463. "5.7" also matches "5.7.1". */
static bool has_status(const char *text, const char *status)
{
	const size_t len = strlen(status);

	return strlen(text) > 4 && strncmp(text + 4, status, len) == 0 &&
	       !isdigit((unsigned char)text[4 + len]);
}

bool reply_blames_address(const char *text)
{
	static const char *const statuses[] = { "5.1.1", "5.1.2",  "5.1.3", "5.1.4",
						"5.1.6", "5.1.10", "5.2" };

	for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++)
		if (has_status(text, statuses[i]))
			return true;
	return false;
}

/*
 * 530 asks for a login. 554 and the status 5.7 are those of a policy, as against
 * relays. 5.1.7 and 5.1.8 are about the sender.
 */
static bool refuses_account(const struct reply *reply)
{
	if (reply->code < 500 || reply_blames_address(reply->text))
		return false;
	return reply->code == 530 || reply->code == 554 || has_status(reply->text, "5.7") ||
	       has_status(reply->text, "5.1.7") || has_status(reply->text, "5.1.8");
}

/* Of the replies to the command MAIL, only 552 is about the mail: it is too large. */
static bool refuses_content(const struct outcome *outcome)
{
	if (outcome->has_sender)
		return outcome->failure.code >= 500;
	return outcome->has_session && outcome->failure.code == 552;
}

static bool has_account_failed(const struct outcome *outcome)
{
	if (!outcome->has_sender)
		return !outcome->has_session || outcome->failure.code >= 500;
	for (size_t i = 0; i < outcome->n_recipients; i++)
		if (!refuses_account(&outcome->recipients[i]))
			return false;
	return outcome->n_recipients > 0;
}

/* An error of the account says nothing about the mail, so that waits for the owner's mend. */
static void recipient_settle(const struct outcome *outcome, const struct reply *own,
			     uint32_t attempts, struct mail_recipient *recipient)
{
	bool is_refused;

	if (own->code && own->code / 100 != 2) {
		recipient->reply = own->text;
		is_refused = own->code >= 500 && !refuses_account(own);
		if (due_gives_up(&mail_rules, attempts, is_refused))
			recipient->state =
				is_refused ? MAIL_STATE_REFUSED : MAIL_STATE_FAILED;
	} else if (outcome->is_accepted) {
		recipient->reply = "";
		recipient->state = MAIL_STATE_SENT;
	} else {
		recipient->reply = outcome->failure.text;
		if (due_gives_up(&mail_rules, attempts, refuses_content(outcome)))
			recipient->state = MAIL_STATE_FAILED;
	}
}

/* The recipient whose state is the mail's. */
static const struct mail_recipient *recipient_deciding(const struct mail_summary *summary)
{
	static const enum mail_state order[] = { MAIL_STATE_WAITING, MAIL_STATE_FAILED,
						 MAIL_STATE_REFUSED };

	for (size_t i = 0; i < sizeof order / sizeof *order; i++)
		for (size_t k = 0; k < summary->n_recipients; k++)
			if (summary->recipients[k].state == order[i])
				return &summary->recipients[k];
	return summary->recipients;
}

void outcome_apply(const struct outcome *outcome, struct mail_summary *summary,
		   struct mail_recipient *recipients)
{
	const uint32_t stuck_at =
		has_account_failed(outcome) ? STUCK_ATTEMPTS_ACCOUNT : STUCK_ATTEMPTS;
	const struct reply *own = outcome->recipients;
	const struct mail_recipient *deciding;

	for (size_t i = 0; i < summary->n_recipients; i++)
		if (recipients[i].state == MAIL_STATE_WAITING)
			recipient_settle(outcome, own++, summary->attempts, &recipients[i]);
	deciding = recipient_deciding(summary);
	summary->state = deciding->state;
	summary->error = deciding->reply;
	if (summary->state == MAIL_STATE_WAITING && summary->attempts >= stuck_at)
		summary->state = MAIL_STATE_STUCK;
}
