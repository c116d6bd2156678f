#!/usr/bin/env bats
# Words as people write them, on both back ends.

load shop

setup() { shop_setup; }

teardown() {
	postgres_stop
	node_stop
}

# put ID NAME [BRAND]
put() { ./shop put "$@"; }

finds_forms_and_names() {
	shop_build s/english/spanish/
	put 1 'Habitación con Wi-Fi'
	put 2 'Dos habitaciones con wifi gratis'
	put 3 'C++ senior'
	put 4 'C# senior'
	finds '1 2' --no-typos habitación
	finds '1 2' --no-typos habitaciones
	finds '1 2' habitacion
	finds '' piscina con tobogan
	finds 1 --phrase 'habitacion con wi fi'
	finds '1 2' --no-typos wifi
	finds '1 2' --all wi-fi
	finds '' --phrase 'fi wifi'
	[[ $(./shop find wifi) == 'Habitación con Wi-Fi name[0]:16-21;'* ]]
	finds 3 c++
	finds 4 --phrase 'c# senior'
	finds_chains
}

finds_chains() {
	put 8 'Made in U.S.A. 1.000 Jack-o-lantern'
	put 9 'Made in USA 1000 jackolantern'
	for text in usa U.S.A. 1000 1.000 jackolantern; do
		finds '9 8' --no-typos --all "$text" made
	done
	finds 8 --phrase 'jack o lantern'
	[[ $(./shop find usa) == *'Jack-o-lantern name[0]:8-13;'* ]]
}

ignores_rows_outside_the_filter() {
	put 5 zolt mine
	finds 5 bolt --where brand=mine
	put 6 "$(echo {a..y}olt)" theirs
	finds 5 bolt --where brand=mine
	finds 6 bolt
}

@test "forms, hyphens, names and typos within a filter" {
	finds_forms_and_names
	ignores_rows_outside_the_filter
}

@test "the same on a PostgreSQL that publishes all tables, and has pg_trgm elsewhere" {
	on_postgres
	sql 'CREATE SCHEMA "Add ons"; CREATE EXTENSION pg_trgm SCHEMA "Add ons"'
	sql 'CREATE PUBLICATION everything FOR ALL TABLES'
	finds_forms_and_names
	ignores_rows_outside_the_filter
	sql 'UPDATE cell.pruned SET last = last'

	# The last release left these so.
	sql 'ALTER TABLE cell.pruned REPLICA IDENTITY DEFAULT'
	state=$(sql "SELECT tablename FROM pg_tables WHERE tablename LIKE 'i%_state'")
	sql "UPDATE cell_search.$state SET format = left(format, -2)"
	sql "ALTER TABLE cell_search.$state REPLICA IDENTITY DEFAULT"
	node_kill search
	node_kill postgres
	until_so 30 put 7 nuevo
	until_so 30 finds 7 nuevo
	sql 'UPDATE cell.pruned SET last = last'
}
