/* cell consensus status, members, add, remove and transfer. */
#include "cmd.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <cell/internal/command.h>

#define CLUSTER_BYTES     16
#define CLUSTER_TEXT_SIZE (2 * CLUSTER_BYTES + 1)
#define MEMBER_KEYS       "members(node id:text votes leads answers match)"

typedef int member_fn(struct cell_call *call, const struct kv_member_request *request,
		      struct kv_cluster_status *ret_status);

static char *cluster_text(const struct kv_cluster_status *status,
			  char text[static CLUSTER_TEXT_SIZE])
{
	size_t len = status->n_cluster < CLUSTER_BYTES ? status->n_cluster : CLUSTER_BYTES;

	return sodium_bin2hex(text, CLUSTER_TEXT_SIZE, status->cluster, len);
}

static json_t *status_json(const struct kv_cluster_status *status)
{
	json_t *value = show_value(&kv_cluster_status_type, status,
				   "cluster member leader term committed applied revision "
				   "keys store_bytes trouble " MEMBER_KEYS);

	(void)json_object_set_new(value, "member", id_json(status->member));
	return value;
}

static int member_order(const void *a, const void *b)
{
	const struct kv_member_status *first = a, *second = b;

	return strverscmp(first->node, second->node);
}

static void members_print(struct command *command, const struct kv_cluster_status *status)
{
	static const struct out_column columns[] = {
		{ "NODE", .may_shrink = true }, { .title = "ROLE" },   { .title = "ANSWERS" },
		{ "LOG", .is_right = true },    { "ID", .leaves = 1 }, { 0 },
	};
	struct out_table *rows = out_table_new(columns);

	/* The reply is in our own arena. */
	if (status->n_members)
		qsort((void *)status->members, status->n_members, sizeof *status->members,
		      member_order);
	for (size_t i = 0; i < status->n_members; i++) {
		const struct kv_member_status *it = &status->members[i];

		out_cell(rows, it->id == status->member ? OUT_BOLD : OUT_PLAIN, "%s",
			 it->node);
		out_cell(rows, OUT_PLAIN, "%s",
			 it->leads   ? "leader"
			 : it->votes ? "follower"
				     : "learner");
		out_cell(rows, it->answers ? OUT_GOOD : OUT_BAD, "%s",
			 it->answers ? "yes" : "no");
		out_cell(rows, OUT_PLAIN, "%" PRIu64, it->match);
		out_cell(rows, OUT_DIM, "%" PRIu64, it->id);
	}
	out_table_print(rows, &command->out);
	out_table_free(rows);
}

static void status_print(struct command *command, const struct kv_cluster_status *status)
{
	char cluster[CLUSTER_TEXT_SIZE], size[OUT_NUMBER_SIZE];

	printf("cluster  %s%s\n", cluster_text(status, cluster),
	       status->member ? "" : " (this node forwards to it)");
	out_print(&command->out, OUT_PLAIN, "leader   %s, term %" PRIu64 "\n",
		  *status->leader ? status->leader : "none", status->term);
	printf("log      %" PRIu64 " committed, %" PRIu64 " applied\n", status->committed,
	       status->applied);
	printf("store    revision %" PRIu64 ", %" PRIu64 " key%s, %s\n\n", status->revision,
	       status->keys, status->keys == 1 ? "" : "s",
	       out_bytes(size, status->store_bytes));
	members_print(command, status);
}

static int status_get(struct command *command, const struct options *options,
		      struct kv_cluster_status *ret_status)
{
	struct tries tries = tries_of_read(command, options);
	const struct kv_status_request request = { 0 };

	while (tries_next(&tries))
		tries.err = kv_cluster_status(tries.call, &request, ret_status);
	return tries_end(&tries);
}

/* What is wrong with the cluster, or NULL. */
static const char *trouble_of(const struct kv_cluster_status *status)
{
	if (*status->trouble)
		return status->trouble;
	if (!status->n_cluster)
		return "this node knows no cluster (run: cell deploy consensus --instances 3)";
	return *status->leader ? NULL : "this node knows no leader";
}

int cmd_status(struct command *command, const struct options *options)
{
	struct kv_cluster_status status = { .leader = "", .trouble = "" };
	int err = status_get(command, options, &status);

	if (err)
		return err;
	if (command->is_json)
		return command_json(command, status_json(&status));
	if (status.n_cluster)
		status_print(command, &status);
	if (!trouble_of(&status))
		return 0;
	command->exit_on_error = EXIT_UNHEALTHY;
	return command_fail(command, CELL_FAILED_PRECONDITION, "%s", trouble_of(&status));
}

int status_show(struct command *command, const struct options *options)
{
	struct kv_cluster_status status = { .leader = "", .trouble = "" };
	int err = status_get(command, options, &status);

	if (err || command->is_json)
		return err ? err : command_json(command, status_json(&status));
	status_print(command, &status);
	return 0;
}

static int members_show(struct command *command, const struct kv_cluster_status *status)
{
	if (command->is_json)
		return command_json(command, show_value(&kv_cluster_status_type, status,
							"leader " MEMBER_KEYS));
	members_print(command, status);
	return 0;
}

int cmd_members(struct command *command, const struct options *options)
{
	struct kv_cluster_status status = { .leader = "", .trouble = "" };
	int err = status_get(command, options, &status);

	if (!err && !status.n_cluster)
		return command_fail(command, CELL_FAILED_PRECONDITION, "%s",
				    trouble_of(&status));
	return err ? err : members_show(command, &status);
}

static int members_change(struct command *command, const struct options *options,
			  member_fn *method)
{
	const struct kv_member_request request = {
		.node = command->opts.n_args ? command_arg(command, 0) : "",
		.replaces = options->replaces ? options->replaces : "",
	};
	struct tries tries = tries_of_change(command, options);
	struct kv_cluster_status status = { 0 };

	tries.may_repeat = false;
	while (tries_next(&tries))
		tries.err = method(tries.call, &request, &status);
	if (tries.is_in_doubt)
		command_note(command, "to see the outcome, run: cell consensus members");
	return tries.err ? tries_end(&tries) : members_show(command, &status);
}

int cmd_add(struct command *command, const struct options *options)
{
	return members_change(command, options, kv_cluster_add);
}

int cmd_remove(struct command *command, const struct options *options)
{
	return members_change(command, options, kv_cluster_remove);
}

int cmd_transfer(struct command *command, const struct options *options)
{
	return members_change(command, options, kv_cluster_transfer);
}
