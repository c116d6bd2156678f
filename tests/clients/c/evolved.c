/* The client of evolved.proto; with the argument "serve", its server. */
#include "evolved.cell.h"
#include "messages.h"

static int unary(struct cell_call *call, void *self, const struct conformance_request *in,
		 struct conformance_response *out)
{
	struct conformance_values *values = zeros_new(call, sizeof *values);

	(void)self;
	if (!in->values)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the request has no values");
	*values = (struct conformance_values){
		.f_int32 = in->values->f_int32,
		.n_f_string = in->values->n_f_bytes,
		.f_string = in->values->f_bytes,
		.color = CONFORMANCE_VALUES_COLOR_ADDED,
		.n_numbers = in->values->n_numbers,
		.numbers = in->values->numbers,
		.added_varint = UINT64_MAX,
		.added_fixed32 = 1,
		.added_fixed64 = 1,
		.added_child = in->values,
	};
	*out = (struct conformance_response){ .values = values };
	return 0;
}

static int serve(struct cell_call *call)
{
	static const struct conformance_handlers handlers = { .unary = unary };
	int r = cell_serve(call, &conformance_service, &handlers, NULL);

	return r < 0 ? r : cell_loop_run(call);
}

static void execute(struct cell_call *call, const struct conformance_command *command)
{
	struct conformance_response response;
	int r = command->added ? conformance_added(call, command->request, &response)
			       : conformance_unary(call, command->request, &response);
	struct conformance_status status = { cell_status_to_wire(r), cell_error(call)->text };
	struct conformance_report report = { r ? &status : NULL, r ? NULL : &response };

	message_write(call, &conformance_report_type, &report);
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("evolved");
	struct conformance_command command;

	if (argc == 2 && strcmp(argv[1], "serve") == 0)
		return cell_exit(call, serve(call));
	while (message_read(call, &conformance_command_type, &command))
		execute(cell_to(call, command.cell, 0), &command);
	return cell_exit(call, 0);
}
