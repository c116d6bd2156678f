#include "nucleus/config/setting.h"
#include "test.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/path.h>
#include <stdlib.h>

static struct config_setting fresh(const char *own)
{
	struct config_setting setting = setting_find(&(struct config_copy){ 0 }, "auth");

	setting_note_own(&setting, own);
	return setting;
}

static void mesh_sets(struct config_setting *setting, const char *value)
{
	setting_take(setting, &(struct config_setting){ .serial = setting->serial + 1,
							.value = value });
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
	setting_note_own(&setting, "admin");
	ck_assert_str_eq(setting_in_force(&setting), "editor");
	setting_note_own(&setting, "reader");
	ck_assert_str_eq(setting_in_force(&setting), "reader");
}

TEST(a_removed_file_takes_its_rights_away)
{
	struct config_setting setting = fresh("admin");

	mesh_sets(&setting, "admin");
	setting_note_own(&setting, "");
	ck_assert(setting_is_pending(&setting));
	ck_assert_str_eq(setting_in_force(&setting), "");
}

TEST(a_pause_also_holds_where_the_file_has_agreed)
{
	struct config_setting setting = fresh("host");

	mesh_sets(&setting, "host");
	setting_take(&setting, &(struct config_setting){
				       .serial = 9, .value = "host", .is_paused = true });
	ck_assert_str_eq(setting_in_force(&setting), "");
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
	ck_assert_str_eq(setting_in_force(&auth), "[issue]\nclub = editor\n");
	ck_assert_str_eq(auth.own, "[issue]\nclub = admin\n");
	backup = setting_find(&copy, "backup");
	ck_assert_str_eq(backup.value, "one");
	ck_assert_uint_gt(backup.n_hidden, 0);
}
