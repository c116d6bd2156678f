#include "test.h"

#include <cell/internal/remote.h>

#define CELLS "[app]\ncells = front billing\n"
#define ENV   CELLS "[env production]\nservers = ssh://one\n"

static struct cell_arena arena;
static struct cell_error err;

static int parse(const char *text, struct app_file *ret_file)
{
	return app_file_parse("shop.app", text, strlen(text), &arena, ret_file, &err);
}

TEST(an_environment_adds_to_the_application)
{
	struct app_file file;
	struct app_env env;

	ck_assert_int_eq(
		parse("\xef\xbb\xbf[app]\r\ncells = front\r\n  services/billing\r\n"
		      "instances = 2\r\nconfig.a = 1\r\nconfig.b = 2\r\n"
		      "[env production]\r\n"
		      "servers = ssh://one ssh://ada@[::1]:2222\r\n"
		      "host = Shop.example.org\r\nconfig.b = \"x # y\"\r\n"
		      "[env test]\r\nservers = ssh://two\r\nhost = test.example.org\r\n",
		      &file),
		0);
	ck_assert_str_eq(file.name, "shop");
	ck_assert_str_eq(file.cells[1], "services/billing");
	ck_assert_int_eq(app_file_env(&file, "production", &arena, &env, &err), 0);
	ck_assert_uint_eq(env.instances, 2);
	ck_assert_str_eq(env.hosts[0], "shop.example.org");
	ck_assert_str_eq(env.servers[1].user, "ada");
	ck_assert_str_eq(env.servers[1].host, "::1");
	ck_assert_str_eq(env.servers[1].port, "2222");
	ck_assert_str_eq(app_value_find(env.settings, env.n_settings, "a")->value, "1");
	ck_assert_str_eq(app_value_find(env.settings, env.n_settings, "b")->value, "x # y");
	ck_assert_int_eq(app_file_env(&file, NULL, &arena, &env, &err), 0);
	ck_assert_uint_eq(env.n_hosts, 0);
	ck_assert_uint_eq(env.n_settings, 2);
	ck_assert_int_eq(app_file_env(&file, "staging", &arena, &env, &err), CELL_NOT_FOUND);
	ck_assert_str_eq(err.text, "shop.app has no [env staging]; it has production, test");
}

TEST(warns_of_a_comment_that_may_be_meant_as_text)
{
	struct app_file file;

	ck_assert_int_eq(parse(CELLS "config.a = 1 # one\nconfig.b = \"No #1\"\n", &file), 0);
	ck_assert_str_eq(file.warning.text, "");
	ck_assert_int_eq(parse(CELLS "config.title = Town #1\n", &file), 0);
	ck_assert_ptr_nonnull(strstr(file.warning.text, "this '#' starts a comment"));
}

TEST(advice_may_be_appended_as_it_is_printed)
{
	struct app_file file;

	ck_assert_int_eq(parse(ENV "[renamed] topic.a.b = c\r\n   [unused] job = x, y\n"
				   "[renamed]\ntable.shop/post = article # later\n",
			       &file),
			 0);
	ck_assert_uint_eq(file.n_renamed, 2);
	ck_assert_str_eq(file.renamed[0].name, "topic a.b");
	ck_assert_str_eq(file.renamed[1].value, "table article");
	ck_assert_uint_eq(file.renamed[1].line, 8);
	ck_assert_uint_eq(file.n_unused, 2);
	ck_assert_str_eq(file.unused[1].name, "job y");
}

TEST(reads_private_and_shares)
{
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/apps-private-1.app",
					     getenv("CELL_TOP") ?: ".");
	struct app_file file;

	ck_assert_int_eq(app_file_read(path, &arena, &file, &err), 0);
	ck_assert(file.is_private);
	ck_assert_uint_eq(file.n_shares, 3);
	ck_assert_str_eq(file.shares[2], "reports");
}

TEST(reads_version_1)
{
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/app-1.app",
					     getenv("CELL_TOP") ?: ".");
	struct app_file file;

	ck_assert_int_eq(app_file_read(path, &arena, &file, &err), 0);
	ck_assert_uint_eq(file.n_cells, 2);
	ck_assert_uint_eq(file.envs[0].n_servers, 2);
}

