/* The topics and groups that deployed releases declare: proto/ops_release.proto. */
#include "handover.h"
#include "holders.h"
#include "renames.h"
#include "subscribe.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/release.h>
#include <cell/internal/text.h>

struct matching {
	struct stream *self;
	struct cell_call *call;
	const struct ops_release *release;
	struct stream_topic *topics; /* of all versions, each name once */
	size_t n_topics;
	struct subscriptions versions[RELEASE_VERSIONS_MAX];
	struct cell_error trouble; /* the first; it does not keep the rest from matching */
};

static void trouble_note(struct matching *it, int r)
{
	if (r < 0 && !it->trouble.code)
		(void)cell_fail(&it->trouble, r, "%s", cell_error(it->call)->text);
}

/* ---- topics ---- */

/* NAME may be any that the topic has had. */
static struct stream_topic *wanted_find(const struct matching *it, const char *name)
{
	const char *stored = topic_stored_name(it->self, name);

	for (size_t i = 0; i < it->n_topics; i++)
		if (strcmp(topic_stored_name(it->self, it->topics[i].name), stored) == 0)
			return &it->topics[i];
	return NULL;
}

static int wanted_add(struct matching *it, const struct ops_declaration *item)
{
	struct cell_arena *arena = cell_arena(it->call);
	struct stream_settings *settings;
	struct stream_topic topic, *known;
	int r;

	if (strcmp(item->cell, STREAM_CELL) != 0 || !starts_with(item->name, "topic "))
		return 0;
	r = message_decode(arena, &stream_topic_type,
			   (struct cell_bytes){ .at = item->body, .len = item->n_body },
			   &topic, cell_error_slot(it->call));
	if (r < 0)
		return r;
	known = wanted_find(it, topic.name);
	if (!known)
		return cell_append(it->call, it->n_topics, it->topics, topic);
	if (!topic.settings)
		return 0;
	settings = arena_copy(arena, known->settings ?: topic.settings, sizeof *settings);
	if (!settings || !settings_widen(settings, topic.settings, arena))
		return no_memory(cell_error_slot(it->call), "a topic");
	known->settings = settings;
	return 0;
}

static void topic_match(struct matching *it, const struct stream_topic *wanted)
{
	struct declaring how = { .by = it->release->program,
				 .is_trusted = true,
				 .release = it->release };

	trouble_note(it, declared_log(&how, topic_declare(it->self, it->call, wanted, &how)));
}

static void topics_match(struct matching *it)
{
	struct topic *topic;

	/* Other nodes would hear that nobody holds them. */
	if (it->release->is_behind)
		return;
	for (size_t i = 0; i < it->n_topics; i++)
		if (!it->release->only_updates || topic_named(it->self, it->topics[i].name))
			topic_match(it, &it->topics[i]);
	topics_walk(topic, it->self)
		if (holders_have(&topic->declared, it->release->program) &&
		    !topic_gives_way(it->self, topic) && !wanted_find(it, topic->name))
			topic_match(it, &(struct stream_topic){ .name = topic->name });
}

/* ---- groups ---- */

/* A group has one method, and a method one group. */
static bool is_replaced(const struct subscription *older, const struct subscriptions *newer)
{
	const struct stream_subscription *of = older->group.settings;

	for (size_t i = 0; i < newer->n; i++)
		if (strcmp(newer->items[i].group.method, older->group.method) == 0)
			return true;
	return subscriptions_find(newer, of->topic, of->group);
}

/* If OLDER only has another name for the function, its instances get messages, too. */
static void older_note(const struct subscription *older, struct subscriptions *newer)
{
	const struct stream_subscription *of = older->group.settings;
	struct subscription *same = subscriptions_find(newer, of->topic, of->group);

	if (same && strcmp(same->group.method, older->group.method) != 0 &&
	    (fit_is_subset(same->method->in, older->method->in) ||
	     fit_is_version(same->method->in, older->method->in)))
		same->group.older_method = older->group.method;
}

