/*
 * A call to a linked service that stands in for a cell carries its context too.
 */
#include <cell/cell.h>
#include <cell/internal/own_error.h>

#include "test.h"

static struct cell_ref shop = CELL_REF("shop");

static int call_method(struct cell_call *call, const char *name)
{
	const uint8_t *bytes;
	size_t len;

	return cell_invoke_bytes(call, &shop, CELL_CHANNEL_HTTP, name, NULL, 0, &bytes, &len);
}

static int inner(const void *, struct cell_call *call, void *, const void *, void *)
{
	size_t len;
	const uint8_t *key = cell_call_idempotency_key(call, &len);

	(void)cell_set_header(call, "from", "inner");
	(void)cell_refuse(call, CELL_NOT_FOUND, "%s, %s", cell_call_value(call, "tenant"),
			  key ? "a key" : "no key");
	(void)cell_error_add_detail_bytes(call, "shop.v1.Why", "\x08\x01", 2);
	return CELL_NOT_FOUND;
}

static int outer(const void *, struct cell_call *call, void *, const void *, void *)
{
	return call_method(call, "shop.v1.Shop/Inner");
}

#define METHOD(function, method_name)                                                        \
	static struct cell_linked_method function##_record = {                               \
		.linked = { CELL_LINKED_METHOD, sizeof(struct cell_linked_method) },         \
		.service = "shop",                                                           \
		.method = { .name = (method_name),                                           \
			    .full_name = "shop.v1.Shop/" method_name,                        \
			    .channel = CELL_CHANNEL_HTTP,                                    \
			    .in = &cell_empty_type,                                          \
			    .out = &cell_empty_type },                                       \
		.invoke = (function),                                                        \
	};                                                                                   \
	CELL_LINK(function##_link, function##_record)

METHOD(inner, "Inner");
METHOD(outer, "Outer");

TEST(a_nested_call_passes_on_values_and_details_but_no_key_and_no_headers)
{
	struct cell_call *root = cell_open("test"), *call;
	struct cell_metadata got;

	inner_record.method.hash = cell_method_hash(inner_record.method.full_name);
	outer_record.method.hash = cell_method_hash(outer_record.method.full_name);
	call = cell_with_value(cell_with_key(root, "k", 1), "tenant", "acme");
	call = cell_with_metadata(call, &got);

	ck_assert_int_eq(call_method(call, "shop.v1.Shop/Inner"), CELL_NOT_FOUND);
	ck_assert_str_eq(cell_error_text(call), "acme, a key");
	ck_assert_str_eq(cell_entries_find(got.headers, "from")->value, "inner");
	ck_assert(error_is_handlers_own(call));

	ck_assert_int_eq(call_method(call, "shop.v1.Shop/Outer"), CELL_NOT_FOUND);
	ck_assert_str_eq(cell_error_text(call), "acme, no key");
	ck_assert_ptr_nonnull(cell_entries_find(cell_error_details(call), "shop.v1.Why"));
	ck_assert_uint_eq(got.headers.n, 0);
	ck_assert(!error_is_handlers_own(call));
	cell_close(root);
}
