/*
 * Nothing refers to a handler, a hook or a table, so a linker may leave it in its archive.
 *cellc gives each such declaration a text, to tell whether a program has it:
 *
 *	cell_registers.KIND.SERVICE.NAME.FILE.
 *
 * The text is both a symbol's name and its value. A plain search thus finds it in objects of
 * -flto, in the index of a thin archive, and in a stripped program. Pure.
 */
#pragma once

#include <stdbool.h>
#include <string.h>

#define REGISTRATION_PREFIX "cell_registers."
/* The kind of all that serves a method, also of jobs and subscribers. */
#define REGISTRATION_HANDLER  "handler"
#define REGISTRATION_LETTERS  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define REGISTRATION_WORD_MAX 100

struct registration {
	char kind[REGISTRATION_WORD_MAX + 1];    /* or "declaration", or "attribute" */
	char service[REGISTRATION_WORD_MAX + 1]; /* of a handler; "" = the only one */
	char name[REGISTRATION_WORD_MAX + 1];
	char file[REGISTRATION_WORD_MAX + 1]; /* "" for a handler, whose name is unique */
	char text[sizeof REGISTRATION_PREFIX + 4 * (REGISTRATION_WORD_MAX + 1)];
};

/* The bytes of an object, an archive or a program. */
struct registrations {
	const char *at, *end;
};

static inline const char *registrations_find(struct registrations file, const char *text)
{
	return memmem(file.at, (size_t)(file.end - file.at), text, strlen(text));
}

static inline bool registration_word_take(struct registrations *file, char *word)
{
	size_t len = 0;

	while (file->at < file->end && len < REGISTRATION_WORD_MAX && *file->at &&
	       strchr(REGISTRATION_LETTERS, *file->at))
		word[len++] = *file->at++;
	word[len] = '\0';
	return file->at < file->end && *file->at++ == '.';
}

/* Take the next one from FILE. A file may have each several times. */
static inline bool registrations_next(struct registrations *file, struct registration *out)
{
	for (const char *text; (text = registrations_find(*file, REGISTRATION_PREFIX));) {
		file->at = text + strlen(REGISTRATION_PREFIX);
		if (registration_word_take(file, out->kind) &&
		    registration_word_take(file, out->service) &&
		    registration_word_take(file, out->name) &&
		    registration_word_take(file, out->file)) {
			*(char *)mempcpy(out->text, text, (size_t)(file->at - text)) = '\0';
			return true;
		}
	}
	return false;
}

static inline bool registration_is_handler(const struct registration *registration)
{
	return strcmp(registration->kind, REGISTRATION_HANDLER) == 0;
}

/* Whether PROGRAM has a handler of SERVICE. "" is any service. */
static inline bool registrations_serve(struct registrations program, const char *service)
{
	struct registration it;

	while (registrations_next(&program, &it))
		if (registration_is_handler(&it) &&
		    (!*service || !*it.service || strcmp(it.service, service) == 0))
			return true;
	return false;
}
