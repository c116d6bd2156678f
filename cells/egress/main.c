/* egress: HTTP requests for cells without a network. */
#include "egress.h"

#include <cell/cell.h>
#include <cell/internal/health.h>

static void on_health(struct cell_call *call, void *web)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct proxy proxy;

	if (proxy_read(call, &proxy) < 0)
		cell_set_health(call, cell_error(call)->text);
	else
		cell_set_health(call, proxy.url ? web_proxy_trouble(web) : NULL);
	cell_rewind(call, mark);
}

int main(void)
{
	struct cell_call *call = cell_open("egress");
	struct egress egress = { 0 };
	int err = web_open(&egress.web, call), exit_code;

	health_on_ask(call, on_health, egress.web);
	cell_limit_large(call, 128 << 20);
	err = err ? err : cell_serve(call, &egress_service, &egress_handlers, &egress);
	err = err ? err : cell_serve(call, &egress_tcp_service, &egress_tcp_handlers, &egress);
	err = err ? err : cell_provide_macros(call, &egress_provider, NULL);
	err = err ? err : cell_loop_run(call);
	web_close(egress.web);
	exit_code = cell_exit(call, err);
	egress_deinit(&egress);
	return exit_code;
}
