#include "list.h"

#include "../door.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

static void site_describe(const struct sites *sites, const struct site *site,
			  struct cell_arena *arena, struct http_site_info *info)
{
	const struct issued *issued = &site->issued;
	const char *trouble = site_trouble(sites, site, arena);
	char name[ORDER_NAME_SIZE];

	if (sites->trouble.code)
		trouble = sites->trouble.text;
	info->state = trouble ? trouble : "valid";
	info->has_trouble = trouble;
	info->expires_ms = (uint64_t)issued->not_after_s * 1000;
	info->secret =
		cell_arena_strdup(arena, order_secret_name(name, plan_id(&site->spec)));
	if (site->is_due)
		info->next_order_ms = site->attempt.retry_ms;
	else
		info->next_order_ms =
			(uint64_t)plan_renewal_s(issued->not_before_s, issued->not_after_s) *
			1000;
}

static struct http_site_info host_describe(const struct sites *sites,
					   const struct site_spec *spec,
					   struct cell_arena *arena)
{
	struct http_site_info info = { .host = spec->host, .directory = spec->directory };
	const struct site *site = sites_find(sites, spec->host);

	if (site) {
		site_describe(sites, site, arena, &info);
	} else if (!spec->directory) {
		info.state = spec->is_reserved ? "no certificate: public CAs refuse this name"
					       : "no certificate: acme is off";
	} else {
		info.has_trouble = sites->trouble.code;
		info.state = info.has_trouble ? sites->trouble.text
					      : "no certificate here: this node is no server";
	}
	return info;
}

static int by_host(const void *a, const void *b)
{
	const struct http_site_info *x = a, *y = b;

	return strcmp(x->host, y->host);
}

int sites_list(const struct door *door, struct cell_call *call, struct http_site_list *out)
{
	const struct route_table *table = door->table;
	struct cell_arena *arena = cell_arena(call);
	struct http_site_info *all =
		cell_arena_calloc(arena, table->n_hosts + 1, sizeof *all);

	if (!all)
		return no_memory(cell_error_slot(call), "%zu hosts", table->n_hosts);
	for (size_t i = 0; i < table->n_hosts; i++)
		all[i] = host_describe(&door->sites, &table->hosts[i].spec, arena);
	qsort(all, table->n_hosts, sizeof *all, by_host);
	*out = (struct http_site_list){ .n_sites = table->n_hosts, .sites = all };
	return 0;
}
