/* ml: runs the models of programs, and trains models on their tables. See cell-ml(8). */
#include "macros.h"
#include "metrics.h"
#include "model/models.h"
#include "train/trainer.h"

#include <cell/cell.h>
#include <cell/internal/health.h>

static void on_health(struct cell_call *call, void *userdata)
{
	const struct trainer *trainer = userdata;

	cell_set_health(call, models_trouble() ?: trainer->trouble.text);
}

static int serve(struct cell_call *call, struct trainer *trainer)
{
	int r = cell_provide_kit(call, &ml_kit, trainer) ?: models_serve(call);

	if (r < 0)
		return r;
	r = trainer_open(trainer, call)
		    ?: cell_serve(call, &ops_metrics_service, &metrics_handlers, trainer);
	if (r < 0)
		return r;
	health_on_ask(call, on_health, trainer);
	r = cell_loop_run(call);
	models_close();
	return r;
}

int main(void)
{
	struct cell_call *call = cell_open("ml");
	struct trainer trainer = { 0 };
	const int exit_code = cell_exit(call, serve(call, &trainer));

	trainer_close(&trainer);
	return exit_code;
}
