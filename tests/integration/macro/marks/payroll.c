/* A cell that puts secret members into a topic, a job and an event. */
#include <cell/cell.h>
#include <cell/events.h>
#include <cell/jobs.h>
#include <cell/json.h>
#include <cell/time.h>

[[cell::service("payroll")]];

struct [[cell::message]] card {
	[[cell::secret]] const char *number;
};

struct [[cell::message, db::table, stream::topic("payees", key = iban)]] payee
{
	[[db::key]] uint64_t id;
	[[db::encrypted]] const char *iban;
	[[cell::secret]] int64_t pin;
	const char *name;
	struct card card;
	cell_time since;
};

struct [[cell::message, events::aggregate]] ledger
{
	int64_t n;
};

struct [[cell::message]] line {
	const char *text;
};

[[events::apply]] static void on_payee(struct ledger *ledger, const struct payee *)
{
	ledger->n++;
}

[[jobs::task(unique = "pay-{iban}")]] static int pay(struct cell_call *,
						     const struct payee *in,
						     struct payee *out)
{
	*out = *in;
	return 0;
}

[[stream::subscribe("payees", group = "picky", retries = 0)]] static int refuse(
	struct cell_call *call, const struct payee *)
{
	return cell_refuse(call, CELL_INVALID_ARGUMENT, "never");
}

[[cell::handler, db::atomic]] static int hire(struct cell_call *call, const struct payee *in)
{
	return payee_put(call, in) ?: payee_publish(call, in) ?: ledger_emit_payee(call, 1, in);
}

[[cell::handler]] static int print(struct cell_call *call, const struct payee *in,
				   struct line *out)
{
	return cell_json_write(&cell_payee_type, in, CELL_JSON_HIDE_SECRETS, cell_arena(call),
			       &out->text, cell_error_slot(call));
}