static void groups_declare(struct matching *it)
{
	struct subscriptions *newer = &it->versions[0], *older = &it->versions[1];
	size_t n_kept = 0;

	for (size_t i = 0; it->release->n_versions > 1 && i < newer->n; i++) {
		const struct stream_subscription *of = newer->items[i].group.settings;

		newer->items[i].group.is_arriving =
			!subscriptions_find(older, of->topic, of->group);
	}
	for (size_t i = 0; i < older->n; i++) {
		older_note(&older->items[i], newer);
		if (!is_replaced(&older->items[i], newer))
			older->items[n_kept++] = older->items[i];
	}
	older->n = n_kept;
	for (struct subscriptions *all = newer; all <= older; all++)
		for (size_t i = 0; i < all->n; i++) {
			const struct stream_subscription *of = all->items[i].group.settings;

			all->items[i].group.is_released = true;
			if (!it->release->only_updates ||
			    group_find(it->self, of->topic, of->group))
				trouble_note(it, subscription_declare(it->self, it->call,
								      &all->items[i]));
		}
}

static void groups_withdraw(struct matching *it)
{
	const struct ops_release *release = it->release;
	const bool is_released = release->n_versions > 0;
	struct group *group;

	groups_walk(group, it->self) {
		const char *topic = group->topic->name;
		const bool withdraws =
			is_released || group->declared.is_withdrawn ||
			release_withdraws(release, group->declared.is_released);

		if (subscriptions_find(&it->versions[0], topic, group->name) ||
		    subscriptions_find(&it->versions[1], topic, group->name))
			continue;
		if (handover_awaits(group, release->program) &&
		    (is_released || release_withdraws(release, true)))
			trouble_note(it, handover_cancel(group, it->call));
		if (strcmp(group->declared.cell, release->program) != 0)
			continue;
		trouble_note(it, group_withdraw(group, it->call, withdraws, is_released));
		trouble_note(it, handover_finish(group, it->call));
	}
}

bool release_has_groups(struct stream *self, const char *cell)
{
	struct group *group;

	groups_walk(group, self) {
		const struct topics_group *it = &group->declared;

		if (handover_awaits(group, cell))
			it = it->successor;
		if (it->is_released && strcmp(it->cell, cell) == 0)
			return true;
	}
	return false;
}

/* ---- the method ---- */

static int versions_read(struct matching *it)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < it->release->n_versions; i++) {
		const struct ops_declarations *version = &it->release->versions[i];

		for (size_t k = 0; r == 0 && k < version->n_items; k++)
			r = wanted_add(it, &version->items[k]);
		if (r == 0 && version->schema)
			r = subscriptions_read(&it->versions[i], it->call,
					       it->release->program, version->schema);
		for (size_t k = 0; r == 0 && k < it->versions[i].n; k++)
			r = renames_match_group(it->self, it->call, version,
						&it->versions[i].items[k].group);
	}
	return r;
}

static int match(struct cell_call *call, void *self, const struct ops_release *in)
{
	struct matching it = { .self = self, .call = call, .release = in };
	int r = release_check(call, it.self->node, in);

	if (r == 0)
		r = renames_match_topics(it.self, call, in);
	if (r == 0)
		r = versions_read(&it);
	if (r == 0) {
		topics_match(&it);
		groups_declare(&it);
		groups_withdraw(&it);
	}
	/* By now the groups have their aliases, too. */
	merge_ask(self);
	for (size_t i = 0; i < RELEASE_VERSIONS_MAX; i++)
		subscriptions_deinit(&it.versions[i]);
	if (it.trouble.code)
		return cell_refuse(call, it.trouble.code, "%s", it.trouble.text);
	return r;
}

int release_serve(struct stream *self, struct cell_call *call)
{
	static const struct ops_releases_handlers handlers = { .match = match };

	return cell_serve(call, &ops_releases_service, &handlers, self);
}
