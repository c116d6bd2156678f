#include "loans.h"

#include "blob_web.cell.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/fd.h>
#include <cell/internal/hash.h>
#include <cell/internal/lend.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define KEEP_NS 1000000000

static void loan_close(struct loan *loan)
{
	if (*loan->key)
		fd_close(&loan->fd);
	*loan->key = '\0';
}

static void close_all(void *userdata)
{
	struct loans *loans = userdata;

	for (size_t i = 0; i < LOANS_MAX; i++)
		loan_close(&loans->by_hash[i]);
	loans->is_timed = false;
}

struct request {
	const struct blob_local_file *file;
	int fd;
};

static int borrow(struct cell_call *call, void *userdata)
{
	static struct cell_method method;
	struct request *request = userdata;

	for (size_t i = 0; !method.full_name; i++)
		if (strcmp(blob_web_service.methods[i].name, "Lend") == 0)
			method = blob_web_service.methods[i];
	method.flags |= METHOD_BORROWS_FILE;
	return file_borrow(call, &blob_web_ref, &method, request->file, &request->fd);
}

static void loan_fill(struct loans *loans, struct loan *loan, struct cell_call *call,
		      const struct blob_local_file *file, const char *key)
{
	struct request request = { .file = file };

	if (!loans->timer)
		loans->timer = cell_timer_new(call, close_all, loans);
	/* A client that goes must not end the wait, or descriptors would pile up. */
	if (!loans->timer || cell_call_apart(call, borrow, &request) < 0)
		return;
	loan_close(loan);
	loan->fd = request.fd;
	(void)snprintf(loan->key, sizeof loan->key, "%s", key);
	if (!loans->is_timed)
		cell_timer_set(loans->timer, cell_now_ns() + KEEP_NS);
	loans->is_timed = true;
}

int loans_open(struct loans *loans, struct cell_call *call,
	       const struct blob_download *download)
{
	const struct blob_local_file *file = download->file;
	char key[LOAN_KEY_SIZE];
	struct loan *loan;

	if (!file)
		return -1;
	(void)snprintf(key, sizeof key, "%s %s %s", file->content->id, file->recipe,
		       download->object->sha256);
	loan = &loans->by_hash[hash_text(0, key) % LOANS_MAX];
	if (strcmp(loan->key, key) != 0 && task_lock_take(&loans->asking, call) == 0) {
		if (strcmp(loan->key, key) != 0)
			loan_fill(loans, loan, call, file, key);
		task_lock_release(&loans->asking);
	}
	if (strcmp(loan->key, key) != 0)
		return -1;
	return fcntl(loan->fd, F_DUPFD_CLOEXEC, 0);
}

void loans_deinit(struct loans *loans)
{
	close_all(loans);
	cell_timer_free(cell_steal(&loans->timer));
}
