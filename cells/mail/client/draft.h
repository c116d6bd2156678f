/*
 * The functions that the code of mail::template calls. ../macros.c repeats the prototypes, so
 * that a program needs no header. A failure sticks, and cell_mail_end() returns it.
 */
#pragma once

#include "mail.h"

/* Locks keep these numbers. */
enum draft_part { DRAFT_SUBJECT, DRAFT_TEXT, DRAFT_HTML, DRAFT_PARTS };

/* It lives in CALL. The other functions take the NULL that it gives without memory. */
struct cell_mail_draft *cell_mail_begin(struct cell_call *call);

/* Add the template's own TEXT to PART. */
void cell_mail_put(struct cell_mail_draft *draft, int part, const char *text);
/* Add a value of at most MAX bytes, which is escaped in HTML. TEXT may be NULL. */
void cell_mail_put_text(struct cell_mail_draft *draft, int part, const char *text,
			size_t max);
void cell_mail_put_number(struct cell_mail_draft *draft, int part, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void cell_mail_put_time(struct cell_mail_draft *draft, int part, int64_t at);

/* The mail is about the subject of the kind OF, whose id FORMAT prints. */
void cell_mail_about(struct cell_mail_draft *draft, const char *of, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void cell_mail_about_uuid(struct cell_mail_draft *draft, const char *of, const uint8_t *id);

/* Submit it. TO, unless it is NULL, comes before the recipients of MORE, which may be NULL.
 */
int cell_mail_end(struct cell_call *call, struct cell_mail_draft *draft, const char *to,
		  const struct mail_message *more);
