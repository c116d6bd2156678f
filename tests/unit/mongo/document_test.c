#include "json.h"
#include "sample.h"

static struct cell_arena arena;
static struct cell_error err;
static struct schema *schema;
static struct layout layout;
static bson_t *made;

static void setup(void)
{
	schema = sample_schema();
	made = bson_new();
	ck_assert_ok(layout_init(&layout, schema, "user", &arena, &err), &err);
}

static void teardown(void)
{
	bson_destroy(made);
	schema_free(schema);
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static struct value *row_of(const char *json)
{
	struct value *row;

	ck_assert_ok(document_read(&layout, doc_of(json), &row, &arena, &err), &err);
	return row;
}

static void made_is(const char *json)
{
	char *is = bson_as_relaxed_extended_json(made, NULL);
	char *wanted = bson_as_relaxed_extended_json(doc_of(json), NULL);

	ck_assert_str_eq(is, wanted);
	bson_free(is);
	bson_free(wanted);
	bson_reinit(made);
}

TEST(a_document_comes_back_the_same)
{
	const char *json =
		"{'_id': {'$numberDecimal': '18446744073709551615'}, 'city': '', "
		"'hash': '00ff', 'age': -2147483648, 'tags': ['a', ''], "
		"'owner': {'$oid': '0123456789abcdef01234567'}, "
		"'madeAt': {'$date': {'$numberLong': '-1'}}, 'home': {'floor': 3, 'rooms': []}}";
	struct value *row = row_of(json);

	ck_assert_uint_eq(row[ID].natural, UINT64_MAX);
	ck_assert_uint_eq(row[HASH].len, 2);
	ck_assert_int_eq(row[MADE].integer, -1000);
	ck_assert_ok(document_write(made, &layout, row, &err), &err);
	made_is(json);
}

TEST(any_type_of_number_will_do)
{
	ck_assert_int_eq(row_of("{'_id': 1, 'age': -7.0}")[AGE].integer, -7);
	ck_assert_int_eq(
		row_of("{'_id': 1, 'age': {'$numberDecimal': '-7.00'}}")[AGE].integer, -7);
}

TEST(a_value_that_does_not_fit_names_its_field)
{
	static const char *const cases[][2] = {
		{ "{'_id': -1}", "'_id'" },
		{ "{'age': 1}", "'_id' is missing" },
		{ "{'_id': 1, 'age': 1.5}", "'age'" },
		{ "{'_id': 1, 'age': 2147483648}", "'age'" },
		{ "{'_id': 1, 'age': {'$numberDecimal': 'NaN'}}", "'age'" },
		{ "{'_id': 1, 'city': 'a\\u0000b'}", "'city'" },
		{ "{'_id': 1, 'hash': 'FF'}", "'hash'" },
		{ "{'_id': 1, 'tags': ['a', null]}", "'tags'" },
		{ "{'_id': 1, 'madeAt': 5}", "'madeAt'" },
		{ "{'_id': 1, 'home': {'floor': true}}", "floor" },
	};
	struct value *row;

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		ck_assert_int_eq(document_read(&layout, doc_of(cases[i][0]), &row, &arena,
					       &err),
				 CELL_FAILED_PRECONDITION);
		ck_assert_msg(strstr(err.text, cases[i][1]), "%s", err.text);
	}
}

static int update(const char *stored, const char *wanted)
{
	struct value *before = row_of(stored), *after = row_of(wanted);

	return document_update(made, doc_of(stored), &layout, before, &layout, after, &err);
}

TEST(an_update_has_only_what_differs)
{
	ck_assert_ok(
		update("{'_id': 1, 'city': 'Rome', 'age': 3, 'home': {'floor': 1, 'x': 1}}",
		       "{'_id': 1, 'city': 'Rome', 'home': {'floor': 2}}"),
		&err);
	made_is("{'$set': {'home': {'floor': 2, 'x': 1}}, '$unset': {'age': true}}");
}

#define ROOMS(items)     "{'_id': 1, 'home': {'rooms': [" items "]}}"
#define SET_ROOMS(items) "{'$set': {'home': {'rooms': [" items "]}}}"

