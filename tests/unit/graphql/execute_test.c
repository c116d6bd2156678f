#include "graphql/execution/request.h"

#include "scripted.h"

#define TWO_USERS "{'users':[{'id':1},{'id':2}]}"
#define BYTES(text)                                                                          \
	((struct cell_bytes){ .len = sizeof text - 1, .at = (const uint8_t *)(text) })

static void setup(void)
{
	cache = gql_cache_new(resolved_api(&arena));
}

TEST_DEFAULTS(.before = setup, .after = script_end);

static void echoes(void)
{
	level_has(1);
	calls->reply = calls->request;
}

static void replies(struct cell_bytes reply)
{
	level_has(1);
	calls->reply = reply;
}

static struct cell_bytes repeated(struct cell_bytes part, size_t n)
{
	struct strbuf all = { .arena = &arena };

	while (n--)
		strbuf_add(&all, (const char *)part.at, part.len);
	return (struct cell_bytes){ .at = (const uint8_t *)all.text, .len = all.len };
}

/* ---- values ---- */

TEST(keeps_64_bits_in_literals_and_variables)
{
	starts_with_variables(
		"query($h:UInt64!,$n:[Int64!]){echo(big:-9223372036854775808,huge:$h,numbers:$n){big huge numbers}}",
		"{'h':18446744073709551615,'n':[9007199254740993,'-9007199254740993']}");
	echoes();
	gives("{'echo':{'big':'-9223372036854775808','huge':'18446744073709551615','numbers':['9007199254740993','-9007199254740993']}}");
}

TEST(carries_every_kind_to_a_field_and_back)
{
	starts("{echo(small:-2,count:4294967295,ratio:0.1,data:'AP8=',color:GREEN,maybe:false,"
	       "numbers:7,tags:{key:'a',value:1},nothing:true,inner:{text:'é\\n'},span:'1.500s',"
	       "at:'2026-03-04T10:30:00Z',json:{a:[null]},wrapped:0,madeAt:'2026-03-04T10:30:00.250Z')"
	       "{again{small count ratio data color maybe numbers tags{key value} nothing "
	       "inner{text} span at json wrapped madeAt}}}");
	echoes();
	echoes();
	gives("{'echo':{'again':{'small':-2,'count':4294967295,'ratio':0.1,'data':'AP8=',"
	      "'color':'GREEN','maybe':false,'numbers':['7'],'tags':[{'key':'a','value':1}],"
	      "'nothing':true,'inner':{'text':'é\\n'},'span':'1.500s','at':'2026-03-04T10:30:00Z',"
	      "'json':{'a':[null]},'wrapped':'0','madeAt':'2026-03-04T10:30:00.250Z'}}}");
}

TEST(writes_absent_members_as_zero_or_null)
{
	starts("{echo{big data color numbers maybe text inner{big} at}}");
	echoes();
	gives("{'echo':{'big':'0','data':'','color':'RED','numbers':[],'maybe':null,'text':null,'inner':null,'at':null}}");
}

TEST(merges_pieces_as_protobuf_does)
{
	starts("{echo{numbers inner{big count} text nothing}}");
	replies(BYTES(
		"\x48\x02\x6a\x02\x08\x01\x5a\x01x\x4a\x02\x04\x06\x6a\x02\x20\x05\x62\x00"));
	gives("{'echo':{'numbers':['1','2','3'],'inner':{'big':'1','count':5},'text':null,'nothing':true}}");
}

TEST(hides_marked_members_by_every_path)
{
	static const char *const names[] = { "session", "agent", "peer", "sent" };

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		const char *name = names[i];

		contains(start(cell_arena_printf(&arena, "{echo{%s}}", name), NULL, "{}"),
			 name);
		contains(start(cell_arena_printf(&arena, "{echo(%s:null){big}}", name), NULL,
			       "{}"),
			 name);
		contains(start("query($k:KindsInput){echo(inner:$k){big}}", NULL,
			       cell_arena_printf(&arena, "{'k':{'%s':null}}", name)),
			 "no such field");
	}
	starts("{echo{again{big}}}");
	answers_alone("echo {}", "{'big':1,'session':'s','inner':{'peer':'p'}}");
	answers_alone("again {'big':'1','inner':{}}", "{}");
}

TEST(tells_null_from_absent)
{
	starts_with_variables(
		"query($a:Boolean,$b:Boolean=true,$c:Boolean=true){a:echo(maybe:$a){big} b:echo(maybe:$b){big} c:echo(maybe:$c){big}}",
		"{'b':null}");
	level_has(3);
	answers("echo {}", "{}");
	answers("echo {'sent':true,'cleared':true}", "{}");
	answers("echo {'maybe':true,'sent':true}", "{}");
}

