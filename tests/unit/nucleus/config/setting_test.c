#include "nucleus/config/setting.h"
#include "test.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <stdlib.h>
#include <string.h>

static void edit(struct config_setting *setting, const char *own)
{
	setting_note_own(setting, &(struct config_setting){ .own = own });
}

static struct config_setting fresh(const char *own)
{
	struct config_setting setting = setting_find(&(struct config_copy){ 0 }, "auth");

	edit(&setting, own);
	return setting;
}

static void mesh_sets(struct config_setting *setting, const char *value)
{
	setting_take(setting,
		     &(struct config_setting){ .serial = setting->serial + 1,
					       .value = value },
		     "one");
}

TEST(a_node_without_a_file_follows_the_mesh)
{
	struct config_setting setting = fresh("");

	ck_assert(!setting_is_pending(&setting));
	mesh_sets(&setting, "editor");
	ck_assert_str_eq(setting_in_force(&setting), "editor");
}

TEST(a_file_that_differs_stays_in_force)
{
	struct config_setting setting = fresh("editor");

	mesh_sets(&setting, "editor admin");
	ck_assert(setting_is_pending(&setting));
	ck_assert_str_eq(setting_in_force(&setting), "editor");
}

TEST(a_file_that_has_agreed_follows_until_its_next_edit)
{
	struct config_setting setting = fresh("admin");

	mesh_sets(&setting, "admin");
	mesh_sets(&setting, "editor");
	edit(&setting, "admin");
	ck_assert_str_eq(setting_in_force(&setting), "editor");
	edit(&setting, "reader");
	ck_assert_str_eq(setting_in_force(&setting), "reader");
}

TEST(a_removed_file_takes_its_rights_away)
{
	struct config_setting setting = fresh("admin");

	mesh_sets(&setting, "admin");
	edit(&setting, "");
	ck_assert(setting_is_pending(&setting));
	ck_assert_str_eq(setting_in_force(&setting), "");
}

TEST(a_pause_also_holds_where_the_file_has_agreed)
{
	struct config_setting setting = fresh("host");

	mesh_sets(&setting, "host");
	setting_take(&setting,
		     &(struct config_setting){
			     .serial = 9, .value = "host", .is_paused = true },
		     "one");
	ck_assert_str_eq(setting_in_force(&setting), "");
}

TEST(files_of_the_same_name_differ_by_their_text)
{
	struct config_setting setting = fresh("");
	struct config_setting next = { .serial = 1,
				       .value = "auth.conf",
				       .hidden = (const uint8_t *)"a",
				       .n_hidden = 1 };

	setting_take(&setting, &next, "one");
	setting_note_own(&setting, &(struct config_setting){ .own = "auth.conf",
							     .own_hidden = next.hidden,
							     .n_own_hidden = 1 });
	ck_assert(!setting_is_behind(&setting));
	next.serial = 2;
	next.hidden = (const uint8_t *)"b";
	setting_take(&setting, &next, "one");
	ck_assert(setting_is_behind(&setting));
}

TEST(a_forced_share_replaces_an_edit_once_and_only_on_the_servers_of_then)
{
	struct config_setting old = fresh("admin"), invited = fresh("admin");
	struct config_setting next = { .serial = 5,
				       .value = "editor",
				       .shared_by = "two",
				       .shared_serial = 5,
				       .overruled = (const char *[]){ "one" },
				       .n_overruled = 1 };

	setting_take(&old, &next, "one");
	ck_assert_str_eq(setting_in_force(&old), "editor");
	ck_assert(old.must_restart);
	setting_take(&invited, &next, "four");
	ck_assert_str_eq(setting_in_force(&invited), "admin");

	edit(&old, "reader");
	next.serial = 6;
	setting_take(&old, &next, "one");
	ck_assert_str_eq(setting_in_force(&old), "reader");
}

TEST(half_written_files_are_no_edit)
{
	struct config_setting setting = fresh("");

	mesh_sets(&setting, "auth.conf oidc.conf");
	setting.is_half_written = true;
	edit(&setting, "auth.conf");
	ck_assert(setting_is_behind(&setting));
}

TEST(reads_the_first_format)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct config_setting auth, backup;
	struct config_copy copy;
	char *path, *bytes;
	size_t len;

	path = cell_arena_printf(&arena, "%s/tests/formats/shared-settings-1",
				 getenv("CELL_TOP") ?: ".");
	ck_assert_int_eq(path_read(path, 4096, &arena, &bytes, &len, NULL), 0);
	ck_assert_int_eq(message_decode(&arena, &config_copy_type,
					(struct cell_bytes){ .len = len,
							     .at = (uint8_t *)bytes },
					&copy, NULL),
			 0);
	auth = setting_find(&copy, "auth");
	ck_assert_str_eq(setting_in_force(&auth), "auth.conf");
	ck_assert(setting_is_behind(&auth));
	ck_assert_ptr_nonnull(memmem(auth.hidden, auth.n_hidden, "editor", 6));
	ck_assert_ptr_nonnull(memmem(auth.own_hidden, auth.n_own_hidden, "admin", 5));
	backup = setting_find(&copy, "backup");
	ck_assert_str_eq(backup.value, "one");
	ck_assert_uint_gt(backup.n_hidden, 0);
}
