#include "template.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>

#define TITLE_MAX_BYTES 200

#define invalid(err, ...) cell_fail(err, CELL_INVALID_ARGUMENT, __VA_ARGS__)

static const char *const placeholders[] = {
	[VALUE_HOST] = "{{host}}",       [VALUE_TITLE] = "{{title}}",
	[VALUE_CONTENT] = "{{content}}", [VALUE_ERROR] = "{{error}}",
	[VALUE_EMAIL] = "{{email}}",     [VALUE_NAME] = "{{name}}",
	[VALUE_QUERY] = "{{query}}",     [VALUE_TOKEN] = "{{token}}",
	[VALUE_LINK] = "{{link}}",       [VALUE_MINUTES] = "{{minutes}}",
	[VALUE_KEY] = "{{key}}",         [VALUE_CODES] = "{{codes}}",
	[VALUE_NEXT] = "{{next}}",
};

enum template_id template_find(const char *name)
{
	enum template_id id = 0;

	while (id < TEMPLATES && strcmp(templates[id].name, name) != 0)
		id++;
	return id;
}

/* VALUES if TEXT does not begin with a placeholder. */
static enum template_value placeholder_at(const char *text)
{
	if (*text != '{')
		return VALUES;
	for (enum template_value value = 0; value < VALUES; value++)
		if (starts_with(text, placeholders[value]))
			return value;
	return VALUES;
}

static const char *body_of(const char *text)
{
	text += strcspn(text, "\n");
	return text + strspn(text, "\n");
}

/* Logs and lists show a subject, so it must not have the link. */
static bool has_title(const char *text)
{
	const size_t len = strcspn(text, "\n");

	for (size_t i = 0; i < len; i++)
		if ((uint8_t)text[i] < ' ' || placeholder_at(text + i) == VALUE_LINK)
			return false;
	return len && len <= TITLE_MAX_BYTES && *text != '<';
}

static int placeholder_refuse(const struct template_info *info, unsigned line,
			      struct cell_error *err)
{
	char known[VALUES * sizeof " {{content}}"] = "", *end = known;

	for (enum template_value value = 0; value < VALUES; value++)
		if ((info->optional | info->required) & 1u << value)
			end = stpcpy(stpcpy(end, " "), placeholders[value]);
	return invalid(err, "%s:%u: unknown placeholder; this template has%s", info->name,
		       line, known);
}

int template_check(enum template_id id, const char *text, struct cell_error *err)
{
	const struct template_info *info = &templates[id];
	const char *body = id == TEMPLATE_LAYOUT ? text : body_of(text);
	unsigned line = 1;

	if (strlen(text) > TEMPLATE_MAX_BYTES)
		return invalid(err, "%s has more than %d bytes", info->name,
			       TEMPLATE_MAX_BYTES);
	if (id != TEMPLATE_LAYOUT && !has_title(text))
		return invalid(
			err,
			"%s:1: the first line is the title or subject: 1 to %d bytes of "
			"plain text, without {{link}}",
			info->name, TITLE_MAX_BYTES);
	for (const char *at = text; *at; at++) {
		if (*at == '\n')
			line++;
		if (starts_with(at, "{{") &&
		    !((info->optional | info->required) & 1u << placeholder_at(at)))
			return placeholder_refuse(info, line, err);
	}
	for (enum template_value value = 0; value < VALUES; value++)
		if (info->required & 1u << value && !strstr(body, placeholders[value]))
			return invalid(err, "%s needs %s", info->name, placeholders[value]);
	return 0;
}

/* TEXT up to its end, or to the character END. */
static const char *fill(struct cell_arena *arena, const char *text, char end,
			const char *const values[VALUES])
{
	struct strbuf out = strbuf_new(arena);

	while (*text && *text != end) {
		const enum template_value value = placeholder_at(text);

		if (value == VALUES) {
			strbuf_add(&out, text++, 1);
		} else {
			strbuf_put(&out, "%s", values[value] ?: "");
			text += strlen(placeholders[value]);
		}
	}
	return strbuf_text(&out);
}

/* The first line may have the label that mail::template asks for. */
static const char *subject_of(const char *mail)
{
	const char *label = "Subject:";

	if (strncasecmp(mail, label, strlen(label)) == 0)
		mail += strlen(label);
	return mail + strspn(mail, " ");
}

bool template_fill_mail(struct cell_arena *arena, const char *mail,
			const char *const values[VALUES], const char **ret_subject,
			const char **ret_body)
{
	const char *subject = fill(arena, subject_of(mail), '\n', values);
	const char *body = fill(arena, body_of(mail), '\0', values);

	if (!subject || !body)
		return false;
	*ret_subject = subject;
	*ret_body = body;
	return true;
}

static const char *html_escape(struct cell_arena *arena, const char *text)
{
	struct strbuf out = strbuf_new(arena);

	for (; *text; text++)
		strbuf_put(&out, strchr("&<>\"'", *text) ? "&#%d;" : "%c", *text);
	return strbuf_text(&out);
}

const char *template_fill_page(struct cell_arena *arena, const char *layout, const char *page,
			       const char *const values[VALUES])
{
	const char *html[VALUES];

	for (enum template_value value = 0; value < VALUES; value++) {
		html[value] = html_escape(arena, values[value] ?: "");
		if (!html[value])
			return NULL;
	}
	html[VALUE_TITLE] = fill(arena, page, '\n', html);
	html[VALUE_CONTENT] = fill(arena, body_of(page), '\0', html);
	if (!html[VALUE_TITLE] || !html[VALUE_CONTENT])
		return NULL;
	return fill(arena, layout, '\0', html);
}
