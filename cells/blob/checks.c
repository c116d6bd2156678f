/* The cell's health, and its part of `cell health --mesh --redundancy`. */
#include "disk.h"
#include "program.h"
#include "release.h"
#include "repair.h"

#include <cell/internal/checks.h>
#include <cell/internal/health.h>

/* With more objects, a check takes the last round's count. */
#define COUNT_MAX 20000

#define LOST_TEXT   "objects without a whole copy: %" PRIu64
#define SINGLE_TEXT "objects with only one copy: %" PRIu64

static const char *lost_remedy(const struct blob *blob)
{
	if (blob->absence.code)
		return "bring back the servers that do not answer";
	return "`cell blob repair` lists them, and `cell restore --objects FILE` takes them from a backup";
}

static const char *single_remedy(const struct blob *blob)
{
	if (!blob->has_peers)
		return "add a server: cell gateway invite --server";
	if (blob->copy_failure.code)
		return blob->copy_failure.text;
	if (blob->absence.code)
		return "bring back the server that does not answer, or run: cell blob repair";
	return "run: cell blob repair";
}

static void health_check(struct cell_call *call, void *userdata)
{
	struct blob *blob = userdata;
	struct cell_error why = { 0 };

	if (blob->s3_trouble.code)
		why = blob->s3_trouble;
	else if (blob->n_lost)
		(void)cell_fail(&why, CELL_DATA_LOSS, LOST_TEXT "; %s", blob->n_lost,
				lost_remedy(blob));
	else if (programs_have(blob, NULL) && blob->absence.code && !blob->has_partner)
		(void)cell_fail(&why, CELL_UNAVAILABLE, "puts need a second server, but %s",
				blob->absence.text);
	else if (blob->trouble.code)
		why = blob->trouble;
	else if (blob->has_peers && blob->n_single)
		(void)cell_fail(&why, CELL_UNAVAILABLE, SINGLE_TEXT "; %s", blob->n_single,
				single_remedy(blob));
	else if (programs_have(blob, NULL) && blob->awaits_count)
		(void)cell_fail(&why, CELL_UNAVAILABLE,
				"it still counts the copies of its objects; wait for that");
	else if (programs_have(blob, NULL))
		(void)disk_check_room(blob, BLOCK_BYTES, &why);
	if (!why.code)
		why = blob->web.variants.trouble;
	if (!why.code)
		why = release_trouble(blob);
	cell_set_health(call, why.text);
}

static int count_again(struct blob *blob, struct cell_call *call)
{
	struct blob_repaired counted = { 0 };
	struct peers peers;
	int err;

	if (!programs_have(blob, NULL) || blob->n_objects > COUNT_MAX)
		return 0;
	err = peers_list(blob, call, &peers) ?: repair(blob, call, &peers, true, &counted);
	if (repair_is_needed(blob))
		cell_event_set(&blob->has_work);
	return err;
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct blob *blob = self;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	if (count_again(blob, call) < 0)
		checks_unknown(&checks, "objects",
			       checks_text(&checks, "%s", cell_error(call)->text),
			       "run: cell blob repair");
	if (blob->n_lost)
		checks_fail(&checks, "objects", checks_text(&checks, LOST_TEXT, blob->n_lost),
			    lost_remedy(blob));
	if (blob->n_single)
		checks_fail(&checks, "objects",
			    checks_text(&checks, SINGLE_TEXT, blob->n_single),
			    checks_text(&checks, "%s", single_remedy(blob)));
	return checks.err;
}

int blob_checks_serve(struct cell_call *call, struct blob *blob)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	health_on_ask(call, health_check, blob);
	return cell_serve(call, &ops_checks_service, &handlers, blob);
}
