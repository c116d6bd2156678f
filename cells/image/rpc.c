#include "state.h"
#include "worker.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/fd.h>
#include <string.h>
#include <sys/mman.h>

/* The memory in image.cell follows from these, and from PIXELS_MAX. */
#define WORKERS_MAX        2
#define ORIGINAL_MAX_BYTES (128 << 20)
#define PIECE_BYTES        (32 << 10)

/* NULL if there is no room for another. */
static struct image_tally *tally_of(struct converter *converter,
				    const struct image_original *head)
{
	const struct image_tally fresh = { .bucket = head->bucket,
					   .variant = head->variant,
					   .recipe = head->recipe };
	struct image_tally *tally = converter->tallies;
	struct cell_error ignored;

	for (; tally < converter->tallies + converter->n_tallies; tally++)
		if (strcmp(tally->bucket, head->bucket) == 0 &&
		    strcmp(tally->variant, head->variant) == 0 &&
		    strcmp(tally->recipe, head->recipe) == 0)
			return tally;
	if (converter->n_tallies == TALLIES_MAX ||
	    message_copy(&converter->names, &image_tally_type, &fresh, tally, &ignored) < 0)
		return NULL;
	tally->last_problem = converter->problems[converter->n_tallies++].text;
	return tally;
}

static void count(struct converter *converter, struct cell_call *call,
		  const struct image_original *head, int result)
{
	struct image_tally *tally = tally_of(converter, head);

	if (!tally || result == CELL_CANCELLED)
		return;
	if (result == 0) {
		tally->made++;
		return;
	}
	if (result == CELL_INVALID_ARGUMENT)
		tally->refused++;
	else
		tally->failed++;
	converter->problems[tally - converter->tallies] = *cell_error(call);
}

static int original_receive(struct cell_call *call, struct image_original_source *in,
			    uint64_t left_bytes, int fd)
{
	const struct image_original *piece;

	if (left_bytes > ORIGINAL_MAX_BYTES)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the image is larger than %d MiB",
				   ORIGINAL_MAX_BYTES >> 20);
	while ((piece = image_original_recv(in)) && piece->n_content <= left_bytes) {
		if (fd_write_all(fd, piece->content, piece->n_content) < 0)
			return no_memory(cell_error_slot(call), "an image");
		left_bytes -= piece->n_content;
	}
	if (piece || left_bytes)
		return cell_refuse(call, CELL_CANCELLED, "the image did not arrive whole");
	return 0;
}

static int result_send(struct cell_call *call, struct image_piece_sink *out, int fd)
{
	uint8_t *bytes = cell_arena_alloc(cell_arena(call), PIECE_BYTES);
	ssize_t n;

	if (!bytes)
		return no_memory(cell_error_slot(call), "a variant");
	for (off_t at = 0; (n = pread(fd, bytes, PIECE_BYTES, at)) > 0; at += n) {
		int r = image_piece_send(out,
					 &(struct image_piece){ .content = bytes,
								.n_content = (size_t)n });

		if (r < 0)
			return r;
	}
	if (n < 0)
		return cell_refuse(call, CELL_INTERNAL, "cannot read the variant: %s",
				   strerror(errno));
	return 0;
}

static int variant_make(struct cell_call *call, const struct image_original *head,
			struct image_original_source *in, struct image_piece_sink *out)
{
	cell_cleanup(fd_close) int original = memfd_create("original", MFD_CLOEXEC);
	cell_cleanup(fd_close) int result = memfd_create("variant", MFD_CLOEXEC);
	int r;

	if (original < 0 || result < 0)
		return no_memory(cell_error_slot(call), "an image");
	r = original_receive(call, in, head->size_bytes, original);
	if (r < 0)
		return r;
	r = worker_run(call, head->recipe, original, result);
	if (r < 0)
		return r;
	return result_send(call, out, result);
}

static int convert(struct cell_call *call, void *self, struct image_original_source *in,
		   struct image_piece_sink *out)
{
	static const struct image_piece mark = { .revision = IMAGE_REVISION_WHOLE_JPEGS };
	struct converter *converter = self;
	const struct image_original *first;
	struct image_original head;
	int r;

	if (!facts_caller_is(call, "blob"))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the cell blob may convert images");
	first = image_original_recv(in);
	if (!first)
		return cell_refuse(call, CELL_CANCELLED, "the image did not arrive");
	r = message_copy(cell_arena(call), &image_original_type, first, &head,
			 cell_error_slot(call));
	if (r == 0)
		r = image_piece_send(out, &mark);
	while (r == 0 && converter->n_workers == WORKERS_MAX)
		r = condition_wait(&converter->worker_ended, call);
	if (r < 0)
		return r;
	converter->n_workers++;
	r = variant_make(call, &head, in, out);
	converter->n_workers--;
	condition_wake(&converter->worker_ended);
	count(converter, call, &head, r);
	return r;
}

static int list(struct cell_call *call, void *self, struct image_listing *out)
{
	const struct converter *converter = self;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may list variants");
	out->variants = converter->tallies;
	out->n_variants = converter->n_tallies;
	return 0;
}

const struct image_handlers image_handlers = { .convert = convert, .list = list };
