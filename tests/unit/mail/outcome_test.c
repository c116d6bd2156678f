/* The state of a mail with two recipients, after an attempt. */
#include "mail/outcome.h"

#include "due_suite.h"
#include "test.h"

#include <cell/time.h>
#include <ctype.h>
#include <string.h>

/* DIALOGUE has a bar after each line. */
static enum mail_state state_after(uint32_t attempts, const char *dialogue, bool is_accepted)
{
	struct mail_recipient to[] = { { .state = MAIL_STATE_WAITING },
				       { .state = MAIL_STATE_WAITING } };
	struct mail_summary summary = { .attempts = attempts,
					.n_recipients = 2,
					.recipients = to };
	struct outcome outcome = { .is_accepted = is_accepted };

	for (const char *at = dialogue, *end; (end = strchr(at, '|')); at = end + 1)
		if (isdigit((unsigned char)*at))
			outcome_note_reply(&outcome, at, (size_t)(end - at));
		else
			outcome_note_command(&outcome, at, (size_t)(end - at));
	outcome_apply(&outcome, &summary, to);
	return summary.state;
}

#define BOTH "MAIL |250 |RCPT |250 |RCPT |250 |"

TEST(retries_all_but_a_5xx_about_the_mail)
{
	ck_assert_int_eq(state_after(1, BOTH "354 |250 |", true), MAIL_STATE_SENT);
	ck_assert_int_eq(state_after(1, BOTH "354 |451 |QUIT |221 |", false),
			 MAIL_STATE_WAITING);
	ck_assert_int_eq(state_after(1, BOTH "354 |451 |QUIT |500 |", false),
			 MAIL_STATE_WAITING);
	ck_assert_int_eq(state_after(1, BOTH "354 |554 |QUIT |421 |", false),
			 MAIL_STATE_FAILED);
	ck_assert_int_eq(state_after(1, "MAIL |552 |", false), MAIL_STATE_FAILED);
	ck_assert_int_eq(state_after(1, "AUTH |535 |", false), MAIL_STATE_WAITING);
	ck_assert_int_eq(state_after(1, "EHLO |502 |HELO |250 |" BOTH, false),
			 MAIL_STATE_WAITING);
}

TEST(waits_for_an_account_that_the_server_refuses)
{
	static const char *const dialogues[] = {
		"MAIL |553 |",
		"MAIL |250 |RCPT |554 5.7.1 no relay|RCPT |554 5.7.1 no relay|",
		"MAIL |250 |RCPT |530 |RCPT |530 |",
		"MAIL |250 |RCPT |554 no relay|RCPT |554 no relay|",
		"MAIL |250 |RCPT |553 5.1.8 no sender|RCPT |550-5.1.7|550 5.1.7|",
	};

	for (size_t i = 0; i < sizeof dialogues / sizeof *dialogues; i++) {
		ck_assert_int_eq(state_after(1, dialogues[i], false), MAIL_STATE_WAITING);
		ck_assert_int_eq(state_after(3, dialogues[i], false), MAIL_STATE_STUCK);
		ck_assert_int_eq(state_after(ATTEMPTS_MAX, dialogues[i], false),
				 MAIL_STATE_FAILED);
	}
}

TEST(gives_up_an_address_that_the_server_blames)
{
	ck_assert_int_eq(state_after(1, "MAIL |RCPT |554 5.1.10 no MX|RCPT |250 |", true),
			 MAIL_STATE_REFUSED);
	ck_assert(reply_blames_address("550 5.1.1 no such user"));
	ck_assert(reply_blames_address("552-5.2.2"));
	ck_assert(!reply_blames_address("550 5.1.11"));
	ck_assert(!reply_blames_address("550 no such user"));
	ck_assert(!reply_blames_address("550"));
}

TEST(waits_while_one_recipient_does)
{
	ck_assert_int_eq(state_after(1, "MAIL |RCPT |450 |RCPT |550 |", false),
			 MAIL_STATE_WAITING);
	ck_assert_int_eq(state_after(1, "MAIL |RCPT |550-|550 |RCPT |250 |", true),
			 MAIL_STATE_REFUSED);
}

TEST(is_stuck_first_and_fails_after_three_days)
{
	int64_t sum_us = 0;

	ck_assert_int_eq(state_after(STUCK_ATTEMPTS_ACCOUNT, "", false), MAIL_STATE_STUCK);
	ck_assert_int_eq(state_after(STUCK_ATTEMPTS - 1, "MAIL |451 |", false),
			 MAIL_STATE_WAITING);
	ck_assert_int_eq(state_after(STUCK_ATTEMPTS, "MAIL |451 |", false), MAIL_STATE_STUCK);
	ck_assert_int_eq(state_after(ATTEMPTS_MAX, "", false), MAIL_STATE_FAILED);
	for (uint32_t i = 1; i < ATTEMPTS_MAX; i++)
		sum_us += due_pause_us(&mail_rules, i);
	ck_assert_int_eq(sum_us / CELL_TIME_SECOND / 3600, 72);
}

TEST(its_rules_pass_the_scenes_of_due_work)
{
	due_suite_run(&mail_rules, 1);
}