TEST(refuses_bad_values_before_any_call)
{
	static const char query[] = "query($k:KindsInput!){echo(inner:$k){big}}";

	contains(start(query, NULL, "{}"), "$k: a value is required");
	contains(start(query, NULL, "{'k':{'pin':'1'}}"),
		 "$k.pin: the value is not a valid Int");
	contains(start(query, NULL, "{'k':{'small':2147483648}}"), "$k.small");
	contains(start(query, NULL, "{'k':{'color':1}}"), "$k.color");
	contains(start(query, NULL, "{'k':{'numbers':[1,null]}}"), "$k.numbers[1]");
	contains(start(query, NULL, "{'k':{'at':'noon'}}"), "Timestamp");
	contains(start("{echo(big:9223372036854775808){big}}", NULL, "{}"), "Int64");
	contains(start("{echo(big:1.0){big}}", NULL, "{}"), "Int64");
	starts("{echo(text:'a',nothing:true){big}}");
	contains(response(), "only one of 'text' and 'nothing'");
}

/* ---- levels ---- */

TEST(calls_a_batch_once_for_each_level_and_set_of_arguments)
{
	starts("{a:users{friends{rank} few:friends(first:1){id}} b:users{friends{rank}}}");
	level_has(2);
	answers("users {}", TWO_USERS);
	answers("users {}", "{'users':[{'id':3}]}");
	level_has(2);
	answers("friends {'users':[{'id':1},{'id':2},{'id':3}]}",
		"{'lists':[{},{'users':[{'id':4}]},{'users':[{'id':5}]}]}");
	answers("friends {'users':[{'id':1},{'id':2}],'first':1}", "{'lists':[{},{}]}");
	answers_alone("rank {'users':[{'id':4},{'id':5}]}", "{'ranks':[40,50]}");
	gives("{'a':[{'friends':[],'few':[]},{'friends':[{'rank':40}],'few':[]}],'b':[{'friends':[{'rank':50}]}]}");
}

TEST(lets_a_batch_return_null)
{
	starts("{users{partner{id} mother{rank}}}");
	answers_alone("users {}", TWO_USERS);
	answers_alone("partner " TWO_USERS, "{'partners':[{},{'user':{'id':7}}]}");
	gives("{'users':[{'partner':null,'mother':null},{'partner':{'id':7},'mother':null}]}");
}

TEST(fails_a_batch_of_the_wrong_length)
{
	static const char *const wrong[] = { "{'ranks':[1]}", "{'ranks':[1,2,3]}" };

	for (size_t i = 0; i < 2; i++) {
		starts("{users{rank}}");
		answers_alone("users {}", TWO_USERS);
		answers_alone("rank " TWO_USERS, wrong[i]);
		contains(
			response(),
			"[{'rank':null},{'rank':null}]},'errors':[{'message':'the resolver of User.rank got a list of 2,");
	}
}

TEST(takes_no_parent_from_a_client)
{
	contains(start("{users{friends(users:{id:1}){id}}}", NULL, "{}"), "users");
	contains(start("{users{boss(id:1){id}}}", NULL, "{}"), "boss");
}

TEST(finishes_a_mutation_before_the_next)
{
	starts("mutation{add(id:1){rank} __typename clear}");
	echoes();
	answers_alone("rank {'users':[{'id':1}]}", "{'ranks':[0]}");
	answers_alone("clear {}", "{}");
	gives("{'add':{'rank':0},'__typename':'Mutation','clear':true}");
}

TEST(executes_each_event)
{
	starts("subscription{joined{boss{id}}}");
	answers_alone("joined {}", "{'id':1}");
	echoes();
	gives("{'joined':{'boss':{'id':1}}}");
	run = gql_run_new(request, &arena);
	answers_alone("joined {}", "{'id':2}");
	echoes();
	gives("{'joined':{'boss':{'id':2}}}");
}

/* ---- errors and limits ---- */

TEST(gives_a_failed_call_its_path)
{
	starts("{users{b:boss{id}}}");
	answers_alone("users {}", TWO_USERS);
	level_has(2);
	answers("boss {'id':1}", "{'id':9}");
	calls->failure = (struct gql_failure){ .status = CELL_NOT_FOUND,
					       .message = "no\xff",
					       .extensions = "\"a\":1" };
	gives("{'users':[{'b':{'id':9}},{'b':null}]},'errors':[{'message':'no?',"
	      "'locations':[{'line':1,'column':8}],'path':['users',1,'b'],"
	      "'extensions':{'code':'NOT_FOUND','a':1}}]");
}

