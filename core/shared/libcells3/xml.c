/* The replies of S3 as trees. Only this file sees Expat. */
#include "protocol.h"

#include <expat.h>
#include <limits.h>
#include <string.h>

/* A page of a listing has 1,000 entries, with about ten elements each. */
#define ELEMENTS_MAX 50000

struct parsing {
	XML_Parser parser;
	struct cell_arena *arena;
	struct xml_element *current; /* NULL after a failure */
	size_t n_elements;
};

static void stop(struct parsing *parsing)
{
	parsing->current = NULL;
	(void)XML_StopParser(parsing->parser, XML_FALSE);
}

static void on_start(void *userdata, const char *name, const char **)
{
	struct parsing *parsing = userdata;
	struct xml_element *parent = parsing->current;
	struct xml_element *element = cell_arena_alloc(parsing->arena, sizeof *element);

	name = cell_arena_strdup(parsing->arena, name);
	if (!parent || !element || !name || ++parsing->n_elements > ELEMENTS_MAX) {
		stop(parsing);
		return;
	}
	*element = (struct xml_element){ .name = name,
					 .text.arena = parsing->arena,
					 .parent = parent };
	if (parent->last)
		parent->last->next = element;
	else
		parent->first = element;
	parsing->current = parent->last = element;
}

static void on_text(void *userdata, const char *text, int len)
{
	struct parsing *parsing = userdata;

	if (parsing->current)
		strbuf_add(&parsing->current->text, text, (size_t)len);
}

static void on_end(void *userdata, const char *)
{
	struct parsing *parsing = userdata;

	if (!parsing->current || parsing->current->text.failed)
		stop(parsing);
	else
		parsing->current = parsing->current->parent;
}

/* S3 declares no entities, and they could make a short text huge. */
static void on_doctype(void *userdata, const char *, const char *, const char *, int)
{
	stop(userdata);
}

const struct xml_element *xml_parse(struct cell_bytes bytes, struct cell_arena *arena)
{
	struct xml_element *document = cell_arena_calloc(arena, 1, sizeof *document);
	struct parsing parsing = { .arena = arena, .current = document };
	enum XML_Status status;

	/* A server sends blanks while it joins the parts of an upload. */
	for (; bytes.len && *bytes.at <= ' '; bytes.len--)
		bytes.at++;
	if (!document || !bytes.len || bytes.len > INT_MAX)
		return NULL;
	parsing.parser = XML_ParserCreate(NULL);
	if (!parsing.parser)
		return NULL;
	XML_SetUserData(parsing.parser, &parsing);
	XML_SetElementHandler(parsing.parser, on_start, on_end);
	XML_SetCharacterDataHandler(parsing.parser, on_text);
	XML_SetStartDoctypeDeclHandler(parsing.parser, on_doctype);
	status = XML_Parse(parsing.parser, (const char *)bytes.at, (int)bytes.len, XML_TRUE);
	XML_ParserFree(parsing.parser);
	return status == XML_STATUS_OK && parsing.current ? document->first : NULL;
}

const char *xml_text(const struct xml_element *element, const char *name)
{
	if (!element)
		return "";
	for (const struct xml_element *child = element->first; child; child = child->next)
		if (strcmp(child->name, name) == 0)
			return child->text.text ?: "";
	return "";
}

void xml_escape(struct strbuf *out, const char *text)
{
	for (; *text; text++)
		if (strchr("<>&", *text))
			strbuf_put(out, "&#%d;", *text);
		else
			strbuf_add(out, text, 1);
}
