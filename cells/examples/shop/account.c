/* Customers see their purchases, get all their data, and have it erased. */
#include "shop.h"

#include <cell/security.h>
#include <string.h>

struct [[cell::message]] customer_id {
	const char *id;
};

struct [[cell::message]] history {
	size_t n_purchases;
	struct purchase *purchases;
};

struct [[cell::message]] download {
	size_t n_json;
	[[http::raw, cell::secret]] const uint8_t *json;
};

int customer_save(struct cell_call *call)
{
	const struct customer customer = {
		.id = auth_user(call),
		.name = auth_name(call) ?: "",
		.email = auth_email(call) ?: "",
	};

	return customer_put(call, &customer);
}

[[db::query("SELECT * FROM purchase WHERE customer = $1 ORDER BY placed_at DESC LIMIT 100")]]
int purchases_of(struct cell_call *call, const char *customer, size_t *ret_n,
		 struct purchase **ret_rows);

/* The newest purchases. auth::owner admits only the user whom the request names. */
[[cell::handler(idempotent = true), http::get("/customers/{id}/purchases"), auth::owner(id)]]
static int my_purchases(struct cell_call *call, const struct customer_id *in, struct history *out)
{
	return purchases_of(call, in->id, &out->n_purchases, &out->purchases);
}

/* All that the shop holds of the customer: rows, messages, mail and audit entries. */
[[cell::handler, http::get("/customers/{id}"), auth::owner(id)]]
static int my_data(struct cell_call *call, const struct customer_id *in, struct download *out)
{
	const char *subject = cell_arena_printf(cell_arena(call), "shop/customer:%s", in->id);
	const char *json;
	int err;

	if (!subject)
		return -ENOMEM;
	err = cell_security_export(call, subject, CELL_SECURITY_JSON, &json);
	if (err == CELL_NOT_FOUND) /* a user who has never bought */
		json = "{}";
	else if (err)
		return err;
	*out = (struct download){ .json = (const uint8_t *)json, .n_json = strlen(json) };
	return 0;
}

/* Destroy the customer's key. The rows stay, and their personal members read as empty. */
[[cell::handler, http::delete("/customers/{id}"), auth::owner(id),
  audit::log("customer_left", subject = "customer:{id}"), analytics::track("left")]]
static int forget_me(struct cell_call *call, const struct customer_id *in)
{
	const char *subject = cell_arena_printf(cell_arena(call), "shop/customer:%s", in->id);
	int err;

	if (!subject)
		return -ENOMEM;
	err = cell_security_forget(call, subject);
	return err == CELL_NOT_FOUND ? 0 : err;
}
