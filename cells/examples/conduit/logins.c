#include "logins.h"

#include "caller.h"
#include "conduit.h"
#include "tables.h"

#include <cell/issue.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOGIN_LIFE_S (24 * 60 * 60)
#define SUBJECT_SIZE 48

/* A row of the query below. */
struct login_row {
	int64_t began;
};

[[db::query("SELECT began FROM login WHERE person = $1")]]
static int query_logins(struct cell_call *call, int64_t person_id, size_t *ret_n,
			struct login_row **ret_rows);

/* A subject names the person by id, since the name can change. */
static void subject_write(char subject[SUBJECT_SIZE], int64_t person_id, int64_t began)
{
	snprintf(subject, SUBJECT_SIZE, "%" PRId64 ".%" PRId64, person_id, began);
}

/* When the caller's login began. It is 0 for a token of the tutorial, which has only the id. */
static int64_t caller_began(struct cell_call *call)
{
	const char *subject = cell_issue_subject(call, "conduit");

	if (!subject || !strchr(subject, '.'))
		return 0;
	return strtoll(strchr(subject, '.') + 1, NULL, 10);
}

static int64_t seconds_left(int64_t began)
{
	return LOGIN_LIFE_S - (cell_time_now() - began) / 1000000;
}

static int token_make(struct cell_call *call, int64_t person_id, int64_t began,
		      const char **ret_token)
{
	int64_t life_s = seconds_left(began);
	char subject[SUBJECT_SIZE];

	if (life_s <= 0)
		return cell_refuse_field(call, CELL_UNAUTHENTICATED, "token", "is invalid");
	subject_write(subject, person_id, began);
	return cell_issue_token(call, subject, NULL, life_s, ret_token);
}

static int logins_drop_expired(struct cell_call *call, int64_t person_id)
{
	struct login_row *rows;
	size_t n_rows;
	int err;

	err = query_logins(call, person_id, &n_rows, &rows);
	if (err)
		return err;
	for (size_t i = 0; i < n_rows; i++) {
		if (seconds_left(rows[i].began) > 0)
			continue;
		err = login_delete(call, person_id, rows[i].began);
		if (err && err != CELL_NOT_FOUND)
			return err;
	}
	return 0;
}

int logins_add(struct cell_call *call, int64_t person_id, const char **ret_token)
{
	struct login login = { .person = person_id, .began = cell_time_now() };
	int err;

	err = logins_drop_expired(call, person_id);
	if (err)
		return err;
	err = login_put(call, &login);
	if (err)
		return err;
	return token_make(call, person_id, login.began, ret_token);
}

int logins_continue(struct cell_call *call, const char **ret_token)
{
	if (caller_began(call) == 0)
		return logins_add(call, caller_id(call), ret_token);
	return token_make(call, caller_id(call), caller_began(call), ret_token);
}

int logins_end_others(struct cell_call *call)
{
	int64_t person_id = caller_id(call);
	char subject[SUBJECT_SIZE];
	struct login_row *rows;
	size_t n_rows;
	int err;

	/* The tokens of the tutorial end, too. */
	snprintf(subject, sizeof subject, "%" PRId64, person_id);
	err = cell_issue_revoke(call, subject);
	if (err)
		return err;

	err = query_logins(call, person_id, &n_rows, &rows);
	if (err)
		return err;
	for (size_t i = 0; i < n_rows; i++) {
		if (rows[i].began == caller_began(call))
			continue;
		subject_write(subject, person_id, rows[i].began);
		err = cell_issue_revoke(call, subject);
		if (err)
			return err;
	}
	return 0;
}
