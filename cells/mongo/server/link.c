#include "link.h"

#include <cell/internal/memory.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define MAJORITY_TIMEOUT_MS 10000
#define COMMIT_TRIES        3
#define BATCH_DOCS          256

struct link_job {
	bool (*run)(struct link *link, struct link_job *job);
	const char *database;
	const bson_t *command;
	bson_t *reply; /* empty at first, so libmongoc may initialize it again */
	bson_error_t error;
	bool is_ok;
};

/* ---- on the thread ---- */

static bool session_start(struct link *link, bson_error_t *error)
{
	mongoc_session_opt_t *options = mongoc_session_opts_new();
	mongoc_transaction_opt_t *transaction = mongoc_transaction_opts_new();
	mongoc_write_concern_t *write = mongoc_write_concern_new();
	mongoc_read_concern_t *read = mongoc_read_concern_new();

	mongoc_write_concern_set_wmajority(write, MAJORITY_TIMEOUT_MS);
	(void)mongoc_read_concern_set_level(read, MONGOC_READ_CONCERN_LEVEL_SNAPSHOT);
	mongoc_transaction_opts_set_write_concern(transaction, write);
	mongoc_transaction_opts_set_read_concern(transaction, read);
	mongoc_session_opts_set_default_transaction_opts(options, transaction);
	mongoc_session_opts_set_causal_consistency(options, false);
	link->session = mongoc_client_start_session(link->client, options, error);
	mongoc_read_concern_destroy(read);
	mongoc_write_concern_destroy(write);
	mongoc_transaction_opts_destroy(transaction);
	mongoc_session_opts_destroy(options);
	return link->session != NULL;
}

static bool transaction_start(struct link *link, bson_error_t *error)
{
	mongoc_transaction_opt_t *options = mongoc_transaction_opts_new();
	mongoc_read_concern_t *read = mongoc_read_concern_new();
	bool is_ok;

	(void)mongoc_read_concern_set_level(read, MONGOC_READ_CONCERN_LEVEL_LOCAL);
	mongoc_transaction_opts_set_read_concern(options, read);
	is_ok = mongoc_client_session_start_transaction(link->session,
							link->reads_latest ? options : NULL,
							error);
	mongoc_read_concern_destroy(read);
	mongoc_transaction_opts_destroy(options);
	return is_ok;
}

static bool command_run(struct link *link, struct link_job *job)
{
	cell_cleanup(doc_freep) bson_t *options = bson_new();

	if (link->in_transaction && !mongoc_client_session_in_transaction(link->session) &&
	    !transaction_start(link, &job->error))
		return false;
	return mongoc_client_session_append(link->session, options, &job->error) &&
	       mongoc_client_command_with_opts(link->client, job->database, job->command,
					       NULL, options, job->reply, &job->error);
}

static bool commit_run(struct link *link, struct link_job *job)
{
	return mongoc_client_session_commit_transaction(link->session, job->reply,
							&job->error);
}

static bool abort_run(struct link *link, struct link_job *job)
{
	return mongoc_client_session_abort_transaction(link->session, &job->error);
}

static struct link_job *job_await(struct link *link)
{
	struct worker *worker = &link->worker;
	struct link_job *job;

	pthread_mutex_lock(&worker->lock);
	while (!link->job && !worker->stops)
		pthread_cond_wait(&worker->wake, &worker->lock);
	job = cell_steal(&link->job);
	pthread_mutex_unlock(&worker->lock);
	return job;
}

static void *link_serve(void *userdata)
{
	struct link *link = userdata;
	struct link_job *job;

	link->client = mongoc_client_pool_pop(link->pool);
	while ((job = job_await(link))) {
		if (link->session || session_start(link, &job->error))
			job->is_ok = job->run(link, job);
		(void)eventfd_write(link->done_fd, 1);
	}
	mongoc_client_session_destroy(link->session);
	mongoc_client_pool_push(link->pool, link->client);
	return NULL;
}

/* ---- on the loop ---- */

int link_new(struct link **ret, mongoc_client_pool_t *pool, const mongoc_uri_t *uri,
	     struct cell_error *err)
{
	struct link *link = malloc(sizeof *link);
	int r;

	if (!link)
		return no_memory(err, "a connection");
	*link = (struct link){ .pool = pool, .uri = uri };
	worker_init(&link->worker);
	link->done_fd = eventfd(0, EFD_CLOEXEC);
	r = link->done_fd < 0 ? -errno : worker_start(&link->worker, link_serve, link);
	if (r) {
		link_free(link);
		return cell_fail(err, r, "no thread for a connection: %s", strerror(-r));
	}
	*ret = link;
	return 0;
}

void link_free(struct link *link)
{
	worker_deinit(&link->worker);
	if (link->done_fd >= 0)
		close(link->done_fd);
	free(link);
}

static int job_run(struct link *link, struct link_job job, bson_t **ret_reply)
{
	bson_t reply = BSON_INITIALIZER;
	atomic_bool is_late = false;
	int r;

	job.reply = &reply;
	pthread_mutex_lock(&link->worker.lock);
	link->job = &job;
	pthread_mutex_unlock(&link->worker.lock);
	pthread_cond_signal(&link->worker.wake);
	(void)thread_wait(link->call, link->done_fd, &is_late);

	r = fault_judge(&link->fault, job.is_ok ? NULL : &job.error, &reply,
			cell_error_slot(link->call));
	link->has_failed |= r == CELL_UNAVAILABLE || r == CELL_UNAUTHENTICATED;
	if (!r && ret_reply)
		*ret_reply = bson_copy(&reply);
	bson_destroy(&reply);
	return r;
}

