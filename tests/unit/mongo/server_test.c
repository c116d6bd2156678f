#include "mongo/server/conf.h"
#include "mongo/server/fault.h"

#include "json.h"

static struct cell_error err;
static struct fault fault;

static int judge(uint32_t code, const char *reply)
{
	const bson_error_t error = { .domain = MONGOC_ERROR_SERVER, .code = code };

	return fault_judge(&fault, code ? &error : NULL, doc_of(reply), &err);
}

TEST(a_write_that_may_have_happened_is_never_aborted)
{
	ck_assert_int_eq(judge(0, "{'writeConcernError': {'code': 64}}"), CELL_UNAVAILABLE);
	ck_assert_int_eq(judge(112, "{'errorLabels': ['UnknownTransactionCommitResult']}"),
			 CELL_UNAVAILABLE);
	ck_assert(!fault.is_transient);
	ck_assert_int_eq(judge(251, "{'errorLabels': ['TransientTransactionError']}"),
			 CELL_ABORTED);
	ck_assert(fault.is_transient);
}

TEST(a_duplicate_key_shows_no_value)
{
	ck_assert_int_eq(judge(0, "{'writeErrors': [{'code': 11000, 'errmsg': 'sesame'}]}"),
			 CELL_ALREADY_EXISTS);
	ck_assert_ptr_null(strstr(err.text, "sesame"));
}

TEST(only_a_recent_replica_set_will_do)
{
	ck_assert_ok(fault_judge_server(doc_of("{'maxWireVersion': 13, 'setName': 'a'}"),
					&err),
		     &err);
	ck_assert(fault_judge_server(doc_of("{'maxWireVersion': 9, 'setName': 'a'}"), &err));
	ck_assert(fault_judge_server(doc_of("{'maxWireVersion': 21, 'msg': 'isdbgrid'}"),
				     &err));
	ck_assert_ptr_nonnull(strstr(err.text, "sharded"));
}

TEST(wrong_settings_say_why_and_show_no_password)
{
	static const char *const cases[][2] = {
		{ "", "add a line" },
		{ "uri = mongo://a:sesame@db/shop", "connection string" },
		{ "uri = mongodb://a:sesame@db", "name a database" },
		{ "uri = mongodb://db/shop?readPreference=nearest", "readPreference" },
		{ "uri = mongodb://db/shop\npassword-secret = pw", "needs a user" },
		{ "uri = mongodb://a:sesame@db/shop\npassword-secret = pw",
		  "remove the password" },
	};
	struct conf conf;

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		ck_assert(conf_parse(&conf, "mongo.conf", cases[i][0], strlen(cases[i][0]),
				     &err));
		ck_assert_msg(strstr(err.text, cases[i][1]) && !strstr(err.text, "sesame"),
			      "%s", err.text);
	}
}

TEST(a_member_that_starts_refuses_nothing_for_good)
{
	ck_assert_int_eq(
		fault_judge_server(doc_of("{'maxWireVersion': 21, 'isreplicaset': true}"),
				   &(struct cell_error){ 0 }),
		CELL_UNAVAILABLE);
}
