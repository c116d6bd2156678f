/* Admin.CommitRestricted: a commit that is refused where it would cascade. */
#include "../engine/inside.h"
#include "serve.h"

#include <cell/cell.h>

/* A draft writes nothing. This one is only made to see whether it is refused. */
static int restriction_check(struct engine *engine, struct job *job)
{
	const struct draft_moment moment = engine_moment(engine);
	struct commit commit;
	int r = draft_init(&commit.draft, &engine->view, engine->participants, job->scratch,
			   &job->err);

	if (r < 0)
		return r;
	commit.draft.restricts = true;
	return commit_check(&commit, job->in, &job->peer, engine->meta.log_from, &moment,
			    &job->err);
}

static int run_commit(struct engine *engine, struct job *job)
{
	const struct table_commit_request *in = job->in;
	const bool is_repeated =
		in->n_id == LAYOUT_ID && answers_find(engine->answers, in->id);
	const int r = is_repeated ? 0 : restriction_check(engine, job);

	if (r < 0)
		return r;
	cell_arena_reset(job->scratch);
	return engine_commit(engine, &job->peer, in, job->out, job->scratch, &job->err);
}

int serve_commit_restricted(struct database *db, struct cell_call *call,
			    const struct request *request)
{
	const struct table_commit_request *in = request->in;
	struct table_committed *out = request->out;
	cell_cleanup(job_freep) struct job *job = NULL;
	int r;

	if (in->want_rows)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a restricted commit gives no rows back");
	r = turns_before_commit(&db->turns, call, in);
	if (r == 0)
		r = serve_job(&job, call, run_commit, request, sizeof *out);
	if (r == 0)
		r = job_wait(&job, db->group, call);
	if (r == 0)
		out->version = ((const struct table_committed *)job->out)->version;
	return r;
}
