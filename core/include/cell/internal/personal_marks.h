/* security::subject and security::pii, for the providers whose attributes stand beside them.
 */
#pragma once

#include <cell/macro.h>

struct macro_subject {
	const struct macro_attribute *at;
	const char *member; /* it holds the id */
	const char *of;     /* "KIND" or "STORE/KIND"; NULL if the source does not tell */
	bool is_kind;       /* the struct is the table whose rows are these subjects */
};

/* The security::pii of MEMBER, or NULL. A user's own namespace `security` does not count. */
const struct macro_attribute *macro_pii(const struct cell_macro_work *work,
					const struct macro_member *member);
bool macro_pii_is_audited(const struct macro_attribute *pii);

/*
 * Whether the struct TYPE has security::subject. The cell security refuses a wrong one, but
 * other providers may be asked first: the member may not exist.
 */
bool macro_subject(struct cell_macro_work *work, const struct macro_type *type,
		   struct macro_subject *ret_subject);

/* The first personal member of TYPE or of a struct in it; or NULL. */
const struct macro_member *macro_find_pii(const struct cell_macro_work *work,
					  const struct macro_type *type);

/* For a macro that stores TYPE: 0 if each personal member has a subject; else it refuses
 * MINE. */
int macro_need_subject(struct cell_macro_work *work, const struct macro_attribute *mine,
		       const struct macro_type *type);
/* The same for a macro that stores the reply of its function. */
int macro_need_reply_subject(struct cell_macro_work *work,
			     const struct macro_attribute *mine);

/* 0 if KIND, from the argument NAME, is "KIND" or "STORE/KIND"; else it refuses MINE. */
int macro_need_kind(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const char *name, const char *kind);

/* Whether MEMBER has `encrypted` of any engine. */
bool macro_is_encrypted(const struct cell_macro_work *work,
			const struct macro_member *member);

/*
 * For the argument `seal` of MINE: mark the encrypted members of two messages, at any depth.
 * Each may be NULL. The plan refuses MINE if there are none.
 */
int macro_seal_plan(struct cell_macro_work *work, const struct macro_attribute *mine,
		    const struct macro_type *first, const struct macro_type *second);
int macro_seal_expand(struct cell_macro_work *work, const struct macro_attribute *mine,
		      const struct macro_type *first, const struct macro_type *second);

/* Whether a user's cell provides the namespace NS. It asks cellcore. */
bool macro_namespace_is_taken(struct cell_call *call, const char *ns);