int link_catch_up(struct link *link)
{
	unsigned n = link->elections->n;
	int r = link_run(link, LINK_PLAIN,
			 BCON_NEW("find", "cell-head", "maxTimeMS",
				  BCON_INT32(MAJORITY_TIMEOUT_MS), "readConcern", "{",
				  "level", "linearizable", "}"),
			 NULL);

	if (!r)
		link->elections->n_caught_up = n;
	return r;
}

/* A read may wait for an election, and then go to the winner. */
static int snapshot_run(struct link *link, struct link_job job, bson_t **ret_reply)
{
	unsigned n = link->elections->n;
	int r = n == link->elections->n_caught_up ? 0 : link_catch_up(link);

	if (!r)
		r = job_run(link, job, ret_reply);
	if (r || n == link->elections->n)
		return r;
	if (ret_reply)
		bson_destroy(cell_steal(ret_reply));
	return snapshot_run(link, job, ret_reply);
}

int link_run(struct link *link, enum link_mode mode, bson_t *command, bson_t **ret_reply)
{
	struct link_job job = { .run = command_run,
				.database = mongoc_uri_get_database(link->uri),
				.command = command };
	bool is_snapshot = mode == LINK_READ && !link->in_transaction;
	int r;

	if (mode == LINK_ADMIN)
		job.database = "admin";
	if (is_snapshot)
		BCON_APPEND(command, "readConcern", "{", "level", "snapshot", "}");
	if (mode == LINK_WRITE && !link->in_transaction)
		BCON_APPEND(command, "writeConcern", "{", "w", "majority", "wtimeout",
			    BCON_INT32(MAJORITY_TIMEOUT_MS), "}");
	r = is_snapshot ? snapshot_run(link, job, ret_reply) : job_run(link, job, ret_reply);
	bson_destroy(command);
	return r;
}

void link_begin(struct link *link)
{
	link->in_transaction = true;
	link->reads_latest = false;
}

void link_begin_latest(struct link *link)
{
	link_begin(link);
	link->reads_latest = true;
}

int link_commit(struct link *link)
{
	int r = CELL_UNAVAILABLE;

	link->in_transaction = false;
	/* Any primary knows the outcome, and answers a repeated commit with it. */
	for (int i = 0; r == CELL_UNAVAILABLE && i < COMMIT_TRIES; i++)
		r = job_run(link, (struct link_job){ .run = commit_run }, NULL);
	return r;
}

/* Clean up after an error, and keep that. */
static void job_run_quietly(struct link *link, struct link_job job)
{
	const struct cell_error error = *cell_error_slot(link->call);
	const struct fault fault = link->fault;

	(void)job_run(link, job, NULL);
	*cell_error_slot(link->call) = error;
	link->fault = fault;
}

void link_abort(struct link *link)
{
	if (link->in_transaction && link->session)
		job_run_quietly(link, (struct link_job){ .run = abort_run });
	link->in_transaction = false;
}

/* ---- cursors ---- */

static int batch_give(const bson_t *reply, link_batch_fn *take, void *userdata)
{
	bson_iter_t batch, item;
	size_t n = 0, room = 1;
	bson_t *docs;
	int r;

	if ((!doc_find(reply, "cursor.firstBatch", &batch) &&
	     !doc_find(reply, "cursor.nextBatch", &batch)) ||
	    !bson_iter_recurse(&batch, &item))
		return -EPROTO;
	for (bson_iter_t counter = item; bson_iter_next(&counter);)
		room++;
	docs = aligned_alloc(_Alignof(bson_t), room * sizeof *docs);
	if (!docs)
		return -ENOMEM;
	while (bson_iter_next(&item))
		n += doc_open(&item, &docs[n]);
	r = take(userdata, docs, n);
	free(docs);
	return r;
}

/* The namespace is DATABASE.COLLECTION. */
static const char *cursor_collection(const bson_t *reply)
{
	const char *dot = strchr(doc_text(reply, "cursor.ns"), '.');

	return dot ? dot + 1 : "";
}

static void cursor_kill(struct link *link, const char *collection, int64_t id)
{
	cell_cleanup(doc_freep) bson_t *command =
		BCON_NEW("killCursors", BCON_UTF8(collection), "cursors", "[", BCON_INT64(id),
			 "]");

	job_run_quietly(link,
			(struct link_job){ .run = command_run,
					   .database = mongoc_uri_get_database(link->uri),
					   .command = command });
}

int link_each(struct link *link, enum link_mode mode, bson_t *command, link_batch_fn *take,
	      void *userdata)
{
	for (;; mode = LINK_PLAIN) {
		cell_cleanup(doc_freep) bson_t *reply = NULL;
		int r = link_run(link, mode, command, &reply);
		int64_t id;

		if (r)
			return r;
		id = doc_integer(reply, "cursor.id");
		r = batch_give(reply, take, userdata);
		if (!id)
			return r;
		if (!r && cell_call_is_cancelled(link->call))
			r = cell_refuse(link->call, CELL_CANCELLED, "the caller has left");
		if (r) {
			cursor_kill(link, cursor_collection(reply), id);
			return r;
		}
		command = BCON_NEW("getMore", BCON_INT64(id), "collection",
				   BCON_UTF8(cursor_collection(reply)), "batchSize",
				   BCON_INT32(BATCH_DOCS));
	}
}
