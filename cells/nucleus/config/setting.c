#include "setting.h"

#include <cell/internal/alert.h>
#include <cell/internal/facts.h>
#include <cell/internal/text.h>

bool setting_is_kind(const char *cell, const char *kind)
{
	return facts_have(facts_shipped(cell), "settings", "kind", kind);
}

bool setting_is_alert(const char *name)
{
	return strcmp(name, ALERT_SETTING) == 0;
}

const char *setting_reader(const char *name)
{
	return setting_is_alert(name) ? ALERT_KEEPER : name;
}

struct config_setting setting_empty(const char *cell)
{
	return (struct config_setting){ .cell = cell,
					.value = "",
					.shared_by = "",
					.own = "",
					.used = "",
					.trouble = "" };
}

struct config_setting setting_find(const struct config_copy *copy, const char *cell)
{
	for (size_t i = 0; i < copy->n_settings; i++)
		if (strcmp(copy->settings[i].cell, cell) == 0)
			return copy->settings[i];
	return setting_empty(cell);
}

bool setting_is_local(const struct config_setting *setting)
{
	return setting->is_refused || setting->is_edited || *setting->trouble ||
	       (!setting->serial && *setting->own);
}

bool setting_is_pending(const struct config_setting *setting)
{
	return setting_is_local(setting) && !setting->is_refused;
}

bool setting_is_stale(const struct config_setting *setting)
{
	return setting->serial && setting_is_kind(setting->cell, "files") &&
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

static bool bytes_equal(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
	return a_len == b_len && (!a_len || memcmp(a, b, a_len) == 0);
}

static bool agrees(const struct config_setting *it)
{
	return strcmp(it->own, mesh_value(it)) == 0 &&
	       bytes_equal(it->own_hidden, it->n_own_hidden, it->hidden, it->n_hidden);
}

bool setting_is_behind(const struct config_setting *setting)
{
	return setting->serial && setting_is_kind(setting->cell, "files") &&
	       !setting_is_local(setting) && !agrees(setting);
}

/* A file that has once agreed with the mesh follows it, until its next edit. */
static void edit_settle(struct config_setting *setting)
{
	if (!agrees(setting))
		return;
	setting->is_edited = false;
	setting->is_half_written = false;
	setting->agreed_serial = setting->serial;
}

void setting_note_own(struct config_setting *setting, const struct config_setting *now)
{
	if (!setting_own_equals(setting, now) && !setting->is_half_written)
		setting->is_edited = true;
	setting->own = now->own;
	setting->own_hidden = now->own_hidden;
	setting->n_own_hidden = now->n_own_hidden;
	edit_settle(setting);
}

void setting_take(struct config_setting *setting, const struct config_setting *from,
		  const char *node)
{
	const bool is_new_share = from->shared_serial > setting->serial;

	setting->serial = from->serial;
	setting->value = from->value;
	setting->is_paused = from->is_paused;
	setting->hidden = from->hidden;
	setting->n_hidden = from->n_hidden;
	setting->shared_serial = from->shared_serial;
	setting->shared_by = from->shared_by;
	setting->overruled = from->overruled;
	setting->n_overruled = from->n_overruled;
	edit_settle(setting);
	if (!is_new_share || strcmp(from->shared_by, node) == 0)
		return;
	if (strings_have(from->overruled, from->n_overruled, node))
		setting->is_edited = false;
	/* The same edit may be in its files already, while its cell runs with older ones. */
	if (setting_is_kind(setting->cell, "files") && !setting_is_local(setting))
		setting->must_restart = true;
}

struct config_setting setting_from_own(const struct config_setting *setting)
{
	struct config_setting next = setting_empty(setting->cell);

	next.serial = setting->serial;
	next.value = setting->own;
	next.hidden = setting->own_hidden;
	next.n_hidden = setting->n_own_hidden;
	return next;
}

bool setting_equals(const struct config_setting *a, const struct config_setting *b)
{
	return a->serial == b->serial && a->is_paused == b->is_paused &&
	       strcmp(a->value, b->value) == 0;
}

bool setting_own_equals(const struct config_setting *a, const struct config_setting *b)
{
	return strcmp(a->own, b->own) == 0 &&
	       bytes_equal(a->own_hidden, a->n_own_hidden, b->own_hidden, b->n_own_hidden);
}
