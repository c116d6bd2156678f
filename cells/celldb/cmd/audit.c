/* Writes by hand are entries of the audit trail: see cell-audited(7). */
#include "cmd.h"

#include <cell/internal/command_audit.h>
#include <inttypes.h>

void db_audit(struct command *command, const struct options *options, char **argv)
{
	command_audit(
		command,
		"db.drop db.copy db.rename db.apply-rules db.rotate-key db.backup db.export",
		argv);
	if (!options->into)
		command_audit(command, "db.restore", argv);
	if (options->forget)
		command_audit(command, "db.shards", argv);
	if (!options->is_dry)
		command_audit(command, "db.rewind", argv);
	if (command->opts.n_args && !options->shows)
		command_audit(command, "db.replicate", argv);
}

void db_audit_write(struct command *command, const char *store, const char *name)
{
	char table[2 * (SCHEMA_NAME_MAX + 1)];

	(void)snprintf(table, sizeof table, "%s/%s", store, name);
	command_audit_about(command, table);
}

void db_audit_count(const char *name, uint64_t n)
{
	char text[OUT_NUMBER_SIZE];

	(void)snprintf(text, sizeof text, "%" PRIu64, n);
	command_audit_add(name, text);
}
