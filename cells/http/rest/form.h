/* The inputs of a query or form, as browsers name and spell them. Pure. */
#pragma once

#include "indexed.h"

struct form {
	struct json_encoder *e;
	const struct rest_plan *plan;
	struct indexed indexed;
	json_t *sent; /* the names so far, if the handler asks for them; see sent.h */
};

void form_init(struct form *form, struct json_encoder *e, const struct rest_plan *plan);
void form_deinit(struct form *form);

/* These return as json_add_named() does. */

/* The input NAME, with LEN bytes of TEXT. */
int form_add(struct form *form, const char *name, const char *text, size_t len);

/* Only note that NAME was sent. The caller adds its value, such as a file. */
int form_note(struct form *form, const char *name, bool is_empty);

/* Call it once, after the last input. */
int form_finish(struct form *form, bool is_body);
