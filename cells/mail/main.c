/* mail: queues the mail of programs, and hands it to an SMTP server. */
#include "macros.h"
#include "mailer.h"
#include "smtp.h"

#include <cell/cell.h>
#include <cell/internal/node.h>
#include <cell/internal/state.h>

static void before_drain(struct cell_call *, void *userdata)
{
	struct mailer *mailer = userdata;

	mailer->is_draining = true;
}

static int start(struct mailer *mailer, struct cell_call *call)
{
	const struct {
		const struct cell_service *service;
		const void *handlers;
	} served[] = {
		{ &mail_service, &mailer_rpc },
		{ &mail_admin_service, &mailer_admin },
		{ &ops_checks_service, &mailer_checks },
		{ &ops_eraser_service, &mailer_eraser },
		{ &ops_metrics_service, &mailer_metrics },
	};

	if (!cell_state_folder())
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run mail");
	for (size_t i = 0; i < sizeof served / sizeof *served; i++) {
		const int err =
			cell_serve(call, served[i].service, served[i].handlers, mailer);

		if (err)
			return err;
	}
	cell_limit_large(call, 64 << 20);
	cell_before_drain(call, before_drain, mailer);
	return due_queue_serve(&mailer->queue) ?: cell_provide_kit(call, &mail_kit, NULL) ?: queue_resume(mailer);
}

int main(void)
{
	struct cell_call *call = cell_open(MAIL_CELL);
	struct mailer mailer = { .root = call };
	int err;

	queue_init(&mailer);
	list_init(&mailer.deliveries);
	list_init(&mailer.places.taken);
	list_init(&mailer.password_watches);
	err = smtp_init(call) ?: start(&mailer, call);
	return cell_exit(call, err ?: cell_loop_run(call));
}
