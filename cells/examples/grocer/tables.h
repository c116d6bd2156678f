/*
 * The grocer's data. Each struct is a table, and gets functions such as product_get();
 * db-macros(7) lists them. Prices are in cents.
 *
 * db::crud gives the service methods to create, get, update, delete and list the rows.
 */
#pragma once

#include <cell/cell.h>

struct [[cell::message, db::table, db::crud(service = "grocer")]] customer {
	[[db::key, db::serial]] uint64_t id;
	[[db::unique]] const char *email;
	const char *name;
};

struct [[cell::message, db::table, db::crud(service = "grocer")]] product {
	[[db::key]] const char *code;
	[[db::check(price > 0)]] int64_t price;
	/* How many pieces are left. */
	[[db::check(stock >= 0)]] int64_t stock;
};

/* A cart that was sold. */
struct [[db::table]] purchase {
	[[db::key, db::serial]] uint64_t id;
	[[db::index, db::ref("customer")]] uint64_t customer;
	/* In microseconds since 1970. */
	[[db::default(now())]] int64_t placed_at;
};

/* One product of a purchase. Its reference keeps the product from being deleted. */
struct [[db::table]] line {
	[[db::key, db::ref("purchase", on_delete = cascade)]] uint64_t purchase;
	[[db::key, db::ref("product")]] const char *product;
	[[db::check(pieces > 0)]] int64_t pieces;
	/* What one piece cost at the time of the purchase. */
	int64_t price;
	[[db::computed(pieces * price)]] int64_t total;
};