TEST(bubbles_a_null_and_keeps_later_results_with_their_parents)
{
	starts("{users{friends{score rank}}}");
	answers_alone("users {}", TWO_USERS);
	answers_alone(
		"friends " TWO_USERS,
		"{'lists':[{'users':[{'score':'NaN'},{'score':'NaN'}]},{'users':[{}]}]}");
	answers_alone("rank {'users':[{'score':'NaN'},{'score':'NaN'},{}]}",
		      "{'ranks':[1,2,3]}");
	gives("{'users':[{'friends':null},{'friends':[{'score':0,'rank':3}]}]},"
	      "'errors':[{'message':'the number is not finite','locations':[{'line':1,'column':16}],"
	      "'path':['users',0,'friends',0,'score'],'extensions':{'code':'INTERNAL'}}]");
}

TEST(fails_a_broken_reply)
{
	starts("{users{rank}}");
	replies(BYTES("\x0a\x02\x12\x05"));
	contains(response(), "reply is broken");
}

TEST(bounds_calls_and_resolved_values)
{
	starts("{users{boss{id}}}");
	replies(repeated(BYTES("\x0a\x00"), GQL_CALLS_MAX - 1));
	level_has(GQL_CALLS_MAX - 1);
	starts("{users{boss{id}}}");
	replies(repeated(BYTES("\x0a\x00"), GQL_CALLS_MAX));
	contains(
		response(),
		"{'data':null,'errors':[{'message':'the operation needs more than 1000 calls");
	starts("{users{rank}}");
	replies(repeated(BYTES("\x0a\x00"), GQL_RESOLVED_MAX));
	contains(response(), "values from resolvers");
}

TEST(bounds_bytes)
{
	const char *long_text = (const char *)repeated(BYTES("x"), 100000).at;
	const char *uses = (const char *)repeated(BYTES("$t "), 200).at;

	starts(cell_arena_printf(&arena, "{users{%s:id}}", long_text));
	replies(repeated(BYTES("\x0a\x00"), 100));
	contains(response(), "bytes for its response");
	starts_with_variables(cell_arena_printf(&arena,
						"query($t:JSON){echo(json:[%s]){big}}", uses),
			      cell_arena_printf(&arena, "{'t':'%s'}", long_text));
	contains(response(), "bytes of requests and replies");
}

TEST(survives_a_lack_of_memory_anywhere)
{
	const struct cell_bytes users = repeated(BYTES("\x0a\x00"), 20);
	struct cell_bytes json = BYTES("");

	starts("{users{boss{id} friends(first:1){id}}}");
	for (size_t size = 8; !strstr((const char *)json.at, "boss"); size += 64) {
		uint8_t *room = cell_arena_alloc(&arena, size);
		struct cell_arena small = { .at = room,
					    .end = room + size,
					    .limit_bytes = 1 };
		size_t n;

		run = gql_run_new(request, &small);
		if (!run)
			continue;
		while ((n = gql_run_next(run, &calls)))
			while (n--)
				calls[n].reply = users;
		if (gql_run_response(run, &json) == 0)
			json_decref(parsed((const char *)json.at));
	}
	ck_assert_ptr_null(strstr((const char *)json.at, "null"));
}

/* ---- documents ---- */

TEST(collects_fields_anew_for_other_variables)
{
	static const char query[] =
		"query($s:Boolean=false){echo{...f @skip(if:$s) count} ...{echo{small}}} fragment f on Kinds{small big}";

	starts(query);
	echoes();
	gives("{'echo':{'small':0,'big':'0','count':0}}");
	starts_with_variables(query, "{'s':true}");
	echoes();
	gives("{'echo':{'count':0,'small':0}}");
	starts_with_variables(query, "{'s':null}");
	echoes();
	contains(response(), "{'echo':null}");
}

TEST(chooses_the_operation_by_name)
{
	static const char query[] = "query a{__typename} mutation b{__typename}";

	ck_assert_ptr_null(start(query, "a", "{}"));
	gives("{'__typename':'Query'}");
	ck_assert_ptr_null(start(query, "b", "{}"));
	gives("{'__typename':'Mutation'}");
	contains(start(query, "c", "{}"), "no operation 'c'");
	contains(start(query, NULL, "{}"), "several operations");
}

TEST(drops_old_documents_but_not_under_a_request)
{
	struct gql_request *first;

	starts("{__typename}");
	first = cell_steal(&request);
	starts("{__typename}");
	ck_assert_ptr_eq(request->plan, first->plan);
	for (int i = 0; i < GQL_CACHE_MAX_BYTES / 100000 + 1; i++)
		starts(cell_arena_printf(&arena, "{__typename}%*s", 100000 + i, ""));
	starts("{__typename}");
	ck_assert_ptr_ne(request->plan, first->plan);
	run = gql_run_new(first, &arena);
	gives("{'__typename':'Query'}");
	gql_request_free(first);
}
