#include "cellc/plain/glance.h"

#include <stdio.h>
#include <string.h>

#include "test.h"

#define NAMES_MAX    128

static bool on_name(void *userdata, enum glance_kind kind, const char *name, size_t len)
{
	static const char letters[] = { [GLANCE_QUOTED] = 'q',
					[GLANCE_NEXT] = 'n',
					[GLANCE_ANGLED] = 'a',
					[GLANCE_COMPUTED] = 'c',
					[GLANCE_DEFINED] = 'd' };
	char *names = userdata;
	size_t used = strlen(names);

	(void)snprintf(names + used, NAMES_MAX - used, "%c:%.*s ", letters[kind], (int)len,
		       name);
	return true;
}

static const struct {
	const char *text;
	const char *names; /* NULL: it cannot tell */
} directives[] = {
	{ "#include \"a.h\"\n  # include <b/c.h>", "q:a.h a:b/c.h " },
	{ "#if 0\n#include_next \"a.h\"\n#else\n#import<b.h>\n#endif\n", "n:a.h a:b.h " },
	{ "#include NAME\n#define OTHER(x) x\n", "c:NAME d:OTHER " },
	{ "/* c */ # /* c\n */ include /* c */ <a//b.h>\n", "a:a//b.h " },
	{ "\xef\xbb\xbf#include <a.h>\r#include <b.h>\r\n", "a:a.h a:b.h " },
	{ "%:include <a.h>\n", "a:a.h " },
	{ "#\\\ninc\\\nlude \\\n<a.h>\n", "a:a.h " },
	{ "#error Use #include <a.h>\n/*\n #include's nest */\n#", "" },
	{ "?\?=include <a.h>\n", NULL },
	{ "#inc?\?/\nlude <a.h>\n", NULL },
	{ "%\\\n:include <a.h>\n", NULL },
	{ "#inc\\ \nlude <a.h>\n", NULL },
	{ "#include \\ \n<a.h>\n", NULL },
	{ "#include <a\\\n.h>\n", NULL },
	{ "#include NA\\\nME\n", NULL },
	{ "#define NA\\\nME 1\n", NULL },
};

TEST(finds_every_directive_or_gives_up, .times = COUNT(directives))
{
	const char *text = directives[_i].text;
	char names[NAMES_MAX] = "";
	bool is_sure = glance_directives(text, strlen(text), true, on_name, names);

	ck_assert_pstr_eq(is_sure ? names : NULL, directives[_i].names);
}

static const struct {
	const char *text;
	bool has_scope;
} scopes[] = {
	{ "[[t::x]]", true },
	{ "CELL(t :: x)", true },
	{ "[[t:\\\n:x]]", true },
	{ "[[gnu::cold, t::x]]", true },
	{ "[[NS(t)::x]]", true },
	{ "[[t\n#pragma gnu\n::x]]", true },
	{ "[[t::]]", true },
	{ "// c\r[[t::x]]", true },
	{ "#error don't\n[[t::x]]", true },
	{ "a ? b : c; out:", false },
	{ "/* [[t::x]] */ // [[t::x]]\n\"[[t::x]]\"", false },
	{ "[[gnu::cold]]", false },
	{ "asm(NOP ::: \"memory\"); asm(NOP :: \"r\"(x)); asm(NOP :: [x] \"r\"(x));", false },
	{ "traits<T>::call()", false },
};

TEST(tells_which_scopes_may_be_attributes, .times = COUNT(scopes))
{
	const char *text = scopes[_i].text;

	ck_assert_msg(glance_has_scope(text, strlen(text)) == scopes[_i].has_scope, "%s",
		      text);
}
