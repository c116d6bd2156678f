/* The mark of a copy is a setting, so that a server that returns or joins gets it. */
#include "../nucleus.h"

#include "core.cell.h"

#include <cell/internal/held.h>
#include <cell/internal/owner.h>

static int text_share(struct nucleus *nucleus, struct cell_call *call, const char *text)
{
	struct config_setting next = setting_empty(HELD_SETTING);

	next.value = text;
	return sync_write(nucleus, call, next, false);
}

int held_setting_obey(struct cell_call *call, const struct config_setting *setting)
{
	if (!setting->serial || strcmp(setting->cell, HELD_SETTING) != 0)
		return 0;
	return held_write(call, setting->value);
}

/* Only the first server does this. So a copy that joins another mesh holds nothing there. */
int held_setting_found(struct nucleus *nucleus, struct cell_call *call)
{
	struct config_setting setting;
	struct core_servers servers;
	struct held_mark mark;
	int err = held_read(call, &mark);

	if (err || !*mark.text)
		return err;
	err = servers_get(call, &servers) ?: copy_get(call, HELD_SETTING, &setting);
	if (err || servers.n_nodes != 1 || setting.serial)
		return err;
	return text_share(nucleus, call, mark.text);
}

static int share_held(struct cell_call *call, void *nucleus, const struct held_mark *in)
{
	const int err = owner_check(call);

	if (err)
		return err;
	if (!held_has(in->text, HELD_COPY) || strlen(in->text) > strlen(HELD_ALL))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "that is no mark of a copy");
	return text_share(nucleus, call, in->text);
}

int held_setting_serve(struct cell_call *call, struct nucleus *nucleus)
{
	static const struct held_sharing_handlers handlers = { .share_held = share_held };

	return cell_serve(call, &held_sharing_service, &handlers, nucleus);
}
