/* The Star Wars schema of graphql-js. tests/real/graphql_types/galaxy.ts has the same. */
#include <cell/cell.h>
#include <string.h>

[[cell::service("galaxy")]];

enum episode { NEW_HOPE, EMPIRE, JEDI };

struct [[cell::message]] human {
	const char *id;
	[[graphql::nullable]] const char *name;
	size_t n_appears_in;
	[[graphql::nullable]] const enum episode *appears_in;
	bool has_home_planet;
	const char *home_planet;
};

struct [[cell::message]] droid {
	const char *id;
	[[graphql::nullable]] const char *name;
	size_t n_appears_in;
	[[graphql::nullable]] const enum episode *appears_in;
	[[graphql::nullable]] const char *primary_function;
};

struct [[cell::message, cell::oneof, graphql::interface(fields = [
		 "id", "name", "friends", "appearsIn", "secretBackstory"
	 ])]] character
{
	enum { CHARACTER_NONE, CHARACTER_HUMAN, CHARACTER_DROID } kind;
	union {
		struct human human;
		struct droid droid;
	};
};

struct [[cell::message]] characters {
	size_t n_all;
	[[graphql::nullable]] const struct character *all;
};

struct [[cell::message]] film {
	bool has_episode;
	enum episode episode;
};

struct [[cell::message]] key {
	[[graphql::required]] const char *id;
};

struct [[cell::message]] some_human {
	const struct human *human;
};

struct [[cell::message]] some_droid {
	const struct droid *droid;
};

struct [[cell::message]] story {
	const char *text;
};

static const enum episode films[] = { NEW_HOPE, EMPIRE, JEDI };

#define HUMAN(id, name, n_films, planet)                                                     \
	{                                                                                    \
		.kind = CHARACTER_HUMAN, .human = {                                          \
			id,                                                                  \
			name,                                                                \
			n_films,                                                             \
			films,                                                               \
			sizeof planet > 1,                                                   \
			planet                                                               \
		}                                                                            \
	}
#define DROID(id, name, function)                                                            \
	{                                                                                    \
		.kind = CHARACTER_DROID, .droid = { id, name, 3, films, function }           \
	}

static const struct entry {
	struct character character;
	const char *friends[5];
} cast[] = {
	{ HUMAN("1000", "Luke Skywalker", 3, "Tatooine"),
	  { "1002", "1003", "2000", "2001" } },
	{ HUMAN("1001", "Darth Vader", 3, "Tatooine"), { "1004" } },
	{ HUMAN("1002", "Han Solo", 3, ""), { "1000", "1003", "2001" } },
	{ HUMAN("1003", "Leia Organa", 3, "Alderaan"), { "1000", "1002", "2000", "2001" } },
	{ HUMAN("1004", "Wilhuff Tarkin", 1, ""), { "1001" } },
	{ DROID("2000", "C-3PO", "Protocol"), { "1000", "1002", "1003", "2001" } },
	{ DROID("2001", "R2-D2", "Astromech"), { "1000", "1002", "1003" } },
};

static const struct entry *find(const char *id)
{
	static const struct entry nobody;

	for (size_t i = 0; i < sizeof cast / sizeof *cast; i++) {
		const struct character *it = &cast[i].character;

		if (strcmp(it->kind == CHARACTER_HUMAN ? it->human.id : it->droid.id, id) ==
		    0)
			return &cast[i];
	}
	return &nobody;
}

static int friends_list(struct cell_call *call, const char *id, struct characters *out)
{
	int err = 0;

	for (const char *const *it = find(id)->friends; !err && *it; it++)
		err = cell_append(call, out->n_all, out->all, find(*it)->character);
	return err;
}

[[cell::handler, graphql::query(public = true)]]
static int hero(struct cell_call *, const struct film *in, struct character *out)
{
	*out = find(in->episode == EMPIRE ? "1000" : "2001")->character;
	return 0;
}

[[cell::handler, graphql::query(public = true, unwrap = true)]]
static int human(struct cell_call *, const struct key *in, struct some_human *out)
{
	const struct character *it = &find(in->id)->character;

	if (it->kind == CHARACTER_HUMAN)
		out->human = &it->human;
	return 0;
}

[[cell::handler, graphql::query(public = true, unwrap = true)]]
static int droid(struct cell_call *, const struct key *in, struct some_droid *out)
{
	const struct character *it = &find(in->id)->character;

	if (it->kind == CHARACTER_DROID)
		out->droid = &it->droid;
	return 0;
}

[[cell::handler, graphql::field(of = "human", name = "friends", public = true)]]
static int human_friends(struct cell_call *call, const struct human *in,
			 struct characters *out)
{
	return friends_list(call, in->id, out);
}

[[cell::handler, graphql::field(of = "droid", name = "friends", public = true)]]
static int droid_friends(struct cell_call *call, const struct droid *in,
			 struct characters *out)
{
	return friends_list(call, in->id, out);
}

[[cell::handler,
  graphql::field(of = "human", name = "secretBackstory", public = true, unwrap = true)]]
static int human_story(struct cell_call *call, const struct human *, struct story *)
{
	return cell_refuse(call, CELL_PERMISSION_DENIED, "secretBackstory is secret.");
}

[[cell::handler,
  graphql::field(of = "droid", name = "secretBackstory", public = true, unwrap = true)]]
static int droid_story(struct cell_call *call, const struct droid *, struct story *)
{
	return cell_refuse(call, CELL_PERMISSION_DENIED, "secretBackstory is secret.");
}
