#include "checks.h"

#include "secret.h"

#include <cell/internal/checks.h>

static void secret_add(struct checks *checks, const struct entry *entry, bool is_server)
{
	const struct secret_record *record = &entry->record;
	struct ops_resource secret = {
		.check = "secrets",
		.name = checks_text(checks, "the secret %s", record->name),
		.is_here = entry->value && !entry->trouble.error.code,
		.needed = 1,
	};

	if (record->source == SECRET_SOURCE_NODE) {
		secret.remedy =
			checks_text(checks, "this is a copy; bring back %s, which owns it",
				    record->place);
	} else if (record->is_shared) {
		secret.remedy = "add a server: cell gateway invite --server";
	} else if (is_server && record->source == SECRET_SOURCE_FILE) {
		secret.remedy = checks_text(checks, "cell secret share %s", record->name);
	} else {
		secret.remedy =
			checks_text(checks, "cell secret grant %s --node", record->name);
		secret.remedy_takes_node = true;
	}
	checks_add_resource(checks, secret);
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct secrets *secrets = self;
	const struct entry *entry;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	list_walk(entry, &secrets->entries, struct entry, node)
		if (!entry->record.is_removed)
			secret_add(&checks, entry, secrets->membership.is_server);
	return checks.err;
}

int secret_checks_serve(struct cell_call *call, struct secrets *secrets)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	return cell_serve(call, &ops_checks_service, &handlers, secrets);
}
