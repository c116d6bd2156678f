#include "link_omitted.h"

#include "../util/writer.h"

#include <cell/internal/registration.h>
#include <stdio.h>

struct link_archived {
	struct registration registration;
	const char *where;
};

static bool is_known(const struct link *link, const struct registration *registration)
{
	for (size_t i = 0; i < link->n_archived; i++)
		if (strcmp(link->archived[i].registration.text, registration->text) == 0)
			return true;
	return false;
}

void link_omitted_read(struct link *link, const char *where, const uint8_t *bytes, size_t len)
{
	struct registrations member = { (const char *)bytes, (const char *)bytes + len };
	struct link_archived it = { .where = where };

	while (registrations_next(&member, &it.registration))
		if (!is_known(link, &it.registration))
			*must_add(link->arena, link->archived, link->n_archived) = it;
}

void link_omitted_report(const struct link *link, const char *path)
{
	struct registrations program;
	size_t len;

	if (link->is_quiet || !link->n_archived)
		return;
	program.at = (const char *)link_file_map(path, &len);
	if (!program.at)
		return;
	program.end = program.at + len;
	if (!registrations_serve(program, ""))
		return;
	for (size_t i = 0; i < link->n_archived; i++) {
		const struct link_archived *it = &link->archived[i];

		if (registrations_find(program, it->registration.text))
			continue;
		(void)fprintf(stderr,
			      "cellc: warning: %s lacks the %s '%s', since nothing refers "
			      "to %s; link that archive with --whole-archive\n",
			      path, it->registration.kind, it->registration.name, it->where);
	}
}
