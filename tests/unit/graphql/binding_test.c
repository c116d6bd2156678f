#include "graphql/language/sdl.h"

#include "scripted.h"

#include <stdio.h>
#include <stdlib.h>

#define QUERY(name) "Query_" name "(User) returns (User)"
#define FIELD(name) "user_" name "(User) returns (Nothing)"

static struct gql_api *api;
static struct schema *schemas[4];
static size_t n_schemas;

static void teardown(void)
{
	script_end();
	while (n_schemas)
		schema_release(schemas[--n_schemas]);
	api = NULL;
}

TEST_DEFAULTS(.after = teardown);

/* Add a version of CELL, whose .proto file has TYPES and one METHOD. Returns as
 * gql_api_add(). */
static int version_add(const char *cell, const char *types, const char *method)
{
	static uint8_t set[4096];
	FILE *protoc = popen(
		cell_arena_printf(
			&arena,
			"echo 'syntax = \"proto3\"; package %s.v1; message Nothing {}\n%s"
			" service Resolved { rpc %s; }' | "
			"protoc -I /dev stdin --include_source_info -o /dev/stdout",
			cell, types, method),
		"r");
	const size_t len = fread(set, 1, sizeof set, protoc);

	ck_assert_int_eq(pclose(protoc), 0);
	ck_assert_int_eq(schema_parse(&schemas[n_schemas], set, len, NULL, 0, &err), 0);
	api = api ?: gql_api_new(&arena);
	return resolved_add(api, cell, schemas[n_schemas++], &err);
}

static void adds(const char *cell, const char *types, const char *method)
{
	ck_assert_msg(version_add(cell, types, method) == 0, "%s", err.text);
}

/* Returns the schema as text. */
static const char *finishes(void)
{
	ck_assert_msg(gql_api_finish(api, &err) == 0, "%s", err.text);
	cache = gql_cache_new(api);
	return gql_sdl_print(&arena, gql_api_schema(api));
}

static void refuses(int status, const char *why)
{
	ck_assert_int_eq(gql_api_finish(api, &err), status);
	contains(err.text, why);
	teardown();
}

TEST(maps_members_to_fields_and_arguments)
{
	const char *sdl;

	adds("a",
	     "message User { uint64 user_id = 1; optional string name = 2; map<int32, User> kin = 3; }",
	     QUERY("me"));
	sdl = finishes();
	contains(sdl, "me(userId: UInt64, name: String, kin: [User_KinEntryInput!]): User\n");
	contains(
		sdl,
		"type User {\n  userId: UInt64!\n  name: String\n  kin: [User_KinEntry!]!\n}");
}

TEST(shows_comments_and_deprecations)
{
	adds("a",
	     "// A person.\nmessage User {\n// The key.\nint32 id = 1; bool old = 2 [deprecated = true]; }",
	     QUERY("me"));
	finishes();
	starts("{__type(name:'User'){description fields{description type{kind ofType{name}}} all:fields(includeDeprecated:true){isDeprecated}} __schema{mutationType{name}}}");
	gives("{'__type':{'description':'A person.','fields':[{'description':'The key.',"
	      "'type':{'kind':'NON_NULL','ofType':{'name':'Int'}}}],"
	      "'all':[{'isDeprecated':false},{'isDeprecated':true}]},'__schema':{'mutationType':null}}");
}

TEST(refuses_two_types_of_one_name)
{
	static const char *const rivals[] = {
		"message User { string id = 1; } message Box { User user = 1; }",
		"message User { int32 id = 1; string name = 2; } message Box { User user = 1; }",
		"enum User { A = 0; } message Box { User user = 1; }",
	};

	for (size_t i = 0; i < sizeof rivals / sizeof *rivals; i++) {
		adds("a", "message User { int32 id = 1; }", QUERY("me"));
		adds("b", rivals[i], "Query_box(Nothing) returns (Box)");
		refuses(CELL_ALREADY_EXISTS,
			"the cells 'a' and 'b' have two GraphQL types named User");
	}
}

TEST(refuses_two_fields_of_one_name)
{
	adds("a", "message User { int32 id = 1; }", QUERY("me"));
	adds("b", "message User { int32 id = 1; }", QUERY("me"));
	refuses(CELL_ALREADY_EXISTS, "'a' and 'b' both have the GraphQL field Query.me");
	adds("a", "message User { int32 id = 1; }", QUERY("me"));
	adds("b", "message User { int32 id = 1; }", FIELD("id"));
	refuses(CELL_ALREADY_EXISTS, "'a' and 'b' both have the GraphQL field User.id");
}

TEST(lets_a_shared_type_grow_by_optional_members)
{
	adds("a", "message User { int32 id = 1; }", QUERY("me"));
	adds("b", "message User { optional string name = 1; int32 id = 2; }", QUERY("you"));
	finishes();
	starts("{me{id name} you{id name}}");
	level_has(2);
	answers("me {}", "{'id':1}");
	answers("you {}", "{'id':2,'name':'Bo'}");
	gives("{'me':{'id':1,'name':null},'you':{'id':2,'name':'Bo'}}");
}

