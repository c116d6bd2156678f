#include "reload.h"

#include "core.cell.h"

#include <cell/cell.h>
#include <cell/internal/http/exchange.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <unistd.h>

#define QUERY  "cell-dev-reload"
#define HEADER "cell-dev-instance"

/* It polls, since a stream would hold one of a browser's six connections for each tab. */
static const char script[] =
	"(async ({ src, dataset }) => {\n"
	"  for (let pause = 300; ; ) {\n"
	"    await new Promise((resolve) => setTimeout(resolve, pause));\n"
	"    if (document.hidden) continue;\n"
	"    const reply = await fetch(src, { method: 'HEAD' }).catch(() => null);\n"
	"    const now = reply?.headers.get('" HEADER "');\n"
	"    if (now > 0 && now !== dataset.instance) return location.reload();\n"
	"    pause = now ? 300 : 3000;\n"
	"  }\n"
	"})(document.currentScript);\n";

/* 0 if none is ready. */
static uint64_t newest_instance(struct cell_call *call, const char *cell)
{
	struct core_list_request request = { .cell = cell };
	struct core_instance_page page = { .more = true };
	uint64_t newest = 0;

	while (page.more && core_list_instances(call, &request, &page) == 0) {
		for (size_t i = 0; i < page.n_instances; i++) {
			request.after = page.instances[i].instance;
			if (page.instances[i].state == CORE_INSTANCE_STATE_READY)
				newest = request.after;
		}
	}
	return newest;
}

bool reload_is_asked(const struct exchange *exchange)
{
	return exchange->query && strcmp(exchange->query, QUERY) == 0;
}

int reload_serve(struct cell_call *call, struct exchange *exchange, const char *cell)
{
	char instance[24];
	int r;

	(void)snprintf(instance, sizeof instance, "%" PRIu64, newest_instance(call, cell));
	exchange_add_header(exchange, "cache-control", "no-store");
	r = exchange_set_header(call, exchange, HEADER, instance);
	if (r < 0)
		return r;
	return exchange_reply(call, exchange, 200, "text/javascript", script,
			      sizeof script - 1);
}

bool reload_fits(const struct exchange *exchange, const struct copy *copy, const char *type)
{
	uint8_t first;

	if (exchange->is_head || !starts_with(type, "text/html") ||
	    !starts_with(exchange_header(exchange, "accept") ?: "", "text/html"))
		return false;
	if (copy->bytes)
		first = copy->file.size_bytes ? copy->bytes[0] : 0;
	else if (copy->fd < 0 || pread(copy->fd, &first, 1, 0) != 1)
		return false;
	/* UTF-16 begins with 0xfe or 0xff. */
	return first < 0xfe;
}

/* A browser moves an element behind </html> into the body. */
int reload_serve_page(struct cell_call *call, struct exchange *exchange, const char *cell,
		      const struct copy *copy, const char *type)
{
	const uint64_t size = copy->file.size_bytes;
	char tag[128];
	int r;

	(void)snprintf(tag, sizeof tag,
		       "<script src=\"?" QUERY "\" data-instance=\"%" PRIu64 "\"></script>\n",
		       newest_instance(call, cell));
	exchange_add_header(exchange, "cache-control", "no-store");
	r = exchange_begin(call, exchange, 200, type, size + strlen(tag));
	if (r < 0)
		return r;
	if (copy->bytes)
		r = exchange_write(call, exchange, copy->bytes, size);
	else
		r = exchange_write_file(call, exchange, copy->fd, 0, size);
	if (r == 0)
		r = exchange_write(call, exchange, tag, strlen(tag));
	if (r == 0)
		exchange_end(exchange);
	return r;
}
