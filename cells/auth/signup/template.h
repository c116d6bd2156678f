/*
 * The pages and mails, as texts with placeholders such as {{email}}. The first line of a page
 * is its title, and that of a mail its subject. The layout goes around each page. Pure.
 */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>

#define TEMPLATE_MAX_BYTES 16384

/* Stored: append only. */
enum template_id {
	TEMPLATE_LAYOUT,
	TEMPLATE_SIGNUP,
	TEMPLATE_LOGIN,
	TEMPLATE_RESET,
	TEMPLATE_LINK,
	TEMPLATE_SENT,
	TEMPLATE_CONFIRM_SIGNUP,
	TEMPLATE_CONFIRM_RESET,
	TEMPLATE_CONFIRM_LOGIN,
	TEMPLATE_ERROR,
	TEMPLATE_SIGNUP_MAIL,
	TEMPLATE_RESET_MAIL,
	TEMPLATE_LINK_MAIL,
	TEMPLATE_LOGIN_CODE,
	TEMPLATE_CONFIRM_RESET_CODE,
	TEMPLATE_CONFIRM_LOGIN_CODE,
	TEMPLATE_EMAIL,
	TEMPLATE_CONFIRM_EMAIL,
	TEMPLATE_FACTOR_ADD,
	TEMPLATE_FACTOR_KEY,
	TEMPLATE_FACTOR_CODES,
	TEMPLATE_FACTOR,
	TEMPLATE_EMAIL_MAIL,
	TEMPLATE_EMAIL_NOTICE,
	TEMPLATE_FACTOR_ADDED_NOTICE,
	TEMPLATE_FACTOR_REMOVED_NOTICE,
	TEMPLATES
};

enum template_value {
	VALUE_HOST,
	VALUE_TITLE,
	VALUE_CONTENT,
	VALUE_ERROR,
	VALUE_EMAIL,
	VALUE_NAME,
	VALUE_QUERY,
	VALUE_TOKEN,
	VALUE_LINK,
	VALUE_MINUTES,
	VALUE_KEY,
	VALUE_CODES,
	VALUE_NEXT,
	VALUES
};

struct template_info {
	const char *name;
	unsigned optional, required; /* a bit for each enum template_value */
	const char *text;            /* the default */
};

/* In defaults.c. */
extern const struct template_info templates[TEMPLATES];

/* TEMPLATES if there is no such NAME. */
enum template_id template_find(const char *name);

/* Whether TEXT can replace the template ID. Returns 0 or CELL_INVALID_ARGUMENT. */
int template_check(enum template_id id, const char *text, struct cell_error *err);

/* PAGE within LAYOUT, with escaped VALUES. A value may be NULL. Returns NULL without memory.
 */
const char *template_fill_page(struct cell_arena *arena, const char *layout, const char *page,
			       const char *const values[VALUES]);

/* The same for a MAIL, which is plain text. False without memory. */
bool template_fill_mail(struct cell_arena *arena, const char *mail,
			const char *const values[VALUES], const char **ret_subject,
			const char **ret_body);
