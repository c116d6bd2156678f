#include <cell/internal/restored.h>

#include <cell/internal/facts.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

static int text_put(const char *folder, const char *name, const char *text,
		    struct cell_error *err)
{
	char path[2 * PATH_MAX];
	int r;

	(void)snprintf(path, sizeof path, "%s/%s", folder, name);
	/* The cell may run as another user. */
	r = path_put(path, text, strlen(text), 0644,
		     PUT_SYNC | PUT_SYNC_NAME | PUT_EXACT_MODE);
	return r < 0 ? path_fail(err, r, "write", path) : 0;
}

static int issuer_tell(const char *folder, const char *text, struct cell_error *err)
{
	const bool has_run = mkdir(folder, 0700) < 0 && errno == EEXIST;
	int r = text_put(folder, RESTORED_TIME_FILE, text, err);

	return r == 0 && has_run ? text_put(folder, CELL_DEPLOYED_FILE, "", err) : r;
}

int restored_end_tokens(const char *statedir, int64_t since_ms, struct cell_error *err)
{
	char folder[PATH_MAX], text[RESTORED_TEXT_SIZE];
	int r = 0;

	(void)snprintf(text, sizeof text, "%" PRId64 "\n", since_ms);
	for (const struct facts *it = facts_next(NULL); r == 0 && it; it = facts_next(it)) {
		if (!facts_have_role(it, ROLE_TICKET_ISSUER))
			continue;
		(void)snprintf(folder, sizeof folder, "%s/%s%s", statedir, it->name,
			       facts_state_suffix(it, statedir));
		r = issuer_tell(folder, text, err);
	}
	return r;
}

int restored_notify(const char *statedir, struct cell_error *err)
{
	char folder[PATH_MAX];
	int r = 0;

	for (const struct facts *it = facts_next(NULL); r == 0 && it; it = facts_next(it)) {
		if (!facts_have(it, "backup", "notice", "yes"))
			continue;
		(void)snprintf(folder, sizeof folder, "%s/%s%s", statedir, it->name,
			       facts_state_suffix(it, statedir));
		/* The cell may have run only on another node. */
		(void)mkdir(folder, 0700);
		r = text_put(folder, RESTORED_NOTICE_FILE, "", err);
	}
	return r;
}

bool restored_issuer_has(const char *statedir, const char *name)
{
	char path[PATH_MAX];

	for (const struct facts *it = facts_next(NULL); it; it = facts_next(it)) {
		if (!facts_have_role(it, ROLE_TICKET_ISSUER))
			continue;
		(void)snprintf(path, sizeof path, "%s/%s%s/%s", statedir, it->name,
			       facts_state_suffix(it, statedir), name);
		if (path_exists(path))
			return true;
	}
	return false;
}
