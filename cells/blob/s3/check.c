#include "s3.h"

#include "../names.h"
#include "../peers.h"

#include <string.h>

/* Repairs of the disks wait for the check. */
#define CHECK_MS 45000

#define DIFFER_TEXT   "the servers' settings for S3 differ;"
#define RESTORED_TEXT "after a restore, nothing is deleted on S3; if the original is gone,"

static int advise(struct cell_call *call, const char *trouble, const char *node,
		  const struct blob_s3_setting *setting)
{
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "%s run on %s: cell blob s3 --secret %s %s%s", trouble, node,
			   setting->secret,
			   shell_word(cell_arena(call), setting->url) ?: "URL",
			   setting->off ? " && cell blob s3 --off" : "");
}

/* A server with another URL cannot read our objects. One that does not answer is asked later.
 */
static int peers_compare(struct blob *blob, struct cell_call *call,
			 const struct blob_s3_setting *ours)
{
	struct blob_s3_setting theirs;
	struct peers peers;

	if (peers_list(blob, call, &peers) < 0)
		return 0;
	for (size_t i = 0; i < peers.n; i++) {
		const char *node = peers.at[i].node;

		if (!peers.at[i].is_up ||
		    blob_s3_show(peer_call(call, node, PEER_TIMEOUT_MS), &theirs) < 0)
			continue;
		if (theirs.is_restored && *ours->url)
			return advise(call, RESTORED_TEXT, node, &theirs);
		if (strcmp(ours->url, theirs.url) == 0 && ours->off == theirs.off)
			continue;
		if (ours->changed_us < theirs.changed_us)
			return advise(call, DIFFER_TEXT, blob->node, &theirs);
		return advise(call, DIFFER_TEXT, node, ours);
	}
	return 0;
}

static int server_check(struct blob *blob, struct cell_call *call,
			const struct blob_s3_setting *setting)
{
	struct s3 s3;
	int err = s3_setting_open(call, setting, &s3);

	if (err)
		return err;
	err = s3_check(call, &s3) ?: s3_drop_unfinished(blob, call, &s3);
	if (!err && setting->is_restored)
		return advise(call, RESTORED_TEXT, blob->node, setting);
	return err;
}

int s3_health_check(struct blob *blob, struct cell_call *call)
{
	const uint64_t n_failures = blob->n_s3_failures;
	struct blob_s3_setting setting;
	int err = s3_setting_read(blob, call, &setting);

	if (!err && *setting.url)
		err = server_check(blob, cell_within_ms(call, CHECK_MS), &setting);
	if (err == CELL_DEADLINE_EXCEEDED)
		err = cell_refuse(call, CELL_UNAVAILABLE, "%s does not answer in time",
				  setting.url);
	if (!err)
		err = peers_compare(blob, call, &setting);
	if (err)
		blob->s3_trouble = *cell_error(call);
	else if (blob->n_s3_failures == n_failures) /* no request has failed meanwhile */
		blob->s3_trouble.code = 0;
	return err;
}

static int discard(void *, struct cell_bytes)
{
	return 0;
}

static int page_verify(struct cell_call *call, const struct page *page, void *blob)
{
	for (size_t i = 0; i < page->n; i++) {
		const struct blob_content content = row_content(&page->at[i]);
		int err;

		if (strcmp(content.store, s3_store.name) != 0)
			continue;
		err = content_read(blob, call, &content, 0, 0,
				   (struct content_sink){ .take = discard });
		if (err && err != CELL_DATA_LOSS)
			return err;
	}
	return 0;
}

int s3_verify(struct blob *blob, struct cell_call *call)
{
	return names_walk_all(blob, call, ROW_OBJECT, page_verify, blob);
}
