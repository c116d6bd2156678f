/* The cell of tally.proto. Its label is $LABEL, unless another file defines tally_label(). */
#include <cell/cell.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <tally.cell.h>
#include <unistd.h>

const char *tally_label(void);

__attribute__((weak)) const char *tally_label(void)
{
	return getenv("LABEL");
}

static int add(struct cell_call *call, void *self, const struct tally_mark *in,
	       struct tally_count *out)
{
	const int *fd = self;

	(void)in;
	if (write(*fd, "|", 1) != 1)
		return cell_refuse(call, -errno, "cannot count");
	*out = (struct tally_count){ .total = (uint32_t)lseek(*fd, 0, SEEK_CUR),
				     .label = tally_label() };
	return 0;
}

static int add_each(struct cell_call *call, void *self, struct tally_mark_source *in,
		    struct tally_count_sink *out)
{
	const struct tally_mark *mark;
	struct tally_count count;
	int err = 0;

	while (!err && (mark = tally_mark_recv(in))) {
		err = add(call, self, mark, &count);
		if (!err)
			err = tally_count_send(out, &count);
	}
	return err;
}

int main(void)
{
	static const struct tally_handlers handlers = { .add = add, .add_each = add_each };
	int fd = open("/state/marks", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	struct cell_call *call = cell_open("tally");
	int err = tally_label() ? cell_serve(call, &tally_service, &handlers, &fd)
				: cell_refuse(call, CELL_FAILED_PRECONDITION, "no label");

	return cell_exit(call, err ? err : cell_loop_run(call));
}
