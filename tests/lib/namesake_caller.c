/*
 * usage: namesake_caller CELL
 * Calls CELL as a user's stub would, and then with a stub of the shipped cell stream. Prints
 * a line for each outcome.
 */
#include <cell/call.h>
#include <greeter.cell.h>
#include <stdio.h>
#include <stream.cell.h>

int main(int argc, char **argv)
{
	const struct greeter_hello request = { .name = "Ada" };
	struct greeter_greeting reply;
	struct stream_topic_list topics;
	struct cell_call *call, *to;

	if (argc != 2)
		return 2;
	call = cell_open("namesake-caller");
	to = cell_to(call, argv[1], 0);
	if (greeter_greet(to, &request, &reply) < 0)
		puts(cell_error(call)->text);
	else
		puts("greeted");
	if (stream_topics(to, &(struct stream_name){ 0 }, &topics) < 0)
		puts(cell_error(call)->text);
	cell_close(call);
	return 0;
}
