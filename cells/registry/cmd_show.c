/* cell registry show: what an index knows about a package. */
#include "cmd.h"

#include "index/index.h"
#include "release/date.h"
#include "trust/key.h"

static json_t *key_json(const struct listing_key *key)
{
	return json_pack("{s:s, s:s, s:s?, s:b}", "key", key->key, "fingerprint",
			 public_key_fingerprint(key->key), "expires",
			 key->expires_at_s ? date_format(key->expires_at_s) : NULL, "retired",
			 key->is_retired);
}

static json_t *release_json(const struct release *release)
{
	json_t *needs = json_array();

	for (size_t i = 0; i < release->n_needs; i++) {
		const struct release_need *need = &release->needs[i];

		(void)json_array_append_new(needs,
					    json_pack("{s:s, s:s, s:s?}", "name", need->name,
						      "version", need->version, "index",
						      need->index));
	}
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:b, s:s, s:o}", "version",
			 release->version, "published", date_format(release->entered_at_s),
			 "signer", release->signer, "tree", release->tree_hash, "tag",
			 release->tag_hash, "yanked", release->is_yanked, "reason",
			 release->yank_reason, "dependencies", needs);
}

static json_t *listing_json(const struct listing *listing, const char *index)
{
	json_t *keywords = json_array(), *keys = json_array(), *releases = json_array();
	const struct release *latest = listing_latest(listing);
	struct strings words = { 0 };

	text_add_words(&words, listing->keywords);
	for (size_t i = 0; i < words.n; i++)
		(void)json_array_append_new(keywords, json_string(words.items[i]));
	for (size_t i = 0; i < listing->n_keys; i++)
		(void)json_array_append_new(keys, key_json(&listing->keys[i]));
	for (size_t i = listing->n_releases; i-- > 0;)
		(void)json_array_append_new(releases, release_json(&listing->releases[i]));
	return json_pack("{s:s, s:s?, s:s, s:s, s:s, s:s, s:o, s:o, s:o}", "name",
			 listing->name, "version", latest ? latest->version : NULL, "index",
			 index, "address", listing->address, "summary", listing->summary,
			 "license", listing->license, "keywords", keywords, "keys", keys,
			 "releases", releases);
}

static const char *key_text(const struct listing_key *key)
{
	const char *text = string_format("%s%s", public_key_fingerprint(key->key),
					 key->is_retired ? ", retired" : "");

	if (!key->expires_at_s)
		return text;
	return string_format("%s, %s %s", text,
			     key->expires_at_s > date_now() ? "expires" : "expired",
			     date_format(key->expires_at_s));
}

static const char *needs_text(const struct release *release)
{
	struct strings parts = { 0 };

	for (size_t i = 0; i < release->n_needs; i++) {
		const struct release_need *need = &release->needs[i];

		text_add(&parts, "%s %s%s%s", need->name, need->version,
			 need->index ? " from " : "", need->index ?: "");
	}
	return strings_join(&parts, ", ");
}

static void releases_print(const struct listing *listing, const struct out *out)
{
	static const struct out_column columns[] = {
		{ .title = "VERSION" },
		{ .title = "PUBLISHED" },
		{ "NEEDS", .may_shrink = true },
		{ "YANKED", .may_shrink = true },
		{ 0 },
	};
	struct out_table *table = out_table_new(columns);

	for (size_t i = listing->n_releases; i-- > 0;) {
		const struct release *release = &listing->releases[i];

		out_cell(table, OUT_PLAIN, "%s", release->version);
		out_cell(table, OUT_PLAIN, "%.10s", date_format(release->entered_at_s));
		out_cell(table, OUT_PLAIN, "%s", needs_text(release));
		out_cell(table, OUT_WARN, "%s",
			 release->is_yanked && !release->yank_reason[0]
				 ? "yes"
				 : release->yank_reason);
	}
	out_table_print(table, out);
	out_table_free(table);
}

static void field_print(const struct out *out, const char *name, const char *value)
{
	if (value[0])
		out_print(out, OUT_PLAIN, "%-9s %s\n", name, value);
}

static void listing_print(const struct listing *listing, const char *index,
			  const struct out *out)
{
	field_print(out, "package", listing->name);
	field_print(out, "summary", listing->summary);
	field_print(out, "license", listing->license);
	field_print(out, "keywords", listing->keywords);
	field_print(out, "index", index);
	field_print(out, "address", listing->address);
	for (size_t i = 0; i < listing->n_keys; i++)
		field_print(out, "key", key_text(&listing->keys[i]));
	out_print(out, OUT_PLAIN, "\n");
	releases_print(listing, out);
}

static int run(struct command *command, const struct options *options)
{
	const struct index *index;
	struct indexes indexes;
	struct listing listing;
	int r = verb_open_indexes(command, options, &indexes);

	if (r == 0)
		r = indexes_find(&indexes, NULL, command_arg(command, 0), &index, &listing,
				 &command->error);
	if (r < 0)
		return r;
	if (command->is_json)
		return command_json(command, listing_json(&listing, index->name));
	listing_print(&listing, index->name, &command->out);
	return 0;
}

static const struct opts_option options[] = {
	OPTION_ONLY_INDEX, OPTION_OFFLINE, OPTION_REFRESH, OPTION_NODE, { 0 },
};

static const struct opts_argument arguments[] = {
	{ "PACKAGE", .help = "its name" },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell registry show json", "see who signs it before you install it" },
	{ 0 },
};

const struct registry_verb show_verb = {
	.table = { .name = "show",
		   .summary = "show a package's address, keys and releases",
		   .examples = examples,
		   .options = options,
		   .arguments = arguments,
		   .has_json = true },
	.run = run,
};
