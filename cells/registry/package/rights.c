#include "rights.h"

#include "../base/text.h"

static void append(json_t *array, const char *text)
{
	(void)json_array_append_new(array, json_string(text));
}

static json_t *words_of(const char *const *words, size_t n)
{
	json_t *array = json_array();

	for (size_t i = 0; i < n; i++)
		append(array, words[i]);
	return array;
}

static json_t *uses_of(const struct cell_manifest *manifest)
{
	json_t *uses = json_array();

	for (size_t i = 0; i < manifest->n_uses; i++)
		append(uses, manifest->uses[i].cell);
	if (!cell_channels_is_empty(&manifest->uses_any))
		append(uses, "*");
	return uses;
}

static json_t *callers_of(const struct cell_manifest *manifest)
{
	json_t *callers = json_array();

	if (manifest->serves_any_uid)
		append(callers, "uid any");
	for (size_t i = 0; i < manifest->n_serves_uids; i++)
		append(callers, string_format("uid %u", manifest->serves_uids[i]));
	for (size_t i = 0; i < manifest->n_serves_remotes; i++)
		append(callers, string_format("%s/%s", manifest->serves_remotes[i].node,
					      manifest->serves_remotes[i].cell));
	return callers;
}

json_t *rights_of(const struct cell_manifest *manifest)
{
	return json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:s*, s:s*, s:s*, s:o*, s:o*}",
			 "network", manifest->network == CELL_NETWORK_HOST ? "host" : "none",
			 "read-only", words_of(manifest->read_only, manifest->n_read_only),
			 "uses", uses_of(manifest), "serves", callers_of(manifest), "env",
			 words_of(manifest->env, manifest->n_env), "macros",
			 words_of(manifest->namespaces, manifest->n_namespaces), "user",
			 manifest->user, "speaks-for",
			 manifest->speaks_for_remote ? "remote" : NULL, "start",
			 manifest->start == CELL_START_BOOT ? "boot" : NULL, "hosts",
			 manifest->n_hosts ? words_of(manifest->hosts, manifest->n_hosts)
					   : NULL,
			 "secrets",
			 manifest->n_secrets
				 ? words_of(manifest->secrets, manifest->n_secrets)
				 : NULL);
}

struct strings rights_words(const json_t *value)
{
	struct strings words = { 0 };

	if (json_is_string(value))
		strings_add(&words, json_string_value(value));
	for (size_t i = 0; i < json_array_size(value); i++)
		strings_add(&words, json_string_value(json_array_get(value, i)));
	return words;
}

void rights_list(const struct cell_manifest *manifest, struct strings *list)
{
	json_auto_t *rights = rights_of(manifest);
	const char *key;
	json_t *value;

	json_object_foreach(rights, key, value)
	{
		const struct strings words = rights_words(value);

		/* "env NAME=VALUE" takes nothing from the node. */
		for (size_t i = 0; i < words.n; i++)
			if (strcmp(key, "env") != 0 || !strchr(words.items[i], '='))
				strings_add(list, string_concat(key, " ", words.items[i]));
	}
}

static void add_channels(struct strings *list, const char *cell,
			 const struct cell_channels *channels)
{
	char name[CELL_CHANNEL_NAME_MAX];

	/* Below 0x80, only the channels with a name are in use. */
	for (unsigned i = 0; i <= UINT8_MAX; i++)
		if (cell_channels_has(channels, (uint8_t)i) &&
		    (cell_channel_name((uint8_t)i, name)[0] != '0' || i >= 0x80))
			text_add(list, "uses %s %s", cell, name);
}

struct strings rights_of_bundle(const struct cell_manifest *manifest)
{
	struct strings all = { 0 }, rights = { 0 };

	rights_list(manifest, &all);
	for (size_t i = 0; i < all.n; i++)
		if (!text_after(all.items[i], "uses ") &&
		    !text_after(all.items[i], "start ") &&
		    strcmp(all.items[i], "network none") != 0 &&
		    !strings_has(&rights, all.items[i]))
			strings_add(&rights, all.items[i]);
	for (size_t i = 0; i < manifest->n_uses; i++)
		add_channels(&rights, manifest->uses[i].cell, &manifest->uses[i].channels);
	add_channels(&rights, "*", &manifest->uses_any);
	strings_sort(&rights);
	return rights;
}
