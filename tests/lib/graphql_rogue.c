/*
 * A faulty cell graphql, for tests of the door. It takes a query as orders, and answers with
 * the outcome of its last call: {"status": 0, "reply": "TEXT"}.
 *
 *	call FIELD [REQUEST]   ask for a resolver, by its name or number; REQUEST is in hex
 *	often FIELD            ask for it 1,001 times
 *	subscribe FIELD        end with a subscription to it
 *	late FIELD             ask for it after the result
 *	die FIELD              ask for it, and exit
 *	direct                 call the cell shop without the door
 *
 * With the argument "old" it serves nothing, as that cell of an older release.
 */
#include "graphql.cell.h"

#include <cell/cell.h>
#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FIELDS_MAX 100

static char names[FIELDS_MAX][64];
static uint32_t n_names;

static int load(struct cell_call *, void *, struct graphql_graph_part_source *in,
		struct graphql_verdict *)
{
	const struct graphql_graph_part *part;

	n_names = 0;
	while ((part = graphql_graph_part_recv(in)))
		for (size_t i = 0; i < part->n_fields && n_names < FIELDS_MAX; i++)
			(void)snprintf(names[n_names++], sizeof *names, "%s",
				       part->fields[i].name);
	return 0;
}

static uint32_t field_find(const char *name)
{
	for (uint32_t i = 0; i < n_names; i++)
		if (strcmp(names[i], name) == 0)
			return i;
	return (uint32_t)strtoul(name, NULL, 10);
}

static int response_send(struct cell_call *call, struct graphql_output_sink *out,
			 const struct graphql_outcome *outcome)
{
	char text[256] = "";
	const char *json;

	for (size_t i = 0; i < outcome->n_reply && i + 1 < sizeof text; i++)
		text[i] = isalnum(outcome->reply[i]) ? (char)outcome->reply[i] : '.';
	json = cell_arena_printf(cell_arena(call), "{\"status\":%u,\"reply\":\"%s\"}",
				 outcome->status, text);
	if (!json)
		return -ENOMEM;
	return graphql_output_send(out, &(struct graphql_output){
						.result = &(struct graphql_result){
							.json = (const uint8_t *)json,
							.n_json = strlen(json) } });
}

/* NULL if the door has ended the stream. */
static const struct graphql_outcome *ask(struct graphql_input_source *in,
					 struct graphql_output_sink *out,
					 struct graphql_call *wanted)
{
	const struct graphql_input *input;

	if (graphql_output_send(out, &(struct graphql_output){ .call = wanted }) < 0)
		return NULL;
	input = graphql_input_recv(in);
	return input ? input->outcome : NULL;
}

static int direct_call(struct cell_call *call, struct graphql_output_sink *out)
{
	static struct cell_ref shop = { .cell = "shop" };
	struct cell_bytes reply;
	int r = cell_invoke_bytes(call, &shop, CELL_CHANNEL_HTTP, "cell.ops.v1.Ops/Schema",
				  NULL, 0, &reply.at, &reply.len);

	return response_send(call, out,
			     &(struct graphql_outcome){ .status = cell_status_to_wire(r) });
}

static int execute(struct cell_call *call, void *, struct graphql_input_source *in,
		   struct graphql_output_sink *out)
{
	const struct graphql_input *first = graphql_input_recv(in);
	char verb[16] = "", name[64] = "", hex[128] = "", query[256];
	const struct graphql_outcome *outcome;
	uint8_t request[64];
	struct graphql_call wanted = { .request = request, .is_last = true };
	int r = 0;

	if (!first || !first->request || !n_names)
		return CELL_NOT_FOUND;
	(void)snprintf(query, sizeof query, "%.*s", (int)first->request->n_query,
		       (const char *)first->request->query);
	(void)sscanf(query, "%15s %63s %127s", verb, name, hex);
	wanted.field = field_find(name);
	if (sodium_hex2bin(request, sizeof request, hex, strlen(hex), NULL, &wanted.n_request,
			   NULL) < 0)
		return CELL_INVALID_ARGUMENT;
	if (strcmp(verb, "direct") == 0)
		return direct_call(call, out);
	if (strcmp(verb, "subscribe") == 0)
		return graphql_output_send(out,
					   &(struct graphql_output){
						   .result = &(struct graphql_result){
							   .ending = GRAPHQL_ENDING_SUBSCRIBE,
							   .subscription = &wanted } });
	if (strcmp(verb, "late") == 0)
		r = response_send(call, out, &(struct graphql_outcome){ 0 });
	outcome = ask(in, out, &wanted);
	for (int i = 0; outcome && i < GRAPHQL_LIMIT_CALLS && strcmp(verb, "often") == 0; i++)
		outcome = ask(in, out, &wanted);
	if (strcmp(verb, "die") == 0)
		_exit(1);
	return r < 0 || !outcome ? r : response_send(call, out, outcome);
}

int main(int argc, char **argv)
{
	static const struct graphql_handlers handlers = { .load = load, .execute = execute };
	struct cell_call *call = cell_open("graphql");
	int err = 0;

	if (argc < 2 || strcmp(argv[1], "old") != 0)
		err = cell_serve(call, &graphql_service, &handlers, NULL);
	return cell_exit(call, err ?: cell_loop_run(call));
}
