#include "chain.h"

#include "../base/map.h"

struct step {
	const struct pin *pin;
	const struct step *from; /* NULL: the root */
};

/* Breadth first. */
struct search {
	const struct pin *target;
	struct step **queue;
	size_t n_queued;
	struct map seen;
	struct chains chains;
};

static void add_path(struct strings *through, const struct step *step)
{
	if (!step)
		return;
	add_path(through, step->from);
	strings_add(through, pin_label(step->pin));
}

static void reach(struct search *search, const struct step *from, const struct pin *pin,
		  const char *minimum)
{
	const char *label = pin_label(pin);

	if (pin == search->target) {
		struct chain chain = { .name = pin->release.name, .minimum = minimum };

		add_path(&chain.through, from);
		array_add(search->chains.items, search->chains.n, chain);
	} else if (!map_get(&search->seen, label)) {
		struct step *step = memory_alloc(sizeof *step);

		*step = (struct step){ pin, from };
		map_put(&search->seen, label, step);
		array_add(search->queue, search->n_queued, step);
	}
}

struct chains chains_find(const struct package *root, const struct lock *lock,
			  const struct pin *pin)
{
	struct search search = { .target = pin };

	for (size_t i = 0; i < root->n_dependencies; i++) {
		const struct dependency *on = &root->dependencies[i];

		reach(&search, NULL, lock_find(lock, on->name, on->version), on->version);
	}
	for (size_t i = 0; i < search.n_queued; i++) {
		const struct step *step = search.queue[i];

		for (size_t k = 0; k < step->pin->release.n_needs; k++)
			reach(&search, step, step->pin->needs[k],
			      step->pin->release.needs[k].version);
	}
	return search.chains;
}

const char *chain_format(const struct chain *chain, const char *root_label)
{
	return string_format("%s -> %s%s%s %s", root_label,
			     strings_join(&chain->through, " -> "),
			     chain->through.n ? " -> " : "", chain->name, chain->minimum);
}
