/*
 * The shop's service and its tables. Each table gets functions such as product_get().
 * With "raft", all servers have the same rows. That works on one node, too.
 */
#pragma once

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/search.h>

[[cell::service("shop")]];
[[http::style(prefix = "/api", defaults = true, numbers = true)]];
[[web::bundle("/", entry = "web/main.tsx", tailwind = true)]];

struct [[cell::message, db::table(replicate = "raft"), search::index(language = "english")]]
product {
	[[db::key]]                                 const char *code;
	[[search::text(weight = 3)]]                const char *name;
	[[search::text]]                            const char *description;
	[[db::check(cents > 0 && cents < 1000000)]] int64_t     cents;
	[[db::check(stock >= 0), db::counter]]      int32_t     stock;
};

/* A member with security::pii is stored only under its customer's own key. */
struct [[db::table(replicate = "raft"), security::subject(id)]] customer {
	[[db::key]]       const char *id; /* the user's random name in the cell auth */
	[[security::pii]] const char *name;
	[[security::pii]] const char *email;
};

enum state { RESERVED, PAID, CANCELLED };

struct [[cell::message]] line {
	const char *name;
	int32_t pieces;
};

struct [[cell::message, db::table(replicate = "raft"), telemetry::mutations,
	 security::subject(customer, of = "customer")]] purchase {
	[[db::key]]            const char *customer;
	[[db::key]]            const char *id;
	[[security::pii]]      const char *address;
	[[db::default(now())]] cell_time   placed_at;
	enum state state;
	int64_t cents;
	size_t n_lines;
	const struct line *lines;
};

/* Each paid purchase is announced here. */
struct [[cell::message, stream::topic("shop-sales", key = customer),
	 security::subject(customer, of = "customer")]] sale {
	const char *customer;
	struct purchase purchase;
};

/* Store the name and the mail address of the call's user. */
int customer_save(struct cell_call *call);
