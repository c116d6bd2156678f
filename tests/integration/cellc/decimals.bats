#!/usr/bin/env bats
# cell_decimal and cell_date in messages.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
}

teardown() { node_stop; }

@test "a decimal and a date are strings in JSON, and keep every digit" {
	cat >"$dir/till.c" <<-'C'
		#include <cell/cell.h>
		#include <cell/date.h>
		#include <cell/decimal.h>
		[[cell::service("till")]];
		struct [[cell::message]] bill {
			cell_decimal total;
			cell_date due;
			bool has_tip; cell_decimal tip;
			size_t n_days; const cell_date *days;
		};
		[[cell::handler, http::get("/bills/{due}", public = true), graphql::query(public = true)]]
		int renew(struct cell_call *call, const struct bill *in, struct bill *out)
		{
			(void)call;
			*out = *in;
			out->due += 30;
			return cell_decimal_add(in->total, in->tip, &out->total);
		}
	C
	http_app till "$dir/till.c"
	run -0 cell call till Renew '{"total": "12345678901234567890.10", "tip": "0.2", "due": "2031-05-06", "days": ["1970-01-01"]}'
	[ "$(jq -c . <<<"$output")" = '{"days":["1970-01-01"],"due":"2031-06-05","tip":"0.2","total":"12345678901234567890.30"}' ]
	run -0 cell call till Renew '{}'
	[ "$(jq -c '[.total, .due, .tip]' <<<"$output")" = '["0","1970-01-31",null]' ]
	[ "$(http_get '/bills/2031-05-06?total=1.50' | jq -c '[.total, .due]')" = '["1.50","2031-06-05"]' ]
	[ "$(http_code /bills/2031-02-30)" = 400 ]
	[ "$(cell http openapi till | jq -r '[.. | .total?.type? // empty] | unique[]')" = string ]
	run -0 http_get /graphql --json '{"query": "{ renew(total: \"12345678901234567890.10\", due: \"2031-05-06\") { total due } }"}'
	[ "$(jq -c '.data.renew | [.total, .due]' <<<"$output")" = '["12345678901234567890.10","2031-06-05"]' ]
	http_get /graphql --json '{"query": "{ renew(total: 0.1) { total } }"}' | jq -e '.errors and .data.renew == null'
	http_get /graphql --json '{"query": "{ renew(due: \"2031-02-30\") { due } }"}' | jq -e '.errors and .data.renew == null'
	run ! cell call till Renew '{"total": 0.1}'
	run ! cell call till Renew '{"total": "much"}'
	[[ $output == *total*"not a decimal number"* ]]
	run ! cell call till Renew '{"due": "9999-12-31"}'
}

@test "a program keeps types of its own with these names" {
	project_enter "$dir/till" till
	cat >till.c <<-'C'
		#include <cell/cell.h>
		typedef int32_t cell_date;
		typedef int64_t cell_decimal;
		static cell_decimal cell_decimal_add(cell_decimal a, cell_decimal b) { return a + b; }
		[[cell::service("till")]];
		struct [[cell::message]] bill { cell_decimal total; cell_date due; };
		[[cell::handler]] int renew(struct cell_call *call, const struct bill *in, struct bill *out)
		{
			(void)call;
			*out = (struct bill){ cell_decimal_add(in->total, 1), in->due };
			return 0;
		}
	C
	cellc $flags -o till till.c $main $libs
	printf '[cell]\nexec = till\n' >till.cell
	cell -q run ./till.cell
	[ "$(cell call till Renew '{"due": 7}' | jq .due)" = 7 ]
}
