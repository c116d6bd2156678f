#include "setting.h"

#include <cell/internal/facts.h>
#include <string.h>

bool setting_is_kind(const char *cell, const char *kind)
{
	return facts_have(facts_shipped(cell), "settings", "kind", kind);
}

struct config_setting setting_find(const struct config_copy *copy, const char *cell)
{
	for (size_t i = 0; i < copy->n_settings; i++)
		if (strcmp(copy->settings[i].cell, cell) == 0)
			return copy->settings[i];
	return (struct config_setting){ .cell = cell, .value = "", .own = "", .used = "" };
}

bool setting_is_local(const struct config_setting *setting)
{
	return setting->is_refused || setting->is_edited ||
	       (!setting->serial && *setting->own);
}

bool setting_is_pending(const struct config_setting *setting)
{
	return setting_is_local(setting) && !setting->is_refused;
}

bool setting_is_stale(const struct config_setting *setting)
{
	return setting->serial && setting_is_kind(setting->cell, "file") &&
	       setting->agreed_serial != setting->serial;
}

static const char *mesh_value(const struct config_setting *setting)
{
	return setting->is_paused ? "" : setting->value;
}

const char *setting_in_force(const struct config_setting *setting)
{
	return setting_is_local(setting) ? setting->own : mesh_value(setting);
}

/* A file that has once agreed with the mesh follows it, until its next edit. */
static void edit_settle(struct config_setting *setting)
{
	if (strcmp(setting->own, mesh_value(setting)) != 0)
		return;
	setting->is_edited = false;
	setting->agreed_serial = setting->serial;
}

void setting_note_own(struct config_setting *setting, const char *own)
{
	/* The cell itself writes the value that it was given into its file. */
	const bool is_copy = *own && strcmp(setting->used, own) == 0;

	if (strcmp(setting->own, own) != 0 && !is_copy)
		setting->is_edited = true;
	setting->own = own;
	edit_settle(setting);
}

void setting_take(struct config_setting *setting, const struct config_setting *from)
{
	setting->serial = from->serial;
	setting->value = from->value;
	setting->is_paused = from->is_paused;
	setting->hidden = from->hidden;
	setting->n_hidden = from->n_hidden;
	edit_settle(setting);
}

bool setting_equals(const struct config_setting *a, const struct config_setting *b)
{
	return a->serial == b->serial && a->is_paused == b->is_paused &&
	       strcmp(a->value, b->value) == 0;
}
