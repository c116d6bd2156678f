/* Customers that have a home. Each handler says where it has run. */
#include <cell/cell.h>
#include <core.cell.h>
#include <stdio.h>

#ifndef VERSION
#define VERSION 1
#endif

[[cell::service("crm")]];

struct [[db::table(replicate = "sharded", key = id, home = region)]] customer {
	[[db::key]] uint64_t id;
	[[db::key]] const char *region;
	int64_t cents;
};

struct [[cell::message]] who {
	const char *region;
	uint64_t id;
	uint32_t reads;
};

struct [[cell::message]] where {
	const char *node;
	uint32_t version;
};

static char node[64];

[[cell::start]]
static int start(struct cell_call *call)
{
	struct core_node_status status;
	int err = core_status(call, &status);

	if (!err)
		(void)snprintf(node, sizeof node, "%s", status.node);
	return err;
}

static int answer(struct cell_call *call, const struct who *in, struct where *out)
{
	struct customer customer;
	int err = 0;

	for (uint32_t i = 0; !err && i < in->reads; i++)
		err = customer_get(call, in->id, in->region, &customer);
	*out = (struct where){ .node = node, .version = VERSION };
	return err;
}

/* The customers from 1 to in->id. */
[[cell::handler]]
static int fill(struct cell_call *call, const struct who *in)
{
	int err = 0;

	for (uint64_t id = 1; !err && id <= in->id; id++)
		err = customer_put(call,
				   &(struct customer){ .id = id, .region = in->region });
	return err;
}

[[cell::handler, place::near(data = "customer:{id}"),
  http::get("/beside/{region}/{id}", public = true)]]
static int beside(struct cell_call *call, const struct who *in, struct where *out)
{
	return answer(call, in, out);
}

[[cell::handler, place::near(caller), http::get("/closest/{region}/{id}", public = true)]]
static int closest(struct cell_call *call, const struct who *in, struct where *out)
{
	return answer(call, in, out);
}
