#include "languages.h"

#include "emitter.h"

#include <string.h>

/* X(name) refers to name_emitter. */
#define LANGUAGES(X) X(c) X(go) X(java) X(python) X(rust) X(typescript)

#define DECLARATION(name) extern const struct emitter name##_emitter;
#define ADDRESS(name)     &name##_emitter,
#define CHOICE(name)      "|" #name

LANGUAGES(DECLARATION)

const struct emitter *const languages[] = { LANGUAGES(ADDRESS) NULL };

const struct emitter *language_find(const char *language)
{
	const struct emitter *const *emitter = languages;

	while (*emitter && strcmp((*emitter)->language, language) != 0)
		emitter++;
	return *emitter;
}

const char *language_choices(void)
{
	static const char choices[] = LANGUAGES(CHOICE);

	return choices + 1;
}
