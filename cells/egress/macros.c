/* egress::client: a few functions for each named URL. client/egress.c has their code. */
#include "egress.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <errno.h>

#define PARAMETERS                                                                           \
	"struct cell_call *call, const char *path, const struct egress_request *more"

static const char *functions_of(struct cell_macro_work *work, const struct macro_value *value)
{
	static const char *const verbs[][2] = {
		{ "get", "GET" }, { "head", "HEAD" },   { "post", "POST" },
		{ "put", "PUT" }, { "patch", "PATCH" }, { "delete", "DELETE" }
	};
	static const char *const streams[][2] = { { "download", "cursor" },
						  { "upload", "stream" } };
	struct strbuf text = strbuf_new(cell_arena(cell_macro_call(work)));
	int len = (int)(len_before(value->text, "/") ?: strlen(value->text));

	for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
		strbuf_put(
			&text,
			"__attribute__((unused)) static inline int %s_%s(\n\t" PARAMETERS
			",\n"
			"\tstruct egress_reply *ret_reply)\n{\n"
			"\treturn cell_egress_fetch(call, \"%s\", \"%.*s\", path, more, ret_reply);\n}\n\n",
			value->name, verbs[i][0], verbs[i][1], len, value->text);
	for (size_t i = 0; i < sizeof streams / sizeof *streams; i++)
		strbuf_put(
			&text,
			"__attribute__((unused)) static inline struct egress_%s_%s %s_%s(\n\t" PARAMETERS
			")\n{\n"
			"\treturn cell_egress_%s(call, \"%.*s\", path, more);\n}\n\n",
			streams[i][0], streams[i][1], value->name, streams[i][0],
			streams[i][0], len, value->text);
	return strbuf_text(&text);
}

/* NULL, or what is wrong with URL. */
static const char *url_check(struct cell_macro_work *work, const char *url)
{
	const char *rest = text_after(url, "https://") ?: text_after(url, "http://");
	struct host_rule rule;

	if (!rest)
		return "it must begin with https:// or http://";
	for (const char *at = url; *at; at++)
		if (!isgraph((unsigned char)*at) || strchr("?#*\"\\", *at))
			return "it may have a host and a path, in ASCII and without spaces";
	return host_rule_parse(&rule,
			       cell_macro_printf(work, "%.*s",
						 (int)(rest + strcspn(rest, "/") - url), url)
				       ?: "");
}

static int plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	int r = cell_plan_use(work, mine, "egress", "app");

	for (size_t i = 0; r == 0 && (i == 0 || i < mine->n_values); i++) {
		const struct macro_value *value = mine->n_values ? &mine->values[i] : NULL;
		const char *wrong, *text;

		if (!value || !*value->name || value->kind != MACRO_VALUE_KIND_STRING)
			return cell_macro_refuse(
				work, mine, value,
				"write a name and a URL: weather = \"https://api.example.org\"");
		wrong = url_check(work, value->text);
		if (wrong)
			return cell_macro_refuse(work, mine, value,
						 "the URL of %s is wrong: %s", value->name,
						 wrong);
		text = functions_of(work, value);
		r = text ? cell_plan_text(work, mine, MACRO_PIECE_KIND_INLINE, text)
			 : -ENOMEM;
	}
	return r;
}

static int expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	struct cell_piece *piece =
		cell_piece(work, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_INLINE);

	for (size_t i = 0; i < mine->n_values; i++) {
		const char *text = functions_of(work, &mine->values[i]);

		if (!text)
			return -ENOMEM;
		cell_piece_put(piece, "%s", text);
	}
	return 0;
}

static const struct cell_macro macros[] = {
	{ .name = "client",
	  .doc = "Makes functions that send HTTP requests to a URL.\n"
		 "weather = \"https://api.example.org\" gives weather_get(), weather_post() and so on.\n"
		 "The cell's manifest must list the host under [sandbox] hosts.",
	  .places = CELL_MACRO_BIT(MACRO_PLACE_FILE),
	  .may = CELL_MACRO_BIT(MACRO_ADDITION_DECLARATIONS),
	  .is_repeatable = true,
	  .takes_any_argument = true,
	  .headers = (const char *const[]){ "<cell/egress.h>", NULL },
	  .link = (const char *const[]){ "-lcell-egress", NULL },
	  .plan = plan,
	  .expand = expand },
	{ 0 },
};

const struct cell_macro_provider egress_provider = {
	.namespaces = (const char *const[]){ "egress", NULL },
	.macros = macros,
};
