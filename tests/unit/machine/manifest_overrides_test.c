#include <cell/internal/manifest.h>

#include <cell/cell.h>
#include <sys/stat.h>

#include "scratch.h"
#include "test.h"

static struct cell_manifest *manifest;
static struct cell_error err;

static void setup(void)
{
	scratch_enter();
	ck_assert_int_eq(mkdir("a.cell.d", 0700), 0);
	file_put("a.cell", "[cell]\nexec = prog -v\ninstances = 2\n[uses]\nb = app\n"
			   "[serves]\nuid = any 7\nremote = n1/*\n[limits]\nmemory = 64M\n");
}

static void teardown(void)
{
	cell_manifest_free(manifest);
	scratch_teardown();
}

static int load(void)
{
	return cell_manifest_read_overridden(&manifest, "a.cell", ".", &err);
}

#define IN_FOLDER .before = setup, .after = teardown

TEST(values_replace_and_lists_add_in_the_order_of_names, IN_FOLDER)
{
	struct cell_channels uses;

	file_put("a.cell.d/2.conf", "[limits]\nmemory = 2G\n[cell]\nexec = other\n");
	file_put("a.cell.d/1.conf",
		 "[limits]\nmemory = 1G\n[serves]\nremote = n2/x\n[uses]\nb = ops\n");
	file_put("a.cell.d/3.conf~", "not read");
	ck_assert_ok(load(), &err);
	ck_assert_uint_eq(manifest->memory_bytes, UINT64_C(2) << 30);
	ck_assert(manifest->n_exec == 1 && !manifest->exec[1] && manifest->instances == 2);
	ck_assert_str_eq(manifest->program, "./other");
	ck_assert(cell_manifest_serves_remote(manifest, "n1", "y"));
	ck_assert(cell_manifest_serves_remote(manifest, "n2", "x"));
	uses = cell_manifest_uses(manifest, "b", false);
	ck_assert(cell_channels_has(&uses, CELL_CHANNEL_APP) &&
		  cell_channels_has(&uses, CELL_CHANNEL_OPS));
}

TEST(an_empty_value_clears_a_list, IN_FOLDER)
{
	struct cell_channels uses;

	file_put("a.cell.d/1.conf",
		 "[serves]\nuid =\nremote =\nremote = n2/*\n[uses]\nb =\n");
	ck_assert_ok(load(), &err);
	ck_assert(!cell_manifest_serves_uid(manifest, 7) &&
		  !cell_manifest_serves_uid(manifest, 8));
	ck_assert(!cell_manifest_serves_remote(manifest, "n1", "x"));
	ck_assert(cell_manifest_serves_remote(manifest, "n2", "x"));
	uses = cell_manifest_uses(manifest, "b", false);
	ck_assert(cell_channels_is_empty(&uses));
}

static const char *const wrong[][2] = {
	{ "[cell]\nname = b\n", "./a.cell.d/1.conf:2:1: an override cannot change" },
	{ "[deploy]\nmin = 2\n", "./a.cell.d/1.conf:1:1: an override is for one node" },
	{ "[limits]\nmemory =\n", "./a.cell.d/1.conf:2:9: 'memory' has no value" },
	{ "[limits]\nmemory = 1G\nmemory = 2G\n",
	  "./a.cell.d/1.conf:3:1: 'memory' is on line 2" },
	{ "remote = */*\n", "./a.cell.d/1.conf:1:1: this line comes before" },
	{ "\n[cell]\nmax-instances = 1\n", "./a.cell.d/1.conf:3:1: max-instances 1 is less" },
	{ "[cell]\nsingleton = yes\n", "a.cell:3:1: a singleton with 2" },
};

TEST(a_mistake_is_named_in_its_own_file, IN_FOLDER, .times = sizeof wrong / sizeof *wrong)
{
	file_put("a.cell.d/1.conf", wrong[_i][0]);
	ck_assert_int_eq(load(), CELL_INVALID_ARGUMENT);
	ck_assert_msg(!strncmp(err.text, wrong[_i][1], strlen(wrong[_i][1])), "%s", err.text);
}

TEST(the_stamp_follows_the_files, IN_FOLDER)
{
	uint64_t first;

	ck_assert_uint_eq(cell_manifest_overrides_stamp(".", "a"), 0);
	file_put("a.cell.d/1.conf", "[cell]\n");
	first = cell_manifest_overrides_stamp(".", "a");
	ck_assert(first != 0 && cell_manifest_overrides_stamp(".", "a") == first);
	file_put("a.cell.d/1.conf", "[serves]\n");
	ck_assert_uint_ne(cell_manifest_overrides_stamp(".", "a"), first);
}
