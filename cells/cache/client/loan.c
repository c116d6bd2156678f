/* A borrow is a get, so transactions, locks and the versions of rows work as in one. */
#include "loan.h"

#include "image.h"

#include <cell/cell.h>
#include <stdlib.h>

/* A call that holds more gets copies, which a rewind can free. */
#define LOANS_MAX       256
#define LOANS_MAX_BYTES (16 << 20)

struct memo_loan {
	size_t n_refs, size_bytes;
	const struct borrower *last; /* it has a reference already; or NULL */
	max_align_t row[];           /* the struct, and then what it points to */
};

struct borrower {
	const void *wanted; /* the ret_row of the get that is a borrow */
	const void *lent;   /* the answer of that get, if it is a loan */
	size_t n_loans, size_bytes;
	struct memo_loan *loans[LOANS_MAX];
};

/* A row may have secrets. */
static void loan_unref(struct memo_loan *loan)
{
	if (--loan->n_refs)
		return;
	explicit_bzero(loan, loan->size_bytes);
	free(loan);
}

static void on_end(void *state)
{
	struct borrower *borrower = state;

	for (size_t i = 0; i < borrower->n_loans; i++) {
		if (borrower->loans[i]->last == borrower)
			borrower->loans[i]->last = NULL;
		loan_unref(borrower->loans[i]);
	}
}

static const struct cell_slot borrower_slot = { .size = sizeof(struct borrower),
						.on_end = on_end };

void memo_loan_on_drop(struct memo_store *entries, struct memo_entry *entry)
{
	const struct memo_row *row = memo_value(entry);

	if (!(entry->mark & MEMO_HAS_LOAN))
		return;
	entries->outside_bytes -= row->loan->size_bytes;
	loan_unref(row->loan);
}

/* False if LOAN is too small. Its arena may not grow. */
static bool loan_fill(struct memo_loan *loan, const struct cell_table *table,
		      struct memo_entry *entry)
{
	const struct memo_row *row = memo_value(entry);
	const struct cell_bytes bytes = { .at = (const uint8_t *)row->words,
					  .len = entry->len - sizeof *row };
	struct cell_arena arena = { .at = (uint8_t *)loan->row +
					  memo_image_head(table->row_size) *
						  sizeof(uintptr_t),
				    .end = (uint8_t *)loan + loan->size_bytes,
				    .limit_bytes = 1 };

	if (entry->mark & MEMO_IS_IMAGE)
		return memo_image_copy(row->words, bytes.len, loan->row, table->row_size,
				       &arena);
	return cell_table_decode_in(&arena, table, bytes, loan->row) == 0;
}

/* A row's lists may be larger than their encoding. NULL if it needs more than MAX_BYTES. */
static struct memo_loan *loan_new(const struct cell_table *table, struct memo_entry *entry,
				  size_t max_bytes)
{
	size_t size = sizeof(struct memo_loan) + table->row_size + entry->len +
		      (table->n_columns + 1) * CELL_ARENA_ALIGN;

	for (; size <= max_bytes; size *= 2) {
		struct memo_loan *loan = calloc(1, size);

		if (!loan)
			return NULL;
		loan->n_refs = 1;
		loan->size_bytes = size;
		if (loan_fill(loan, table, entry))
			return loan;
		loan_unref(loan);
	}
	return NULL;
}

static bool has_room(const struct borrower *borrower)
{
	return borrower->n_loans < LOANS_MAX && borrower->size_bytes < LOANS_MAX_BYTES;
}

bool memo_loan_offer(struct memo *memo, struct cell_call *call,
		     const struct cell_table *table, struct memo_entry *entry,
		     const void *ret_row)
{
	struct borrower *borrower = cell_slot_find(call, &borrower_slot);
	struct memo_row *row = memo_value(entry);
	struct memo_loan *loan = row->loan;
	const bool is_new = !loan;

	if (!borrower || borrower->wanted != ret_row)
		return false;
	if (loan && loan->last == borrower) {
		borrower->lent = loan->row;
		return true;
	}
	if (!has_room(borrower))
		return false;
	if (is_new)
		loan = loan_new(table, entry, memo->entries.limit_bytes / 4);
	if (!loan)
		return false;
	loan->n_refs++;
	loan->last = borrower;
	borrower->loans[borrower->n_loans++] = loan;
	borrower->size_bytes += loan->size_bytes;
	borrower->lent = loan->row;
	if (is_new) {
		row->loan = loan;
		entry->mark |= MEMO_HAS_LOAN;
		memo_charge(&memo->entries, loan->size_bytes);
	}
	return true;
}

static int copy_get(struct cell_call *call, const struct cell_table *table, const void *row,
		    const void **ret_row)
{
	void *copy = cell_arena_alloc(cell_arena(call), table->row_size);

	if (!copy)
		return cell_fail(cell_error_slot(call), -ENOMEM, "a row of %s", table->name);
	*ret_row = memcpy(copy, row, table->row_size);
	return 0;
}

int cell_cache_borrow(struct cell_call *call, const struct cell_table *table, void *row,
		      const void **ret_row)
{
	struct borrower *borrower = NULL;
	const void *lent = NULL;
	int r;

	/* The results of a branch outlive its slots, so it gets a copy. */
	if (!cell_call_is_branch(call))
		borrower = cell_slot_get(call, &borrower_slot);
	if (borrower)
		borrower->wanted = row;
	r = cell_table_get(call, table, 0, row, row);
	if (borrower) {
		lent = cell_steal(&borrower->lent);
		borrower->wanted = NULL;
	}
	if (r < 0)
		return r;
	if (!lent)
		return copy_get(call, table, row, ret_row);
	*ret_row = lent;
	return 0;
}
