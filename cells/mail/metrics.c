#include "mailer.h"
#include "state.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct mailer *mailer = self;
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err || !mailer->store.mails)
		return err;
	SAMPLE(&samples, COUNTER, "mail_attempts_total",
	       "Attempts of this node to send a mail.", mailer->n_attempts);
	for (enum mail_state state = MAIL_STATE_WAITING; state <= MAIL_STATE_FORGOTTEN;
	     state++) {
		uint64_t n;

		err = store_count(&mailer->store, call, state, &n);
		if (err)
			return err;
		SAMPLE(&samples, GAUGE, "mail_messages",
		       "Mails of the mesh that have not expired.", n, "state",
		       state_name(state));
	}
	return samples.err;
}

const struct ops_metrics_handlers mailer_metrics = { .collect = collect };