TEST(a_mistake_has_its_line_and_a_guess)
{
	static const char *const cases[][2] = {
		{ "[app]\ncels = a\n", ":2:1: unknown key 'cels'; did you mean 'cells'?" },
		{ "[ap]\n", ":1:2: unknown section [ap]; did you mean [app]?" },
		{ CELLS "[enw test]\n",
		  ":3:2: unknown section [enw test]; did you mean [env test]?" },
		{ CELLS "[env]\n", ":3:1: an environment needs a name" },
		{ CELLS "[env test]\n", ":3:1: [env test] needs a line such as `servers" },
		{ CELLS "servers = ssh://one\n", ":3:1: 'servers' belongs to section [env]" },
		{ CELLS "private = maybe\n", "'maybe' is neither yes nor no" },
		{ CELLS "shares = Bikes\n", "'Bikes' is not the name of an application" },
		{ CELLS "confg.a = 1\n",
		  ":3:1: unknown key 'confg.a'; did you mean 'config.a'?" },
		{ CELLS "config.a = 1\nconfig.a = 2\n",
		  ":4:1: 'config.a' is on line 3 already" },
		{ CELLS "config.a = say \"b\"\n", "quotes may only enclose the whole value" },
		{ CELLS "instances.frnt = 1\n",
		  ":3:1: 'frnt' is not in `cells`; did you mean 'front'?" },
		{ CELLS "cells = other/front\n", "'front' is listed twice" },
		{ CELLS "cells = ../audit\n", "is not below this file's folder" },
		{ ENV "[env production]\n",
		  ":5:1: section [env production] is on line 3 already" },
		{ ENV "instanses = 3\n",
		  ":5:1: unknown key 'instanses'; did you mean 'instances'?" },
		{ ENV "host = https://shop\n",
		  ":5:8: host: 'https://shop' is not a host name" },
		{ ENV "servers = two\n", "did you mean 'ssh://two'?" },
		{ ENV "servers = ssh://-V\n", "is not ssh://[USER@]HOST[:PORT]" },
		{ ENV "servers = ssh://-V@two\n", "is not ssh://" },
		{ ENV "servers = ssh://two:0\n", "is not ssh://" },
		{ ENV "servers = ssh://two/path\n", "is not ssh://" },
		{ CELLS "[renamed]\ntopik.a = b\n", ":4:1: 'topik' is no kind; choose cell," },
		{ CELLS "[renamed]\ntopic = b\n", ":4:1: write the kind and both names" },
		{ CELLS "[renamed] job.a = b c\n", "'b c' is not one name" },
		{ CELLS "[renamed] job.a = a\n", "the new name is the old one" },
		{ CELLS "[renamed] job.a = c\n[renamed] job.b = c\n", "line 3 has one of these" },
		{ CELLS "[unused]\ntopic.a = b\n", ":4:1: write the kind, and then the name" },
		{ CELLS "[renamd]\n", "did you mean [renamed]?" },
		{ "", ":1:1: [app] needs a line" },
	};
	struct app_file file;

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		ck_assert_int_eq(parse(cases[i][0], &file), CELL_INVALID_ARGUMENT);
		ck_assert_msg(strstr(err.text, cases[i][1]), "%s", err.text);
	}
}

static struct cell_manifest *manifest_of(const char *text)
{
	struct cell_manifest *manifest;

	ck_assert_msg(cell_manifest_parse(&manifest, text, strlen(text), "a.cell", &err) == 0,
		      "%s", err.text);
	return manifest;
}

TEST(a_default_gives_a_setting_its_type)
{
	struct cell_manifest *manifest = manifest_of(
		"[sandbox]\nenv = CELL_CONFIG_RATE=0.5 CELL_CONFIG_IS_OPEN=true LANG\n"
		"env = CELL_CONFIG_ZIP=0150 CELL_CONFIG_PAGE_SIZE=30\n");
	const char *records[] = { "integer page_size=20", NULL, NULL };
	struct app_setting *all;
	size_t n;

	ck_assert_int_eq(app_settings_read(records, manifest, &arena, &all, &n, &err), 0);
	ck_assert_uint_eq(n, 4);
	ck_assert_str_eq(all[0].name, "page-size");
	ck_assert_str_eq(all[0].value, "30");
	ck_assert_str_eq(app_setting_variable(all[0].name, &arena), "CELL_CONFIG_PAGE_SIZE");
	ck_assert_ptr_nonnull(app_setting_set(&all[0], "1.5"));
	ck_assert_ptr_nonnull(app_setting_set(&all[0], "9223372036854775808"));
	ck_assert_ptr_null(app_setting_set(&all[0], "-7"));
	ck_assert_ptr_nonnull(app_setting_set(&all[1], "nan"));
	ck_assert_ptr_null(app_setting_set(&all[1], "2"));
	ck_assert_ptr_nonnull(app_setting_set(&all[2], "1"));
	ck_assert_ptr_null(app_setting_set(&all[2], "off"));
	ck_assert_str_eq(all[2].value, "false");
	ck_assert_int_eq(all[3].type, APP_TEXT);
	records[1] = "text page_size=20";
	ck_assert_int_lt(app_settings_read(records, manifest, &arena, &all, &n, &err), 0);
	cell_manifest_free(manifest);
}

TEST(added_lines_come_last_in_their_section)
{
	static const char *const texts[] = {
		"",
		"[sandbox]\nenv = A=1",
		"[sandbox]\nenv = B=1\n\tA=1\n[log]\nrate = 1\n",
		"[sandbox]\n  [log]\nrate = 1\n",
		"; [sandbox]\n[log]\nrate = 1",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		const char *text = texts[i];
		struct cell_manifest *manifest;

		ck_assert_int_eq(app_manifest_add(&text, "sandbox", "env = A=2\n", &arena,
						  &err),
				 0);
		manifest = manifest_of(text);
		ck_assert_str_eq(manifest->env[manifest->n_env - 1], "A=2");
		cell_manifest_free(manifest);
	}
}

TEST(every_byte_crosses_a_shell_as_plain_text)
{
	char word[256] = "", *copy;

	for (int i = 1; i < 256; i++)
		word[i - 1] = (char)i;
	copy = cell_arena_strdup(&arena, remote_word_encode(&arena, word));
	ck_assert_ptr_null(strpbrk(copy, " \t\n'\"\\$`!*?~;&|<>(){}[]#="));
	ck_assert(remote_word_decode(copy));
	ck_assert_str_eq(copy, word);
	ck_assert(!remote_word_decode((char[]){ ":%4" }));
	ck_assert(!remote_word_decode((char[]){ ":%00" }));
	ck_assert(!remote_word_decode((char[]){ "ps" }));
}
