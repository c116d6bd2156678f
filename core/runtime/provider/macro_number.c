#include "macro_work.h"

#include <cell/cell.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/numbers.h>
#include <cell/internal/text.h>
#include <stdlib.h>
#include <string.h>

/* A line that gives a number to a name. NUMBER is 0 for other lines. */
struct claim {
	const char *name;
	uint32_t number;
	bool is_reserved;
};

struct contest {
	struct cell_macro_work *work;
	const char *word;
	const struct macro_kept_of *kept, *live;
};

static struct claim claim_of(const struct contest *c, const struct macro_kept *line)
{
	const char *name = text_after(line->key, c->word);
	const char *reserved = text_after(line->key, "reserved ");

	if (name && *name == ' ')
		return (struct claim){ name + 1, (uint32_t)strtoul(line->value, NULL, 10),
				       false };
	return (struct claim){ line->value,
			       reserved ? (uint32_t)strtoul(reserved, NULL, 10) : 0, true };
}

/* The field that member I is part of: has_x and n_x before x belong to x. */
static const char *field_name(const struct macro_type *type, size_t i)
{
	const char *name = type->members[i].name;
	const char *rest = text_after(name, "has_") ?: text_after(name, "n_");

	return rest && i + 1 < type->n_members && strcmp(type->members[i + 1].name, rest) == 0
		       ? rest
		       : name;
}

/* Whether a member is called *NAME, or was: then *NAME becomes its name of today. */
static bool member_find(const struct contest *c, const char **name)
{
	const struct macro_type *type =
		cell_macro_plain_type(c->work, cell_macro_declaration(c->work)->type);
	const char *now = NULL;

	type = macro_fields(cell_macro_request(c->work), type);
	for (size_t i = 0; type && i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];

		if (strcmp(member->name, *name) == 0)
			return true;
		for (size_t k = 0; k < member->n_attributes; k++)
			if (strcmp(member->attributes[k].name, "renamed") == 0 &&
			    member->attributes[k].n_values == 1 &&
			    strcmp(member->attributes[k].values->text, *name) == 0)
				now = field_name(type, i);
	}
	*name = now ?: *name;
	return now != NULL;
}

static bool is_one_member(const struct contest *c, const char *a, const char *b)
{
	(void)member_find(c, &a);
	(void)member_find(c, &b);
	return strcmp(a, b) == 0;
}

static bool are_rivals(const struct contest *c, struct claim a, struct claim b)
{
	if (!a.number || !b.number || (a.is_reserved && b.is_reserved))
		return false;
	if (a.number == b.number)
		return !is_one_member(c, a.name, b.name);
	return !a.is_reserved && !b.is_reserved && strcmp(a.name, b.name) == 0;
}

bool macro_numbers_collide(struct cell_macro_work *work, const char *word,
			   const struct macro_kept_of *kept)
{
	const struct contest c = { work, word, kept, NULL };
	struct claim *all =
		kept ? cell_arena_calloc(cell_arena(work->call), kept->n_kept, sizeof *all)
		     : NULL;

	for (size_t i = 0; all && i < kept->n_kept; i++) {
		all[i] = claim_of(&c, &kept->kept[i]);
		for (size_t k = 0; all[i].number && k < i; k++)
			if (are_rivals(&c, all[i], all[k]))
				return true;
	}
	return false;
}

const char *macro_number_contested(const struct macro_kept_of *kept, uint32_t number)
{
	/* The last line has the most names. */
	for (size_t i = kept ? kept->n_kept : 0; i-- > 0;) {
		const char *text = text_after(kept->kept[i].key, MACRO_CONTESTED);

		if (text && strtoul(text, NULL, 10) == number)
			return kept->kept[i].value;
	}
	return NULL;
}

static bool is_listed(const char *list, const char *name)
{
	for (size_t len = strlen(name); list; list = strchr(list, ',')) {
		list += *list == ',';
		if (strncmp(list, name, len) == 0 && (!list[len] || list[len] == ','))
			return true;
	}
	return false;
}

static bool is_live(const struct contest *c, struct claim claim)
{
	for (size_t i = 0; c->live && i < c->live->n_kept; i++) {
		struct claim live = claim_of(c, &c->live->kept[i]);

		if (live.number == claim.number && is_one_member(c, live.name, claim.name))
			return true;
	}
	return false;
}

/* The higher, the better the right of CLAIM to its number. */
static int right_of(const struct contest *c, struct claim claim)
{
	if (!is_listed(macro_number_contested(c->kept, claim.number), claim.name))
		return is_live(c, claim);
	/* A later merge has brought back the line of a member that lost. */
	for (size_t i = 0; i < c->kept->n_kept; i++) {
		struct claim other = claim_of(c, &c->kept->kept[i]);

		if (other.number != claim.number && are_rivals(c, claim, other))
			return -1;
	}
	return 2 + is_live(c, claim);
}

/* A name that the source lacks may be a former one of its rival, which must then stay. */
static bool is_known(const struct contest *c, struct claim claim)
{
	return claim.is_reserved || member_find(c, &claim.name);
}

/* Whether CLAIM loses. *RET_IS_CONTESTED: it loses, or wins against another name. */
static bool loses(const struct contest *c, struct claim claim, bool *ret_is_contested)
{
	bool is_loser = false;

	*ret_is_contested = false;
	for (size_t i = 0; i < c->kept->n_kept; i++) {
		struct claim other = claim_of(c, &c->kept->kept[i]);
		int lead;

		if (!are_rivals(c, claim, other))
			continue;
		lead = right_of(c, claim) - right_of(c, other);
		if (lead == 0 && !(is_known(c, claim) && is_known(c, other)))
			continue;
		is_loser |= lead <= 0;
		*ret_is_contested |= lead <= 0 || claim.number == other.number;
	}
	return is_loser;
}

struct macro_kept_of macro_numbers_settle(struct cell_macro_work *work, const char *word,
					  const struct macro_kept_of *kept,
					  const struct macro_kept_of *live)
{
	const struct contest c = { work, word, kept, live };
	struct macro_kept *list =
		cell_arena_calloc(cell_arena(work->call), 2 * kept->n_kept + 1, sizeof *list);
	struct macro_kept_of left = { .ns = kept->ns, .kept = list };
	bool collides = macro_numbers_collide(work, word, kept);

	work->is_out_of_memory |= !list;
	for (size_t i = 0; list && i < kept->n_kept; i++)
		if (text_after(kept->kept[i].key, MACRO_CONTESTED))
			list[left.n_kept++] = kept->kept[i];
	for (size_t i = 0; list && i < kept->n_kept; i++) {
		struct claim claim = claim_of(&c, &kept->kept[i]);
		bool is_contested = false;
		struct macro_kept line;

		if (!text_after(kept->kept[i].key, MACRO_CONTESTED) &&
		    (!collides || !loses(&c, claim, &is_contested)))
			list[left.n_kept++] = kept->kept[i];
		line.value =
			is_contested ? macro_number_contested(&left, claim.number) : NULL;
		if (!is_contested || is_listed(line.value, claim.name))
			continue;
		line.key = cell_macro_printf(work, MACRO_CONTESTED "%u", claim.number);
		line.value =
			line.value ? cell_macro_printf(work, "%s,%s", line.value, claim.name)
				   : claim.name;
		if (line.key && line.value)
			list[left.n_kept++] = line;
	}
	for (size_t i = 0; i < left.n_kept; i++)
		if (text_after(list[i].key, MACRO_CONTESTED))
			(void)cell_macro_keep(work, list[i].key, list[i].value);
	return left;
}
