/* A small GraphQL schema with each kind of type, for tests of the language. */
#pragma once

#include "graphql/language/schema.h"

#include <cell/cell.h>

static inline struct gql_schema *graphql_sample(struct cell_arena *arena)
{
	struct gql_schema *s = gql_schema_new(arena);
	struct gql_type *query = gql_type_add(s, GQL_OBJECT, "Query");
	struct gql_type *feed = gql_type_add(s, GQL_OBJECT, "Subscription");
	struct gql_type *user = gql_type_add(s, GQL_OBJECT, "User");
	struct gql_type *filter = gql_type_add(s, GQL_INPUT_OBJECT, "Filter");
	struct gql_type *role = gql_type_add(s, GQL_ENUM, "Role");
	struct gql_type *json = gql_type_add(s, GQL_SCALAR, "JSON");
	struct gql_field *count = gql_field_add(s, query, "count", s->integer);

	gql_argument_add(s, count, "filter", filter);
	gql_argument_add(s, count, "ids", gql_list_of(arena, s->integer->non_null));
	gql_argument_add(s, count, "above", s->real);
	gql_argument_add(s, count, "any", json);
	gql_argument_add(s, gql_field_add(s, query, "user", user), "id",
			 s->integer->non_null);
	gql_field_add(s, query, "me", user);
	gql_field_add(s, feed, "joined", user);
	gql_field_add(s, user, "id", s->integer->non_null);
	gql_field_add(s, user, "name", s->string);
	gql_field_add(s, user, "boss", user)->has_resolver = true;
	gql_field_add(s, user, "friends", gql_list_of(arena, user->non_null));
	gql_field_add(s, filter, "role", role->non_null);
	gql_field_add(s, filter, "limit", s->integer->non_null)->default_text = "10";
	gql_field_add(s, filter, "or", filter);
	gql_field_add(s, role, "ADMIN", NULL);
	gql_field_add(s, role, "GUEST", NULL)->deprecation = "Sign up.";
	s->roots[GQL_QUERY] = query;
	s->roots[GQL_SUBSCRIPTION] = feed;
	cell_assert(gql_schema_finish(s, NULL) == 0);
	return s;
}
