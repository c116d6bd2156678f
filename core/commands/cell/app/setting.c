/* The settings that a cell declares, and the values that fit them. */
#include <cell/internal/app_file.h>

#include <cell/config.h>
#include <cell/internal/application.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <ctype.h>

static const char *const type_names[] = {
	[APP_INTEGER] = "integer",
	[APP_NUMBER] = "number",
	[APP_BOOL] = "bool",
	[APP_TEXT] = "text",
};

/* The spelling of a bool that programs get; NULL if TEXT is none. */
static const char *bool_text(const char *text)
{
	static const char *const yes[] = { "yes", "true", "on" };
	static const char *const no[] = { "no", "false", "off" };

	if (strings_have(yes, sizeof yes / sizeof *yes, text))
		return "true";
	return strings_have(no, sizeof no / sizeof *no, text) ? "false" : NULL;
}

/* A manifest has only the default, so that gives the type. */
static enum app_type type_of(const char *text)
{
	if (cell_config_parse_integer(text, &(int64_t){ 0 }))
		return APP_INTEGER;
	if (strchr(text, '.') && cell_config_parse_number(text, &(double){ 0 }))
		return APP_NUMBER;
	return cell_config_parse_bool(text, &(bool){ false }) ? APP_BOOL : APP_TEXT;
}

const char *app_setting_set(struct app_setting *setting, const char *value)
{
	if (setting->type == APP_INTEGER &&
	    !cell_config_parse_integer(value, &(int64_t){ 0 }))
		return "a whole number";
	if (setting->type == APP_NUMBER && !cell_config_parse_number(value, &(double){ 0 }))
		return "a number";
	if (setting->type == APP_BOOL)
		value = bool_text(value);
	if (!value)
		return "yes or no";
	setting->value = value;
	setting->is_set = true;
	return NULL;
}

const char *app_setting_variable(const char *name, struct cell_arena *arena)
{
	char *variable = cell_arena_printf(arena, APP_CONFIG_PREFIX "%s", name);

	for (char *at = variable; at && *at; at++)
		*at = (char)(*at == '-' ? '_' : toupper((unsigned char)*at));
	return variable;
}

/* ---- declarations ---- */

struct list {
	struct app_setting *items;
	size_t n;
	struct cell_arena *arena;
	struct cell_error *err;
};

/* Add the setting whose name is the LEN bytes at WORD, in any case and with any '_'. */
static int list_add(struct list *list, const char *word, size_t len, enum app_type type,
		    const char *value, bool is_of_manifest)
{
	char *name = cell_arena_strndup(list->arena, word, len);
	struct app_setting *setting;

	value = cell_arena_strdup(list->arena, value);
	if (!name || !value)
		return no_memory(list->err, "a setting");
	for (char *at = name; *at; at++)
		*at = (char)(*at == '_' ? '-' : tolower((unsigned char)*at));
	for (size_t i = 0; i < list->n; i++) {
		setting = &list->items[i];
		if (strcmp(setting->name, name) != 0)
			continue;
		if (!is_of_manifest)
			return cell_fail(list->err, CELL_INVALID_ARGUMENT,
					 "the program declares the setting %s in two ways",
					 name);
		setting->value = value;
		return 0;
	}
	setting = array_push(list->arena, list->items, list->n);
	if (!setting)
		return no_memory(list->err, "a setting");
	*setting = (struct app_setting){ .name = name, .type = type, .value = value };
	return 0;
}

static int record_add(struct list *list, const char *record)
{
	const char *name = strchr(record, ' ');
	const char *equals = name ? strchr(name, '=') : NULL;

	for (size_t type = 0; equals && type < sizeof type_names / sizeof *type_names; type++)
		if (text_after(record, type_names[type]) == name)
			return list_add(list, name + 1, (size_t)(equals - name - 1),
					(enum app_type)type, equals + 1, false);
	return cell_fail(list->err, CELL_INVALID_ARGUMENT,
			 "the setting '%s' is of an unknown kind; upgrade Cell on this node",
			 inifile_show(record).text);
}

int app_settings_read(const char *const *records, const struct cell_manifest *manifest,
		      struct cell_arena *arena, struct app_setting **ret_settings,
		      size_t *ret_n, struct cell_error *err)
{
	struct list list = { .arena = arena, .err = err };
	int r = 0;

	for (; r == 0 && *records; records++)
		r = record_add(&list, *records);
	for (size_t i = 0; r == 0 && i < manifest->n_env; i++) {
		const char *name = text_after(manifest->env[i], APP_CONFIG_PREFIX);
		const char *equals = name ? strchr(name, '=') : NULL;

		if (equals)
			r = list_add(&list, name, (size_t)(equals - name),
				     type_of(equals + 1), equals + 1, true);
	}
	if (r < 0)
		return r;
	*ret_settings = list.items;
	*ret_n = list.n;
	return 0;
}
