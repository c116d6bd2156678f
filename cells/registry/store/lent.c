#include "lent.h"

#include "../package/shared.h"
#include "source.h"

static struct cell_call *call_to(struct command *command, const char *node)
{
	return cell_to(command_call(command), string_concat("registry@", node), 0);
}

int lent_indexes(struct command *command, const char *node, struct indexes *ret_indexes)
{
	struct registry_indexes message;
	int r = registry_get_indexes(call_to(command, node), &message);

	if (r == 0 && !message.n_indexes)
		return command_fail(command, CELL_NOT_FOUND, "node %s shares no index", node);
	return r < 0 ? r : shared_to_indexes(&message, ret_indexes, &command->error);
}

int lent_source(struct command *command, const char *node, const struct pin *pin)
{
	const struct registry_package_name name = { pin->release.name, pin->release.version,
						    pin->index };
	struct registry_source message;
	struct tree tree;
	struct tag tag;
	int r = registry_get_source(call_to(command, node), &name, &message);

	if (r == 0)
		r = shared_to_source(&message, &pin->release, &tag, &tree, &command->error);
	return r < 0 ? r : source_put(pin, tag.text, &tree, &command->error);
}
