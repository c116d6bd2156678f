/* A cell that tells the tests what it reads. */
#include <cell/cell.h>
#include <cell/secret.h>

[[cell::service("shop")]];
[[secret::value(stripe_key = "stripe-key")]];

struct [[cell::message]] seen {
	[[cell::secret]] const char *text;
};

struct [[cell::message]] wish {
	const char *name;
	const char *at;
};

[[cell::handler]] static int key(struct cell_call *call, struct seen *out)
{
	return stripe_key(call, &out->text);
}

/* Asks the cell itself. An error has its Reason in front. */
[[cell::handler]] static int ask(struct cell_call *call, const struct wish *in,
				 struct seen *out)
{
	struct secret_failure failure = { 0 };
	struct secret_value value;
	int err = secret_get(*in->at ? cell_to(call, in->at, 0) : call,
			     &(struct secret_name){ in->name }, &value);

	if (err) {
		(void)cell_error_detail(call, &secret_failure_type, &failure);
		return cell_wrap(cell_error_slot(call), err, "reason %d", failure.reason);
	}
	out->text = cell_arena_strndup(cell_arena(call), (const char *)value.value,
				       value.n_value);
	return 0;
}
