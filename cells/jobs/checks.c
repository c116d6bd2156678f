#include "checks.h"

#include "jobs.h"

#include <cell/internal/checks.h>

/* A failed run that a later one has made good is no trouble. */
static void book_check(struct checks *checks, const struct book *book)
{
	struct cell_error trouble;
	const struct job *job;

	if (book->trouble.code)
		checks_unknown(checks, "jobs", checks_text(checks, "%s", book->trouble.text),
			       "`cell logs jobs` shows the cause");
	list_walk(job, &book->jobs, struct job, node)
		if (job_trouble(job, &trouble))
			checks_fail(checks, "jobs", checks_text(checks, "%s", trouble.text),
				    checks_text(checks, "`cell jobs list %s` shows its runs",
						job->name));
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct jobs *all = self;
	const struct book *book;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	list_walk(book, &all->books, struct book, node)
		if (book->is_open)
			book_check(&checks, book);
	return checks.err;
}

int jobs_checks_serve(struct cell_call *call, struct jobs *jobs)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	return cell_serve(call, &ops_checks_service, &handlers, jobs);
}
