/* A program with a coord of its own, which has only Admit, as those of older releases. */
#include <cell/cell.h>
#include <cell/outbox.h>
#include <stdio.h>

[[cell::service("coord")]];

struct [[cell::message]] request { const char *name; uint32_t limit; };

static unsigned asked;

[[cell::handler]]
static int admit(struct cell_call *call, const struct request *in)
{
	return ++asked <= in->limit ? 0 : cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no more");
}

int main(void)
{
	struct cell_call *call = cell_open("old");
	unsigned passed = 0;

	/* The limit also holds for a function whose own calls go to the outbox. */
	for (int i = 0; i < 150; i++)
		passed += cell_coord_admit(cell_after_commit(call), 100, 1000, "any") == 0 && !cell_error(call)->code;
	printf("%u passed, %u asked: %s\n", passed, asked, cell_error(call)->text);
	return cell_exit(call, 0);
}
