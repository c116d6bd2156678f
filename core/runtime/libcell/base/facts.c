#include <cell/internal/facts.h>

#include <cell/facts.h>
#include <cell/message.h>
#include <string.h>

#define BLANKS " \t"

static const struct facts shipped[] = {
#include <facts.table.h>
};

const struct facts *facts_next(const struct facts *facts)
{
	if (!facts)
		return shipped;
	return facts + 1 < shipped + sizeof shipped / sizeof *shipped ? facts + 1 : NULL;
}

static bool is_word(const char *text, size_t len, const char *word)
{
	return text[0] == word[0] && strncmp(text, word, len) == 0 && !word[len];
}

static const struct facts *facts_named(const char *name, size_t len)
{
	for (const struct facts *it = shipped; it; it = facts_next(it))
		if (is_word(name, len, it->name))
			return it;
	return NULL;
}

const struct facts *facts_shipped(const char *name)
{
	const size_t len = strcspn(name, "@"), suffix_len = strlen(SECOND_NAME_SUFFIX);
	const struct facts *facts;

	if (len <= suffix_len ||
	    !is_word(name + len - suffix_len, suffix_len, SECOND_NAME_SUFFIX))
		return facts_named(name, len);
	facts = facts_named(name, len - suffix_len);
	return facts_have(facts, "cell", "second-name", "yes") ? facts : NULL;
}

const char *facts_get(const struct facts *facts, const char *section, const char *key)
{
	for (size_t i = 0; facts && i < facts->n_items; i++) {
		const struct fact *it = &facts->items[i];

		if (strcmp(it->key, key) == 0 && strcmp(it->section, section) == 0)
			return it->value;
	}
	return NULL;
}

bool facts_have(const struct facts *facts, const char *section, const char *key,
		const char *word)
{
	const char *at = facts_get(facts, section, key);

	while (at && *at) {
		const size_t len = strcspn(at, BLANKS);

		if (is_word(at, len, word))
			return true;
		at += len + strspn(at + len, BLANKS);
	}
	return false;
}

bool facts_have_role(const struct facts *facts, enum facts_role role)
{
	return facts && (facts->roles & role);
}

bool facts_give_way(const struct facts *facts)
{
	return facts && !facts_have(facts, "cell", "reserved", "name");
}

const char *cell_fact(const char *cell, const struct cell_method *method, const char *section,
		      const char *key)
{
	const struct facts *facts = facts_shipped(cell);

	if (!(method->flags & CELL_METHOD_SHIPPED) && facts_give_way(facts))
		return NULL;
	return facts_get(facts, section, key);
}
