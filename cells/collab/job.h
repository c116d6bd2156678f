/* The queue of a document. */
#pragma once

#include "document.h"

/* Queue a copy of INPUT for SESSION. NULL without memory. */
struct job *job_post(struct document *document, struct session *session,
		     enum collab_action action, struct cell_bytes input);
/* Queue REQUEST, and wait for its reply. */
int job_request(struct document *document, struct cell_call *call,
		const struct collab_request *request, struct collab_reply *ret_reply);

/* For the document's task: do the first job, with the updates that follow an update. */
void jobs_run(struct document *document, struct cell_call *call);
/* Fail all jobs of a closed document. */
void jobs_cancel(struct document *document);
