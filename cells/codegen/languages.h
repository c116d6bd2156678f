/* The table of emitters. */
#pragma once

struct emitter;

/* Ends with NULL. */
extern const struct emitter *const languages[];

/* The emitter of LANGUAGE, or NULL. */
const struct emitter *language_find(const char *language);

/* "c|go|…" */
const char *language_choices(void);
