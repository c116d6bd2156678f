#include "loans.h"

#include "blob_web.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/fd.h>
#include <cell/internal/hash.h>
#include <cell/internal/http/exchange.h>
#include <cell/internal/lend.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

/* An open file keeps the space of a collected object. */
#define KEEP_NS    UINT64_C(5000000000)
#define LOANS_MAX  1024
#define PART_BYTES (2 << 20)
/* For a content's id, a recipe and a checksum. */
#define KEY_SIZE 200

struct loan {
	struct hash_link link;
	char key[KEY_SIZE];
	int fd;
	int64_t changed_ns;
	uint64_t checked_bytes; /* from the start of the file */
	unsigned n_refs;
};

void loan_unrefp(struct loan **pointer)
{
	struct loan *loan = cell_steal(pointer);

	if (!loan || --loan->n_refs)
		return;
	fd_close(&loan->fd);
	free(loan);
}

static void drop(struct loans *loans, struct hash_link *link)
{
	struct loan *loan = cell_container_of(link, struct loan, link);

	hash_remove(&loans->by_key, link);
	loan_unrefp(&loan);
}

static void drop_all(void *userdata)
{
	struct loans *loans = userdata;

	for (struct hash_link *at = hash_each(&loans->by_key, NULL), *next; at; at = next) {
		next = hash_each(&loans->by_key, at);
		drop(loans, at);
	}
	loans->is_timed = false;
}

void loans_deinit(struct loans *loans)
{
	drop_all(loans);
	hash_deinit(&loans->by_key);
	cell_timer_free(cell_steal(&loans->timer));
}

/* ---- borrowing ---- */

static int64_t changed_ns(int fd)
{
	struct stat status = { 0 };

	(void)fstat(fd, &status);
	return status.st_ctim.tv_sec * INT64_C(1000000000) + status.st_ctim.tv_nsec;
}

struct request {
	const struct blob_local_file *file;
	int fd;
};

static int borrow(struct cell_call *call, void *userdata)
{
	static struct cell_method method;
	struct request *request = userdata;

	for (size_t i = 0; !method.name; i++)
		if (strcmp(blob_web_service.methods[i].name, "Lend") == 0)
			method = blob_web_service.methods[i];
	method.flags |= METHOD_BORROWS_FILE;
	return file_borrow(call, &blob_web_ref, &method, request->file, &request->fd);
}

static struct loan *loan_new(struct loans *loans, struct cell_call *call,
			     const struct blob_local_file *file, const char *key)
{
	struct request request = { .file = file };
	struct loan *loan = malloc(sizeof *loan);

	if (!loans->timer)
		loans->timer = cell_timer_new(call, drop_all, loans);
	/* A client that goes must not end the wait, or descriptors would pile up. */
	if (!loan || !loans->timer || cell_call_apart(call, borrow, &request) < 0) {
		free(loan);
		return NULL;
	}
	*loan = (struct loan){ .fd = request.fd,
			       .changed_ns = changed_ns(request.fd),
			       .n_refs = 1 };
	(void)snprintf(loan->key, sizeof loan->key, "%s", key);
	if (file->is_checked)
		loan->checked_bytes = UINT64_MAX;
	/* Without room, it serves only this download. */
	if (loans->by_key.n < LOANS_MAX &&
	    hash_add(&loans->by_key, &loan->link, hash_text(0, key)) == 0)
		loan->n_refs++;
	if (!loans->is_timed)
		cell_timer_set(loans->timer, cell_now_ns() + KEEP_NS);
	loans->is_timed = true;
	return loan;
}

/* A new reference, or NULL. */
static struct loan *loan_find(struct loans *loans, const char *key, uint64_t hash)
{
	struct hash_link *link = hash_first(&loans->by_key, hash);
	struct loan *loan;

	if (!link)
		return NULL;
	loan = cell_container_of(link, struct loan, link);
	if (strcmp(loan->key, key) != 0 || changed_ns(loan->fd) != loan->changed_ns) {
		drop(loans, link);
		return NULL;
	}
	loan->n_refs++;
	return loan;
}

struct loan *loan_get(struct loans *loans, struct cell_call *call,
		      const struct blob_download *download)
{
	const struct blob_local_file *file = download->file;
	char key[KEY_SIZE];
	struct task_lock *lock;
	struct loan *loan;
	uint64_t hash;

	if (!file)
		return NULL;
	(void)snprintf(key, sizeof key, "%s %s %s", file->content->id, file->recipe,
		       download->object->sha256);
	hash = hash_text(0, key);
	loan = loan_find(loans, key, hash);
	if (loan)
		return loan;
	lock = &loans->asking[hash % BORROWS_MAX];
	if (task_lock_take(lock, call) < 0)
		return NULL;
	loan = loan_find(loans, key, hash) ?: loan_new(loans, call, file, key);
	task_lock_release(lock);
	return loan;
}

/* ---- sending ---- */

static struct span first_part(struct span rest)
{
	return (struct span){ .at = rest.at, .end = MIN(rest.end, rest.at + PART_BYTES) };
}

struct check {
	struct span part;
	bool is_needed;
	struct blob_web_check_future future;
};

static struct check check_start(const struct loan *loan, struct cell_call *call,
				const struct blob_local_file *file, struct span rest)
{
	const struct span part = first_part(rest);
	const struct blob_file_part request = { .content = file->content,
						.offset = part.at,
						.length = part.end - part.at };
	struct check check = { .part = part,
			       .is_needed =
				       request.length && part.end > loan->checked_bytes };

	if (check.is_needed)
		check.future = blob_web_check_start(call, &request);
	return check;
}

static bool check_wait(struct loan *loan, struct check *check)
{
	if (!check->is_needed)
		return true;
	/* After a repair, the cell has checked another file than ours. */
	if (blob_web_check_wait(&check->future) < 0 ||
	    changed_ns(loan->fd) != loan->changed_ns)
		return false;
	if (check->part.at <= loan->checked_bytes)
		loan->checked_bytes = MAX(loan->checked_bytes, check->part.end);
	return true;
}

bool loan_check(struct loan *loan, struct cell_call *call, const struct blob_local_file *file,
		struct span rest)
{
	struct check check = check_start(loan, call, file, rest);

	return check_wait(loan, &check);
}

int loan_send(struct loan *loan, struct cell_call *call, struct exchange *exchange,
	      const struct blob_local_file *file, struct span *rest)
{
	const struct cell_arena_mark mark = cell_mark(call);
	bool is_whole = true;

	while (is_whole && rest->at < rest->end) {
		const struct span part = first_part(*rest);
		struct check next;
		int r;

		rest->at = part.end;
		next = check_start(loan, call, file, *rest);
		r = exchange_write_file(call, exchange, loan->fd, part.at,
					part.end - part.at);
		if (r < 0)
			return r;
		is_whole = check_wait(loan, &next);
		cell_rewind(call, mark);
	}
	return 0;
}
