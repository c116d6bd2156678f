#include <cell/cell.h>
#include <cell/internal/manifest.h>

#include "test.h"

static int parse(struct cell_manifest **manifest, const char *text, struct cell_error *err)
{
	return cell_manifest_parse(manifest, text, strlen(text), "shop.cell", err);
}

TEST(a_port_makes_a_hosted_cell_with_a_loopback)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;
	struct cell_error err;

	ck_assert_ok(parse(&manifest,
			   "[cell]\nport = h2c\n[uses]\nredis = tcp:6379\n[serves]\n"
			   "prefix = /a /b/c\nguard = /a\nguard = /b/c/d staff,admin\n",
			   &err),
		     &err);
	ck_assert(cell_manifest_is_hosted(manifest) && manifest->has_loopback);
	ck_assert_uint_eq(manifest->uses[0].tcp_port, 6379);
	ck_assert(cell_channels_has(&manifest->uses[0].channels, 0));
	ck_assert_uint_eq(manifest->n_prefixes, 2);
	ck_assert_uint_eq(manifest->n_guards, 2);
	ck_assert_str_eq(manifest->guards[1], "/b/c/d staff admin");
}

TEST(refuses_what_would_have_no_effect_or_be_open)
{
#define HTTP "[cell]\nport = http\n[serves]\n"
	static const struct {
		const char *text, *message;
	} wrong[] = {
		{ "[cell]\nport = tcp\nhealth = /up\n",
		  "3:1: health: it needs `port = http`" },
		{ "[serves]\nguard = /admin\n", "2:1: guard: it needs `port = http`" },
		{ "[cell]\nport = http\nhealth = up\n", "'up' is not a path" },
		{ HTTP "prefix = /a/\n", "'/a/' must begin with a path" },
		{ HTTP "duplex = talk\n", "'talk' must begin with a path" },
		{ "[serves]\nduplex = /talk\n", "2:1: duplex: it needs `port = http`" },
		{ HTTP "needs-length = maybe\n", "needs-length" },
		{ "[serves]\nneeds-length = no\n",
		  "2:1: needs-length: it needs `port = http`" },
		{ HTTP "guard = /a/../b\n", "'/a/../b' must begin with a path" },
		{ HTTP "guard = /admin/*\n", "'/admin/*' must begin with a path" },
		{ HTTP "guard = /a /b\n", "give each path a line of its own" },
		{ HTTP "guard = /a x\nguard = /A y\n", "'/A' has a guard already" },
		{ "[uses]\nredis = tcp\n", "as in tcp:11211" },
		{ "[uses]\nredis = tcp:80\n", "from 1024 to 65535" },
		{ "[uses]\nredis = tcp:6379\n[sandbox]\nnetwork = host\n",
		  "2:1: redis: tcp:6379 would be open" },
	};

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
		struct cell_manifest *manifest = NULL;
		struct cell_error err;

		ck_assert_int_eq(parse(&manifest, wrong[i].text, &err),
				 CELL_INVALID_ARGUMENT);
		ck_assert_msg(strstr(err.text, wrong[i].message), "%s", err.text);
	}
}
