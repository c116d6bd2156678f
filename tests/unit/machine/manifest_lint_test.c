#include <cell/cell.h>
#include <cell/internal/manifest_lint.h>

#include "test.h"

#define EXEC   "[cell]\nport = http\nexec = "
#define BEFORE "[deploy]\nbefore = "
#define ENV    "[sandbox]\nenv = "
#define GUARD  "[cell]\nport = http\n[serves]\nprefix = /shop /a/b\nguard = "

static struct cell_error err;
static struct inifile_warning warning;

static int lint(const char *text)
{
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;

	ck_assert_ok(cell_manifest_parse(&manifest, text, strlen(text), "shop.cell", &err),
		     &err);
	return manifest_lint(manifest, text, strlen(text), &warning, &err);
}

TEST(refuses_what_needs_a_shell_or_loses_its_meaning)
{
	static const char *const wrong[][2] = {
		{ BEFORE "a && b",
		  "2:12: `&&` needs a shell; write: before = sh -c \"a && b\"" },
		{ BEFORE "python3 a ; python3 b",
		  "before = sh -c \"python3 a ; python3 b\"" },
		{ BEFORE "./a ; ./b", "before = sh -c \"./a ; ./b\"" },
		{ BEFORE "a; b", "before = sh -c \"a; b\"" },
		{ BEFORE "a&&b", "needs a shell" },
		{ BEFORE "a 2>log", "`2>log` needs a shell" },
		{ BEFORE "a $PORT", "`$PORT` needs a shell" },
		{ BEFORE "sh -c 'a && b'", "before = sh -c \"a && b\"" },
		{ BEFORE "a\n\t| b", "before = sh before.sh" },
		{ EXEC "a --url \"$URL\"", "exec = sh exec.sh" },
		{ EXEC "a -c $CONF", "`$CONF` needs a shell" },
		{ EXEC "a -b :${PORT:-80}", "exec = sh -c \"exec a -b :${PORT:-80}\"" },
		{ EXEC "cd /state && a 2>&1", "sh -c \"cd /state && exec a 2>&1\"" },
		{ EXEC "a; exec b", "sh -c \"a; exec b\"" },
		{ EXEC "a; b 'c;d'", "sh -c \"a; exec b 'c;d'\"" },
		{ EXEC "a && B=1 b", "sh -c \"a && B=1 b\"" },
		{ EXEC "a | b", "sh -c \"a | b\"" },
		{ EXEC "a --save ''", "needs a shell" },
		{ ENV "A=1 J={\"a\":\"b\"}", "2:11: env: this value would lose its quotes" },
		{ ENV "L='[\"x\"]'", "would lose its quotes" },
		{ GUARD "/admin staff", "as in /shop/admin" },
		{ GUARD "/shopping", "guards nothing" },
	};

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
		ck_assert_msg(lint(wrong[i][0]) == CELL_INVALID_ARGUMENT, "%s", wrong[i][0]);
		ck_assert_msg(strstr(err.text, wrong[i][1]), "%s", err.text);
	}
}

TEST(warns_of_what_may_be_meant)
{
	static const char *const doubtful[] = {
		BEFORE "./migrate ; make the tables",
		BEFORE "python3 a.py\n\tpython3 b.py",
		BEFORE "a $db_url",
		"[cell]\nexec = a $NAME",
		ENV "A=/a:\"/b c\"",
		ENV "A='a'",
	};

	for (size_t i = 0; i < sizeof doubtful / sizeof *doubtful; i++) {
		ck_assert_ok(lint(doubtful[i]), &err);
		ck_assert_msg(warning.text[0], "%s", doubtful[i]);
	}
}

TEST(leaves_right_lines_alone)
{
	static const char *const right[] = {
		"[cell]\nport = http   ; or h2c, or tcp\nexec = a -b :$PORT ${PORT}",
		"[cell]\nexec = a ; it's $HOME",
		"[uses]\nbefore = app ; before",
		EXEC "gunicorn app:make('x') \"&&\" --url http://a/?b=1&c=2",
		BEFORE "sh -ec \"a $URL; b 'c' > d\"",
		BEFORE "sh -c \"a ; b $c\"",
		BEFORE "a\n\t--b c\n\t\"d ; e\"",
		ENV "A \"B=a b\" C=\"[a]\" D=it's 'J={\"a\": \"b\"}' ; \"a\"b",
		GUARD "/shop/admin\nguard = /A\nguard = /",
	};

	for (size_t i = 0; i < sizeof right / sizeof *right; i++) {
		ck_assert_ok(lint(right[i]), &err);
		ck_assert_str_eq(warning.text, "");
	}
}

TEST(single_quotes_around_a_variable_keep_its_quotes)
{
	static const char text[] = ENV "'J={\"a\": \"it''s\"}' \"B=it's so\"\n\t'C='";
	cell_cleanup(cell_manifest_freep) struct cell_manifest *manifest = NULL;

	ck_assert_ok(cell_manifest_parse(&manifest, text, strlen(text), "shop.cell", &err),
		     &err);
	ck_assert_uint_eq(manifest->n_env, 3);
	ck_assert_str_eq(manifest->env[0], "J={\"a\": \"it's\"}");
	ck_assert_str_eq(manifest->env[1], "B=it's so");
	ck_assert_str_eq(manifest->env[2], "C=");
}
