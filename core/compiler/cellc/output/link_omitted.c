#include "link_omitted.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* A handler's record has its full name, such as "cell.bank.v1.Bank/GetAccount". */
#define VERSION_PART ".v1."

struct program {
	const char *begin, *end;
};

/* The rest of the text AT after NAME, which is in camel case there. NULL if it differs. */
static const char *name_skip(const char *at, const char *end, const char *name)
{
	for (;; at++, name++) {
		name += strspn(name, "_-.");
		while (at < end && *at == '_')
			at++;
		if (at == end)
			return NULL;
		if (!*name)
			return at;
		if (tolower((unsigned char)*at) != tolower((unsigned char)*name))
			return NULL;
	}
}

static bool program_has(const struct program *program, const struct elf_note *handler)
{
	const char *at = program->begin, *end = program->end;

	while ((at = memmem(at, (size_t)(end - at), VERSION_PART, strlen(VERSION_PART)))) {
		const char *rest;

		at += strlen(VERSION_PART);
		/* A note without a service matches any. */
		if (*handler->text)
			rest = name_skip(at, end, handler->text);
		else
			rest = memchr(at, '/', strnlen(at, (size_t)(end - at)));
		if (!rest || *rest != '/')
			continue;
		rest = name_skip(rest + 1, end, handler->name);
		if (rest && !*rest)
			return true;
	}
	return false;
}

static bool program_serves(const struct program *program, const struct link *link,
			   const char *service)
{
	for (size_t i = 0; i < link->n_notes; i++) {
		const struct elf_note *note = &link->notes[i].note;

		if (note->kind == ELF_NOTE_HANDLER && strcmp(note->text, service) == 0 &&
		    program_has(program, note))
			return true;
	}
	return false;
}

static bool is_archived_handler(const struct link_note *known)
{
	return known->note.kind == ELF_NOTE_HANDLER && known->is_member;
}

bool link_may_omit(const struct link *link)
{
	for (size_t i = 0; i < link->n_notes; i++)
		if (is_archived_handler(&link->notes[i]))
			return true;
	return false;
}

void link_omitted_report(const struct link *link, const char *path)
{
	struct program program;
	size_t len;

	if (link->is_quiet || !link_may_omit(link))
		return;
	program.begin = (const char *)link_file_map(path, &len);
	if (!program.begin)
		return;
	program.end = program.begin + len;
	for (size_t i = 0; i < link->n_notes; i++) {
		const struct link_note *known = &link->notes[i];

		if (!is_archived_handler(known) || program_has(&program, &known->note) ||
		    !program_serves(&program, link, known->note.text))
			continue;
		(void)fprintf(
			stderr,
			"cellc: warning: %s lacks the handler '%s', since nothing refers "
			"to %s; link that archive with --whole-archive\n",
			path, known->note.name, known->where);
	}
}
