/* Calls two cells and a web server. $CHANGE makes it differ from its recording. */
#include "expect.h"

#include <cell/egress.h>
#include <cell/test.h>

[[test::program]];
[[cell::remote(payment = "payment", greeter = "greeter")]];
[[egress::client(web = "http://127.0.0.1:PORT")]];

static bool changes(const char *what)
{
	return strcmp(getenv("CHANGE") ?: "", what) == 0;
}

static void buy(struct cell_call *call)
{
	const struct payment_item items[] = { { "tea", 1 }, { "pot", changes("field") ? 4 : 3 } };
	const struct payment_order order = { 450, "4242-4242", 2, items };
	struct payment_receipt receipt;
	cell_time key = cell_time_now();
	int err = payment_charge(cell_with_key(call, &key, sizeof key), &order, &receipt);

	printf("%s\n", err ? "failed" : receipt.text);
	key += changes("key");
	err = payment_charge(cell_with_key(call, &key, sizeof key), &(struct payment_order){ 0 }, &receipt);
	printf("%s %s\n", cell_status_name(err), cell_error(call)->text);
}

static void fetch(struct cell_call *call)
{
	const struct egress_header header = { "Authorization", "Bearer sesame" };
	struct egress_reply reply;

	EXPECT(web_get(call, "/rate.txt", &(struct egress_request){ .n_headers = 1, .headers = &header }, &reply) == 0);
	printf("%u %s %.*s", reply.status, cell_egress_header(&reply, "content-type"), (int)reply.n_body, reply.body);
}

int main(void)
{
	struct cell_call *call = cell_open("taped");
	struct greeter_greeting greeting;

	buy(call);
	if (changes("failure"))
		return 1;
	fetch(call);
	for (int n = changes("fewer") ? 0 : changes("more") ? 2 : 1; n > 0; n--)
		if (greeter_greet(call, &(struct greeter_hello){ .name = "Ada" }, &greeting) == 0)
			printf("%s\n", greeting.text);
	if (changes("stream"))
		(void)payment_history(call);
	return cell_exit(call, 0);
}