TEST(the_items_of_a_list_keep_their_unknown_fields)
{
	const char *stored = ROOMS("{'size': 1, 'x': 1}, {'size': 2, 'x': 2}");

	ck_assert_ok(update(stored, ROOMS("{'size': 2}, {'size': 3}, {'size': 1}")), &err);
	made_is(SET_ROOMS("{'size': 2, 'x': 2}, {'size': 3}, {'size': 1, 'x': 1}"));
	ck_assert_ok(update(stored, ROOMS("{'size': 2}")), &err);
	made_is(SET_ROOMS("{'size': 2, 'x': 2}"));
	ck_assert_int_eq(update(stored, ROOMS("{'size': 1}, {'size': 9}")),
			 CELL_FAILED_PRECONDITION);
	ck_assert_msg(strstr(err.text, "keeps 'x'"), "%s", err.text);
	ck_assert_int_eq(update(stored, ROOMS("{'size': 3}, {'size': 4}")),
			 CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(update(stored, ROOMS("{'size': 3}")), CELL_FAILED_PRECONDITION);
}

TEST(an_item_is_not_mistaken_for_its_twin)
{
	const char *stored =
		ROOMS("{'size': 1, 'x': 1}, {'size': 1, 'x': 2}, {'size': 2}, {'size': 3}");

	ck_assert_int_eq(update(stored, ROOMS("{'size': 1}, {'size': 2}, {'size': 3}")),
			 CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(update(stored, ROOMS("{'size': 1}, {'size': 2}")),
			 CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(update(ROOMS("{'size': null}, {'size': 0}"), ROOMS("{'size': 0}")),
			 CELL_FAILED_PRECONDITION);
	ck_assert_ok(update(stored, ROOMS("{'size': 1}, {'size': 1}, {'size': 4}")), &err);
	made_is(SET_ROOMS("{'size': 1, 'x': 1}, {'size': 1, 'x': 2}, {'size': 4}"));
}

TEST(several_changed_items_keep_their_types)
{
	ck_assert_ok(update(ROOMS("{'size': 1.0}, {'size': 2.0}"),
			    ROOMS("{'size': 5}, {'size': 6}, {'size': 7}")),
		     &err);
	made_is(SET_ROOMS("{'size': 5.0}, {'size': 6.0}, {'size': 7.0}"));
}

TEST(a_page_backwards_reaches_the_nulls)
{
	const struct driver_scan scan = { .key = &schema->keys[1],
					  .after = row_of("{'_id': 4, 'city': 'b'}"),
					  .is_backwards = true };

	ck_assert_ok(filter_scan(made, &layout, &scan, &err), &err);
	made_is("{'$and': [{}, {'$or': [{'city': {'$lt': 'b'}}, {'city': {'$eq': null}}, "
		"{'city': {'$eq': 'b'}, '_id': {'$lt': 4}}]}]}");
}

TEST(a_prefix_ends_at_the_next_character_or_byte)
{
	struct driver_scan scan = { .key = &schema->keys[1],
				    .from = row_of(
					    "{'_id': 0, 'city': 'a\\u007f', 'hash': '01ff'}"),
				    .n_from = 1,
				    .is_prefix = true };

	ck_assert_ok(filter_scan(made, &layout, &scan, &err), &err);
	made_is("{'$and': [{}, {'city': {'$gte': 'a\\u007f'}}, {'city': {'$lt': 'a\\u0080'}}]}");
	scan.key = &schema->keys[2];
	ck_assert_ok(filter_scan(made, &layout, &scan, &err), &err);
	made_is("{'$and': [{}, {'hash': {'$gte': '01ff'}}, {'hash': {'$lt': '02'}}]}");
}

TEST(nulls_do_not_clash_in_a_unique_index)
{
	cell_cleanup(doc_freep) bson_t *list = index_list(&layout);

	ck_assert_uint_eq(bson_count_keys(list), 3);
	ck_assert_str_eq(doc_text(list, "1.partialFilterExpression.hash.$type"), "string");
	ck_assert_int_eq(doc_integer(list, "2.key._id"), 1);
}
