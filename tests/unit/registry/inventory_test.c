#include "registry/bundle/inventory.h"

#include "registry/bundle/needs.h"
#include "test.h"

#include <cell/internal/encode.h>
#include <string.h>

#define FOLDER(name)                                                                         \
	{                                                                                    \
		.path = (name), .mode = TREE_FOLDER                                          \
	}
#define EMPTY(name)                                                                          \
	{                                                                                    \
		.path = (name), .mode = TREE_FILE                                            \
	}
#define LINK(name, to)                                                                       \
	{                                                                                    \
		.path = (name), .mode = TREE_LINK, .target = (to)                            \
	}
#define ENTRIES(...)                                                                         \
	.entries = (struct registry_entry[]){ __VA_ARGS__ },                                 \
	.n_entries = sizeof((struct registry_entry[]){ __VA_ARGS__ }) /                      \
		     sizeof(struct registry_entry)
#define MANIFEST(text) .manifest = (const uint8_t *)(text), .n_manifest = sizeof(text) - 1
#define CONTENT(...)   ((struct registry_inventory){ __VA_ARGS__ })

static struct inventory inventory;
static struct cell_error error;

static int parse(struct registry_inventory content)
{
	content.format = content.format ?: INVENTORY_FORMAT;
	content.cell = content.cell ?: "hello";
	if (!content.manifest) {
		content.manifest = (const uint8_t *)"[cell]\n";
		content.n_manifest = strlen("[cell]\n");
	}
	return inventory_parse(message_encode(memory_arena(), &registry_inventory_type,
					      &content),
			       &inventory, &error);
}

static void says(int r, const char *text)
{
	ck_assert_msg(r < 0 && strstr(error.text, text), "%d, '%s'; wanted '%s'", r,
		      error.text, text);
}

TEST(no_path_leaves_the_bundle)
{
	ck_assert_int_eq(parse(CONTENT(ENTRIES(FOLDER("a"), EMPTY("a.b"), EMPTY("a/..b")))),
			 0);
	says(parse(CONTENT(ENTRIES(EMPTY("../x")))), "'../x' is not below");
	says(parse(CONTENT(ENTRIES(EMPTY("/x")))), "'/x' is not below");
	says(parse(CONTENT(ENTRIES(EMPTY("")))), "'' is not below");
	says(parse(CONTENT(ENTRIES(FOLDER("a"), FOLDER("a/..")))), "'a/..' is not below");
	says(parse(CONTENT(ENTRIES(EMPTY("a\nb")))), "control character");
	says(parse(CONTENT(ENTRIES(LINK("a", "/usr/lib"), EMPTY("a/x")))), "not in a folder");
	says(parse(CONTENT(ENTRIES(FOLDER("a"), LINK("a", "/usr/lib")))), "occurs twice");
}

TEST(a_link_stays_inside_or_points_into_usr)
{
	ck_assert_int_eq(parse(CONTENT(ENTRIES(FOLDER("a"), LINK("a/b", "../c"),
					       LINK("c", "/usr/bin/python3")))),
			 0);
	says(parse(CONTENT(ENTRIES(LINK("a", "..")))), "the link 'a'");
	says(parse(CONTENT(ENTRIES(LINK("a", "/usrx/b")))), "the link 'a'");
	says(parse(CONTENT(ENTRIES(LINK("a", "")))), "the link 'a'");
	says(parse(CONTENT(ENTRIES(LINK("a", "."), LINK("b", "a/..")))), "the link 'b'");
}

TEST(sizes_and_kinds_must_fit)
{
	static const uint8_t hashes[2 * PIECE_HASH_BYTES];
	struct registry_entry entry = { .path = "a",
					.mode = TREE_FILE,
					.size_bytes = PIECE_BYTES + 1,
					.hashes = hashes,
					.n_hashes = sizeof hashes };

	ck_assert_int_eq(parse(CONTENT(ENTRIES(entry))), 0);
	ck_assert_uint_eq(inventory.pieces[1].place.size_bytes, 1);
	entry.size_bytes = PIECE_BYTES;
	says(parse(CONTENT(ENTRIES(entry))), "invalid size");
	entry = (struct registry_entry){ .path = "a",
					 .mode = TREE_FILE,
					 .size_bytes = UINT64_MAX };
	says(parse(CONTENT(ENTRIES(entry))), "invalid size");
	says(parse(CONTENT(ENTRIES({ .path = "a", .mode = TREE_PROGRAM | 04000 }))),
	     "not a file");
	says(parse(CONTENT(.format = 2)), "upgrade Cell");
}

TEST(the_manifest_is_the_cells_own)
{
	says(parse(CONTENT(MANIFEST("[cell]\nname = gateway\n"))), "gateway");
	says(parse(CONTENT(.cell = "../a")), "invalid name");
	says(parse(CONTENT(ENTRIES(LINK("hello.cell", "other")))), "reserved");
	says(parse(CONTENT(ENTRIES(EMPTY("hello.cell.signer")))), "reserved");
	says(parse(CONTENT(MANIFEST("[cell]\nexec = /opt/x\n"))), "'/opt/x' is neither");
	says(parse(CONTENT(MANIFEST("[cell]\nexec = ../x\n"))), "'../x' is neither");
	says(parse(CONTENT(.interpreter = "/state/node")), "invalid name or need");
}

static struct strings rights(struct registry_inventory content)
{
	struct registry_bundle bundle;

	ck_assert_int_eq(parse(content), 0);
	ck_assert_int_eq(inventory_describe(&inventory, &bundle, &error), 0);
	return (struct strings){ (const char **)bundle.rights, bundle.n_rights };
}

TEST(rights_are_ordered_and_split_by_channel)
{
	struct strings some = rights(CONTENT(
		MANIFEST("[cell]\nstart = boot\n[uses]\ndb = macro app 0x80\n[serves]\n"
			 "remote = */a\n[sandbox]\nnetwork = host\nenv = A=1 B\n")));
	struct strings all = rights(CONTENT(MANIFEST("[cell]\n[uses]\ndb = all\n")));

	ck_assert_str_eq(strings_join(&some, "; "),
			 "env B; network host; serves */a; "
			 "uses db 0x80; uses db app; uses db macro");
	for (size_t i = 3; i < some.n; i++)
		ck_assert(strings_has(&all, some.items[i]));
	ck_assert_uint_eq(rights(CONTENT(.cell = "plain")).n, 0);
}

static int check(struct registry_inventory content)
{
	ck_assert_int_eq(parse(content), 0);
	return needs_check(&inventory.content, &error);
}

TEST(another_architecture_or_interpreter_is_refused)
{
	ck_assert_int_eq(check(CONTENT(.interpreter = "sh")), 0);
	says(check(CONTENT(.architecture = "vax")), "built for vax, and this node is");
	says(check(CONTENT(.interpreter = "python0", .interpreter_version = "0.9")),
	     "needs python0 0.9, which this node lacks");
	says(check(CONTENT(.interpreter = "/usr/bin/python3", .interpreter_version = "3.1")),
	     "needs /usr/bin/python3 3.1, and this node has 3.");
}
