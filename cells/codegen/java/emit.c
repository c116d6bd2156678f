/* The Java emitter: protoc's message classes, and three classes for each service. */
#include "java.h"

#include <string.h>

static bool package_is_valid(const char *name)
{
	char *rest = gen_printf("%s", name);

	if (!name_is_dotted(name) || strcmp(name, "cell") == 0)
		return false;
	for (bool is_first = true; rest; is_first = false) {
		const char *part = strsep(&rest, ".");

		if (name_is_in(part, JAVA_KEYWORDS) ||
		    (is_first && strcmp(part, "java") == 0))
			return false;
	}
	return true;
}

/*
 * javac 17 reads sources in the locale's encoding, so the output is ASCII. Other characters
 * occur only in Javadoc, as valid UTF-8, and become HTML entities.
 */
static struct gen_text to_ascii(const char *text)
{
	const unsigned char *at = (const unsigned char *)text;
	struct gen_text out = { 0 };

	while (*at) {
		unsigned code_point;
		int n = 0;

		while (at[n] && at[n] < 0x80)
			n++;
		gen_put(&out, "%.*s", n, (const char *)at);
		at += n;
		if (!*at)
			break;
		code_point = *at & (*at < 0xe0 ? 0x1f : 0x0f);
		while ((*++at & 0xc0) == 0x80)
			code_point = code_point << 6 | (*at & 0x3f);
		gen_put(&out, "&#x%x;", code_point);
	}
	return out;
}

/*
 * Generated classes use the schema's deprecated types, and protoc's also use parts of
 * protobuf-java that later versions deprecate. The user can change neither.
 */
static const char *without_deprecation_warnings(const char *text)
{
	static const char *const declarations[] = { "\npublic ", "\nfinal class " };

	for (size_t i = 0; i < sizeof declarations / sizeof *declarations; i++)
		text = code_replace(
			text, declarations[i],
			gen_printf("\n@java.lang.SuppressWarnings(\"deprecation\")%s",
				   declarations[i]));
	return text;
}

/*
 * protoc 3.21 overrides clearExtension() with a signature that protobuf-java 3.25 rejects.
 * The override only calls the inherited method.
 */
static const char *without_clear_extension(const char *text)
{
	const char *start = text;

	while ((start = strstr(start, "@java.lang.Override\n"))) {
		static const char head[] = "public <Type> Builder clearExtension(";
		const char *next = strchr(start, '\n'), *end = strchr(start, '}');
		int kept = (int)(start - text);

		next += strspn(next, " \n");
		if (end && strncmp(next, head, strlen(head)) == 0) {
			text = gen_printf("%.*s%s", kept, text,
					  end + 1 + strspn(end + 1, " \n"));
			next = text + kept;
		}
		start = next;
	}
	return text;
}

static int emit(struct job *job)
{
	const struct model *model = job->model;
	struct java_package package = { .job = job, .name = job->package };
	int r;

	if (!package.name)
		package.name =
			gen_printf("cells.%s", name_escape(model->name, JAVA_KEYWORDS));
	if (!package_is_valid(package.name))
		return job_refuse(
			job, NULL,
			"'%s' cannot be the Java package; use one like com.example.shop",
			package.name);
	r = java_emit_messages(&package);
	if (r < 0)
		return r;
	for (size_t i = 0; i < model->n_services; i++)
		java_emit_service(&package, model->services[i]);
	for (struct job_file *file = job->files; file; file = file->next) {
		const char *text = without_clear_extension(code_text(&file->code));

		file->code.text = to_ascii(without_deprecation_warnings(text));
	}
	return 0;
}

const struct emitter java_emitter = {
	.language = "java",
	.comment = "//",
	.indent = "  ",
	.is_folder = true,
	.has_package = true,
	.has_groups = true,
	.emit = emit,
};
