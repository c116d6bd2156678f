#include "test.h"

#include <cell/cell.h>
#include <cell/internal/batcher.h>

struct work {
	struct list node;
	struct cell_event done;
	unsigned batch;
};

static struct batcher batcher;
static unsigned n_batches;
static struct work *latecomer;

static void run(struct batcher *self, struct cell_call *call)
{
	struct work *work;

	n_batches++;
	list_walk(work, &self->queue, struct work, node) {
		list_unlink(&work->node);
		work->batch = n_batches;
		cell_event_set(&work->done);
	}
	if (latecomer)
		ck_assert_int_eq(batcher_add(self, call, run, &cell_steal(&latecomer)->node),
				 0);
}

TEST(what_comes_during_a_batch_forms_the_next)
{
	struct cell_call *call = cell_open("batcher-test");
	struct work first = { 0 }, second = { 0 }, late = { 0 }, after_rest = { 0 };

	ck_assert_ptr_null(batcher_last(&batcher, struct work, node));
	latecomer = &late;
	ck_assert_int_eq(batcher_add(&batcher, call, run, &first.node), 0);
	ck_assert_int_eq(batcher_add(&batcher, call, run, &second.node), 0);
	ck_assert_ptr_eq(batcher_last(&batcher, struct work, node), &second);
	ck_assert_int_eq(cell_event_wait(call, &late.done), 0);
	ck_assert_uint_eq(first.batch, 1);
	ck_assert_uint_eq(second.batch, 1);
	ck_assert_uint_eq(late.batch, 2);

	ck_assert(!batcher.run);
	ck_assert_int_eq(batcher_add(&batcher, call, run, &after_rest.node), 0);
	ck_assert_int_eq(cell_event_wait(call, &after_rest.done), 0);
	ck_assert_uint_eq(after_rest.batch, 3);
	cell_close(call);
}