TEST(answers_the_clients_of_both_versions)
{
	adds("a",
	     "enum Role { GUEST = 0; } message User { string title = 1; Role role = 3; bool fresh = 4; }",
	     QUERY("me"));
	adds("a",
	     "enum Role { GUEST = 0; KING = 1; } message User { string name = 1; int32 age = 2; Role role = 3; }",
	     QUERY("me"));
	finishes();
	starts("{me(name:'Al',age:3,role:KING){name title age role}}");
	level_has(1);
	calls->reply = calls->request;
	gives("{'me':{'name':'Al','title':'Al','age':3,'role':'KING'}}");
}

static const char *version_for(const char *query)
{
	starts(query);
	if (!gql_run_next(run, &calls))
		return "neither";
	if (!calls->needs_version)
		return "either";
	return calls->resolver->method->in->schema == schemas[0] ? "new" : "old";
}

TEST(calls_a_version_that_has_the_arguments_and_members)
{
	adds("a",
	     "enum Role { GUEST = 0; KING = 1; } message User { string title = 1; Role role = 3; User boss = 4; bool fresh = 5; }",
	     QUERY("me") "; rpc " FIELD("ok"));
	adds("a",
	     "enum Role { GUEST = 0; } message User { string name = 1; int32 age = 2; Role role = 3; User boss = 4; }",
	     QUERY("me"));
	finishes();
	ck_assert_str_eq(version_for("{me(name:'Al'){name boss{title}}}"), "either");
	ck_assert_str_eq(version_for("{me(boss:{fresh:true}){role}}"), "new");
	ck_assert_str_eq(version_for("{me(role:KING){role}}"), "new");
	ck_assert_str_eq(version_for("{me{boss{fresh}}}"), "new");
	ck_assert_str_eq(version_for("{me{ok}}"), "new");
	ck_assert_str_eq(version_for("{me(age:3){role}}"), "old");
	ck_assert_str_eq(version_for("{me{age}}"), "old");
	ck_assert_str_eq(version_for("{me{age fresh}}"), "neither");
	contains(response(), "no single version");
}

TEST(does_not_read_a_member_that_took_a_number_over)
{
	adds("a", "message User { string mail = 1; }", QUERY("me"));
	adds("a", "message User { string name = 1; string mail = 2; }", QUERY("me"));
	finishes();
	starts("{me{name}}");
	answers_alone("me {}", "{'mail':'m'}");
	contains(response(), "lacks the field");
}

TEST(prefers_a_resolver_to_the_member_of_another_version)
{
	adds("a", "message User { int32 id = 1; }", FIELD("rich"));
	adds("a", "message User { int32 id = 1; bool rich = 2; }", QUERY("me"));
	finishes();
	starts("{me{rich}}");
	answers_alone("me {}", "{'id':1}");
	answers_alone("rich {'id':1}", "{}");
}

TEST(converts_the_parent_for_another_cell)
{
	adds("b",
	     "enum Role { KING = 0; GUEST = 1; } message User { Role role = 1; User boss = 2; repeated double marks = 3; int32 id = 4; optional bool later = 5; }",
	     FIELD("ok"));
	adds("a",
	     "enum Role { GUEST = 0; KING = 1; } message User { int32 id = 1; string name = 2; Role role = 3; User boss = 4; repeated double marks = 5; }",
	     QUERY("me"));
	finishes();
	starts("{me{ok}}");
	answers_alone("me {}",
		      "{'id':-1,'name':'Al','boss':{'id':2,'role':'KING'},'marks':[1.5,2]}");
	answers_alone("ok {'role':'GUEST','boss':{'id':2},'marks':[1.5,2],'id':-1}", "{}");
	gives("{'me':{'ok':true}}");
}

TEST(refuses_a_copy_that_the_parent_cannot_fill)
{
	adds("a", "message User { int32 id = 1; }", QUERY("me"));
	adds("b", "message User { int32 key = 1; }", FIELD("ok"));
	refuses(CELL_INVALID_ARGUMENT, "'b' needs User.key, which the cell 'a' lacks");
	adds("a", "message User { int32 id = 1; }", QUERY("me"));
	adds("b", "message User { string id = 1; }", FIELD("ok"));
	refuses(CELL_INVALID_ARGUMENT,
		"User.id has one type in the cell 'b', and another in 'a'");
}

TEST(refuses_a_copy_that_an_older_version_cannot_fill)
{
	adds("a", "message User { int32 id = 1; int32 key = 2; }", QUERY("me"));
	adds("a", "message User { int32 id = 1; }", QUERY("me"));
	adds("b", "message User { int32 key = 1; }", FIELD("ok"));
	refuses(CELL_INVALID_ARGUMENT, "'b' needs User.key, which the cell 'a' lacks");
}

TEST(refuses_a_field_with_unfit_messages)
{
	adds("a", "message User { int32 id = 1; } message Users { repeated User all = 1; }",
	     "User_boss(Users) returns (User)");
	refuses(CELL_INVALID_ARGUMENT, "a list with an item for each 'User'");
	ck_assert_int_eq(version_add("a", "", "User_ok(Nothing) returns (Nothing)"),
			 CELL_INVALID_ARGUMENT);
}

TEST(leaves_out_a_field_without_a_parent)
{
	adds("b", "message User { int32 id = 1; }", FIELD("ok"));
	finishes();
	starts("{_empty __type(name:'User'){name}}");
	gives("{'_empty':null,'__type':null}");
}
