/* A cell that uses each kind of outside server, for the stories of copies. */
#include <cell/blob.h>
#include <cell/cell.h>
#include <cell/egress.h>
#include <cell/jobs.h>
#include <cell/mail.h>
#include <cell/payment.h>
#include <string.h>

[[cell::service("club")]];
[[payment::stripe(key = "stripe-key")]];
[[blob::bucket("cards", max = "1M")]];
[[egress::client(partner = "PARTNER")]];

struct [[cell::message]] person {
	const char *name;
};

struct [[cell::message, mail::template("due.txt")]] due {
	const char *name;
};

struct [[postgres::table]] member {
	[[postgres::key]] const char *name;
};

[[cell::handler]]
static int enrol(struct cell_call *call, const struct person *in)
{
	return member_put(call, &(struct member){ .name = in->name })
		       ?: cards_put(call, in->name, in->name, strlen(in->name), "text/plain");
}

[[cell::handler]]
static int charge(struct cell_call *call, const struct person *in)
{
	const struct payment_request fee = {
		.reference = in->name, .amount = 5, .currency = "EUR", .method = "pm_card_visa"
	};

	return payment_charge(call, &fee, NULL);
}

[[cell::handler]]
static int tell(struct cell_call *call)
{
	return partner_get(call, "/v1/refunds?limit=1", NULL, &(struct egress_reply){ 0 });
}

[[cell::handler]]
static int write_to(struct cell_call *call, const struct person *in)
{
	return due_send(call, "member@example.org", &(struct due){ .name = in->name });
}

[[jobs::every("5s")]]
static int remind(struct cell_call *call)
{
	return due_send(call, "reminded@example.org", &(struct due){ .name = "all" });
}
