#include "password.h"

#include "users/rules.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/internal/thread.h>
#include <cell/origin.h>
#include <sched.h>
#include <sodium.h>
#include <sys/eventfd.h>
#include <unistd.h>

/* What OWASP advises for Argon2id. */
#define MEMORY_KIB 19456
#define PASSES     2
/* The most that a stored hash may ask for. */
#define MEMORY_MAX_KIB 65536
#define PASSES_MAX     10

struct job {
	const char *password;
	const char *stored; /* NULL: make a hash */
	char hash[crypto_pwhash_argon2id_STRBYTES];
	int result, done_fd;
};

struct waiter {
	struct list node;
	struct cell_event turn;
	bool has_turn;
};

void hashers_init(struct hashers *hashers, uint64_t n, uint64_t waiting_max)
{
	*hashers = (struct hashers){ .n_free = n, .waiting_max = waiting_max };
	list_init(&hashers->queue);
}

static void turn_leave(struct hashers *hashers)
{
	struct waiter *next = list_first(&hashers->queue, struct waiter, node);

	if (!next) {
		hashers->n_free++;
		return;
	}
	list_unlink(&next->node);
	next->has_turn = true;
	cell_event_set(&next->turn);
}

static int turn_take(struct hashers *hashers, struct cell_call *call)
{
	struct waiter waiter = { 0 };
	int err;

	if (hashers->n_free) {
		hashers->n_free--;
		return 0;
	}
	if (hashers->n_waiting >= hashers->waiting_max)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
				      "too many passwords are being checked; try again");
	list_append(&hashers->queue, &waiter.node);
	hashers->n_waiting++;
	err = cell_event_wait(call, &waiter.turn);
	hashers->n_waiting--;
	list_unlink(&waiter.node);
	if (err && waiter.has_turn)
		turn_leave(hashers);
	return err;
}

static void *job_work(void *userdata)
{
	struct job *job = userdata;
	size_t len = strlen(job->password);

	/* Other requests come first. But a busy machine must still let people log in. */
	(void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){ 0 });
	(void)!nice(5);
	errno = 0;
	job->result =
		job->stored
			? crypto_pwhash_argon2id_str_verify(job->stored, job->password, len)
			: crypto_pwhash_argon2id_str(job->hash, job->password, len, PASSES,
						     (size_t)MEMORY_KIB << 10);
	if (job->result)
		job->result =
			errno == ENOMEM || !job->stored ? -ENOMEM : CELL_UNAUTHENTICATED;
	(void)eventfd_write(job->done_fd, 1);
	return NULL;
}

/* thread_run() would stop the loop when a client hangs up. */
static int job_run(struct hashers *hashers, struct cell_call *call, struct job *job)
{
	atomic_bool give_up = false;
	pthread_t thread;
	int err;

	/* Keyboards differ in how they write the same letter. */
	job->password = text_normalize(cell_arena(call), job->password);
	err = job->password ? turn_take(hashers, call)
			    : no_memory(cell_error_slot(call), "a password");
	if (err)
		return err;
	job->done_fd = eventfd(0, EFD_CLOEXEC);
	err = job->done_fd < 0 ? -errno : thread_start(&thread, job_work, job);
	if (err) {
		err = cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_RESOURCE_EXHAUSTED,
				     "no thread for a password: %s", strerror(-err));
	} else {
		err = thread_wait(call, job->done_fd, &give_up);
		(void)pthread_join(thread, NULL);
	}
	if (job->done_fd >= 0)
		(void)close(job->done_fd);
	turn_leave(hashers);
	return !err && job->result == -ENOMEM
		       ? no_memory(cell_error_slot(call), "a password's hash")
		       : err;
}

int password_hash(struct hashers *hashers, struct cell_call *call, const char *password,
		  const char **ret_hash)
{
	struct job job = { .password = password };
	const char *hash;
	int err;

	if (!*password || strlen(password) > PASSWORD_MAX_BYTES)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a password has 1 to %d bytes", PASSWORD_MAX_BYTES);
	err = job_run(hashers, call, &job);
	if (err)
		return err;
	hash = cell_arena_strdup(cell_arena(call), job.hash);
	if (!hash)
		return no_memory(cell_error_slot(call), "a password's hash");
	*ret_hash = hash;
	return 0;
}

/* The number behind PREFIX at *AT, which moves on. *AT is NULL after a mistake. */
static unsigned long long cost_read(const char **at, const char *prefix)
{
	const char *digits = *at ? text_after(*at, prefix) : NULL;
	size_t len = digits ? strspn(digits, "0123456789") : 0;

	*at = len ? digits + len : NULL;
	return len ? strtoull(digits, NULL, 10) : 0;
}

static bool is_affordable(const char *hash)
{
	const char *at = hash;

	return strlen(hash) < crypto_pwhash_argon2id_STRBYTES &&
	       cost_read(&at, "$argon2id$v=19$m=") <= MEMORY_MAX_KIB &&
	       cost_read(&at, ",t=") <= PASSES_MAX && at;
}

int password_verify(struct hashers *hashers, struct cell_call *call, const char *password,
		    const char *hash)
{
	/* Without a stored hash it makes one, which takes as long as a comparison. */
	struct job job = { .password = password, .stored = *hash ? hash : NULL };
	int err;

	if (*hash && !is_affordable(hash))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the hash is not Argon2id with at most m=%d,t=%d",
				   MEMORY_MAX_KIB, PASSES_MAX);
	if (strlen(password) > PASSWORD_MAX_BYTES)
		job.result = CELL_UNAUTHENTICATED;
	else if ((err = job_run(hashers, call, &job)))
		return err;
	return job.stored && job.result == 0
		       ? 0
		       : cell_refuse(call, CELL_UNAUTHENTICATED, "wrong user or password");
}
