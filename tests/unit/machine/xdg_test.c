#include "test.h"

#include <cell/internal/xdg.h>
#include <stdlib.h>

static char path[PATH_MAX];

TEST(takes_the_variable_only_if_it_is_absolute)
{
	(void)setenv("HOME", "/home/ada", 1);
	(void)setenv("XDG_DATA_HOME", "/data", 1);
	ck_assert_str_eq(xdg_path(path, XDG_DATA, "x"), "/data/cell/x");
	(void)setenv("XDG_DATA_HOME", "data", 1);
	ck_assert_str_eq(xdg_path(path, XDG_DATA, "x"), "/home/ada/.local/share/cell/x");
}

TEST(never_gives_a_path_below_the_current_folder)
{
	(void)setenv("HOME", ".", 1);
	(void)unsetenv("XDG_CONFIG_HOME");
	ck_assert_ptr_null(xdg_base(path, XDG_CONFIG));
	ck_assert_int_eq(*xdg_path(path, XDG_CONFIG, "x"), '/');
}
