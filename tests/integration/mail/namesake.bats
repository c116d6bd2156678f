#!/usr/bin/env bats
# A user's own cell or namespace with the name mail: cell-facts(5).
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"
load smtp

setup() {
	compile_setup
	node_start
	project_enter "$dir/project" mail
}
teardown() { node_stop; }

@test "a user's cell named mail has its own tables, and not those of the shipped cell" {
	mail_to ada@example.org
	cell -q retire mail
	cat >own.c <<-'C'
		#include <cell/cell.h>
		#include <cell/own.h>
		[[cell::service("mail")]];
		struct [[cell::message, db::table, db::crud]] letter { [[db::key]] uint64_t id; };

		struct row { const char *id; cell_time expires; size_t n_value; const uint8_t *value; };
		static const struct cell_column columns[] = { CELL_OWN_COLUMN(row, id, TEXT),
			CELL_OWN_TIME(row, expires), CELL_OWN_BYTES(row, value) };
		static const struct cell_table_key keys[] = { CELL_OWN_KEY("id", true, 0), CELL_OWN_EXPIRES(1) };
		static const struct cell_own_table contents = {
			CELL_OWN_TABLE("cell_mail_contents", row, columns, keys) };

		[[cell::handler]] static int count(struct cell_call *call, struct letter *out)
		{
			const struct cell_table *table;

			return cell_own_table_of(call, &contents, "celldb", "mail", &table)
				?: cell_table_count(call, table, &out->id);
		}
	C
	cellc --start $flags -o own own.c $main $libs
	cell_from mail own 'celldb = app macro'
	cell call mail create_letter '{"id": 1}'
	run -5 cell call mail count
}

@test "a struct with a user's own mail::template can be streamed" {
	cat >../provider.c <<-'C'
		#include <cell/cell.h>
		#include <cell/kit.h>
		static const struct cell_kit_argument arguments[] = {
			{ "name", CELL_KIT_TEXT, .is_positional = true, .doc = "A name." }, { 0 } };
		static const struct cell_kit_macro macros[] = {
			{ "template", "A mark.", arguments, .places = CELL_MACRO_BIT(MACRO_PLACE_STRUCT) }, { 0 } };
		static const struct cell_kit kit = { .ns = "mail", .macros = macros };
		int main(void)
		{
			struct cell_call *call = cell_open("post");

			return cell_exit(call, cell_provide_kit(call, &kit, NULL) ?: cell_loop_run(call));
		}
	C
	cc $flags -o ../post ../provider.c $libs
	printf '[cell]\nname = post\nexec = post\n[macros]\nnamespace = mail\n' >../post.cell
	cell -q run ../post.cell
	cat >own.c <<-'C'
		struct [[cell::message, mail::template("hello")]] hello { const char *name; };
		int greet(struct hello_sink *sink) { return hello_send(sink, &(struct hello){ "Ada" }); }
	C
	cellc --start $flags -c own.c
}
