/*
 * Commands that are audit entries: see cell-audited(7). One entry is written before the work,
 * and command_end() writes the outcome. A failure to write is a warning, and stops nothing.
 *
 * An action is the command's words with dots, such as "secret.grant". It may end with the
 * first argument, as "gateway.trust.add" does. The next argument is the entry's subject.
 */
#pragma once

#include <cell/internal/command.h>

/*
 * Audit COMMAND if it is one of ACTIONS, which spaces separate. ARGV is that of main(), or
 * NULL if the line may have a secret or personal data. Blocks.
 */
void command_audit(struct command *command, const char *actions, char **argv);
/* Audit COMMAND with this SUBJECT, and with none of its arguments. Blocks. */
void command_audit_about(struct command *command, const char *subject);

/* These complete the outcome's entry, and copy their texts. Without one they do nothing. */
void command_audit_set_subject(const char *subject);
/* The first value of a NAME counts. */
void command_audit_add(const char *name, const char *value);
/* The command has made the state of a node that does not run yet. */
void command_audit_set_statedir(const char *statedir);

/* command_end() calls it, unless it is NULL. So other commands link nothing of this. */
extern void (*command_on_end)(struct command *command, int err);
