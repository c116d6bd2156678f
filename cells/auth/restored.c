#include "restored.h"

#include "retry.h"
#include "review.h"
#include "revoke.h"
#include "store.h"
#include "users/users.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/file.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* No user's name begins with a colon. */
#define KEY_PREFIX   ":key:"
#define LATELY_NAME  ":restored"
#define LATELY_S     600
#define UNKNOWN_TIME 1
#define START_MS     5000
#define RETRY_MIN_MS 100
#define RETRY_MAX_MS 2000

static const char *file_path(char out[static PATH_MAX])
{
	(void)snprintf(out, PATH_MAX, "%s/" RESTORED_TIME_FILE, cell_state_folder() ?: ".");
	return out;
}

static int row_read(struct cell_call *call, const char *key_id, struct revoked_row *ret_row)
{
	struct revoked_row row = { .user = cell_arena_printf(cell_arena(call),
							     KEY_PREFIX "%s", key_id) };
	int err;

	if (!row.user)
		return no_memory(cell_error_slot(call), "a key's name");
	err = cell_table_get(call, &revoked_table, 0, &row, &row);
	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_row = row;
	return 0;
}

int restored_cutoff(struct cell_call *call, const char *key_id, cell_time *ret_at)
{
	struct revoked_row row;
	int err = row_read(call, key_id, &row);

	if (!err)
		*ret_at = row.at;
	return err;
}

int restored_lately(struct cell_call *call, cell_time *ret_at)
{
	return revoke_time(call, LATELY_NAME, ret_at);
}

/*
 * Without users, the restored tables may have yet to arrive from another node. One row would
 * make celldb set them aside. That node stores the time itself.
 */
static int lately_put(struct cell_call *call)
{
	struct cell_cursor users =
		cell_table_scan(call, &user_table, &(struct cell_scan){ .limit = 1 });
	const cell_time now = cell_time_now();
	const struct revoked_row row = { .user = LATELY_NAME,
					 .at = now,
					 .expires = now + LATELY_S * CELL_TIME_SECOND };
	const bool has_users = cell_cursor_next(&users);
	const int err = cell_cursor_end(&users);

	if (err || !has_users)
		return err;
	return cell_table_put(call, &revoked_table, &row);
}

/* Of two restores, the earlier cutoff holds. */
static int key_cut(struct cell_call *call, const struct key_row *key, cell_time at)
{
	struct revoked_row row;
	int err = row_read(call, key->id, &row);

	if (err || (row.at && row.at <= at))
		return err;
	row.at = at;
	row.expires = key->expires;
	return cell_table_put(call, &revoked_table, &row);
}

static int keys_cut(struct cell_call *call, void *userdata)
{
	struct cell_cursor rows = cell_table_scan(call, &key_table, &(struct cell_scan){ 0 });
	const cell_time *at = userdata;
	const struct key_row *key;
	int err = 0, end;

	while (!err && (key = cell_cursor_next(&rows)))
		err = key_cut(call, key, *at);
	end = cell_cursor_end(&rows);
	return err ?: end ?: lately_put(call);
}

/* A time that cannot be read ends all tokens. */
static cell_time time_read(const char *path)
{
	char text[RESTORED_TEXT_SIZE];
	long long ms = 0;

	if (file_read(path, text, sizeof text) > 0)
		ms = strtoll(text, NULL, 10);
	return ms > 0 && ms < INT64_MAX / 1000 ? ms * 1000 : UNKNOWN_TIME;
}

static int review_of(struct auth *auth, struct cell_call *call, cell_time at)
{
	return review_begin(auth, call, at == UNKNOWN_TIME ? 0 : at);
}

static int apply_locked(struct auth *auth, struct cell_call *call, const char *path)
{
	cell_time at = time_read(path);
	int err;

	auth->up_since = cell_time_now();
	err = cell_atomically(call, keys_cut, &at);
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "ending the tokens that are newer than the restored backup");
	err = review_of(auth, call, at);
	if (err)
		return cell_wrap(cell_error_slot(call), err, "noting the restore");
	err = users_erase_forgotten(auth, call);
	if (err)
		return cell_wrap(cell_error_slot(call), err,
				 "removing the forgotten accounts of the restored backup");
	cell_log(CELL_LOG_INFO, "token", "tokens_ended", "since_ms=%" PRId64, at / 1000);
	return path_remove(path, cell_error_slot(call));
}

int restored_apply(struct auth *auth, struct cell_call *call)
{
	char path[PATH_MAX];
	int err;

	if (!path_exists(file_path(path)))
		return 0;
	err = task_lock_take(&auth->restoring, call);
	if (err)
		return err;
	if (path_exists(path))
		err = apply_locked(auth, call, path);
	task_lock_release(&auth->restoring);
	return err;
}

void restored_start(struct auth *auth)
{
	static struct retry applying = { .attempt = restored_apply,
					 .min_ms = RETRY_MIN_MS,
					 .max_ms = RETRY_MAX_MS };
	char path[PATH_MAX];

	if (path_exists(file_path(path)))
		retry_start(&applying, auth);
}

cell_time restored_up_since(const struct auth *auth)
{
	char path[PATH_MAX];

	return path_exists(file_path(path)) ? cell_time_now() : auth->up_since;
}

void restored_open(struct auth *auth, struct cell_call *call)
{
	char path[PATH_MAX];

	call = cell_within_ms(call, START_MS);
	/* The first question for the health must find the review. The task repeats a failure.
	 */
	if (!auth->store_trouble.code && path_exists(file_path(path)))
		(void)review_of(auth, call, time_read(path));
	else if (!auth->store_trouble.code)
		review_load(auth, call);
	restored_start(auth);
}
