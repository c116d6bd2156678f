# The shop of the stories about search, and the checks that both back ends must pass.
# shellcheck disable=SC2034,SC2086,SC2154 # variables of tests/lib, and lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/until"

shop_setup() {
	compile_setup
	node_start
	project_enter "$dir/shop" shop
	ns=db database=celldb
}

on_postgres() {
	postgres_start
	ns=postgres database=postgres
}

# shop_build [SED-SCRIPT]: ./shop, with this change
shop_build() {
	sed -e "${1:-}" -e "s/\<db::/$ns::/g" "$CELL_TOP/tests/integration/search/shop.c" >shop.c
	cellc --start $flags -o shop shop.c $libs
}

# ids ARGUMENT...: of the hits of `cell search`, the best first
ids() { cell search --json --wait "${table:-product}" "$@" | jq -r '[.hits[].row.id] | join(" ")'; }

# finds IDS ARGUMENT...
finds() {
	local found
	found=$(set -o pipefail; ids "${@:2}") || return
	[ "$found" = "$1" ] || { echo "${*:2}: '$found', not '$1'"; false; }
}

# listed FILTER: that of each index
listed() { cell search --json | jq -r "[.indexes[] | $1] | join(\" \")"; }

ranks_and_forgives() {
	finds '1 2 3' red shoes
	finds '1 2 3' RED shoos
	finds '3 1 2' red shoos --no-typos
	finds '1 2' --all red shoe
	finds '' --all red zebra
	finds 1 --phrase red shoes
	finds '' --phrase shoes red
	finds '' --phrase shoes light
	finds 2 --phrase sale price
	finds '' --phrase winter sale
	finds 1 runs
	finds 1 --prefix runn
	finds 3 --prefix --all red wat
	finds '' wat
	finds 3 awterprof
	finds '' awterprfoo
	finds '' hta
	finds 7 the sea
}

folds_all_scripts() {
	finds 4 --all creme brulee STRASSE cafe lodz
	finds 4 --phrase $'cre\xcc\x80me' brûlée
	finds 5 東京
	finds '5 6' 東京都
	finds 5 --all 東京都
	finds 5 --phrase 都の地
	finds 5 --all ｶﾞｲﾄﾞ
	finds '' --all カイト
	finds 6 烤鸭
	finds 6 鸭
	finds 7 서울
}

filters_and_pages() {
	finds '3 1' red --where 'cents<5000'
	finds '1 2' red --where 'cents >= 0' --where brand=Acme --where brand=Bake
	finds 3 red --where "brand=O'Neil \"\\"
	finds 3 red --where 'brand!=Acme'
	finds 1 red --limit 1 --offset 1
	[ "$(cell search --json product red -n 1 -f cents | jq -c '[.total, .facets[].value]')" = '[3,"-100","4900","9900"]' ]
	run -2 cell search product red --where brand==Acme
	finds '' red --where 'brand= =Acme'
	run -2 cell search product red --where name=x
	[[ $output == *"no member 'name' with search::filter"* ]]
	run -2 cell search product red --where 'cents<cheap'
	[[ $output == *"'cheap' is not a number"* ]]
	run -3 cell search nothing red
}

sorts_and_browses() {
	finds '2 1 3' red --sort -cents
	finds '2 1 3' red boots --sort brand
	finds '1 2 3' red shoes --sort brand
	finds '3 4 5 6 7 1 2' --sort cents
	finds '1 4 7' --sort brand --sort -cents --offset 1 --limit 3
	finds '5 6 7' --where brand=Maps
	[ "$(cell search --json product -n 1 -f brand | jq -c '[.total, .facets[].count]')" = '[7,3,2,1,1]' ]
	[ "$(./shop browse)" = 'Blue boots; Red shoes; 7' ]
	[ "$(./shop browse red)" = 'Blue boots; Red shoes; 3' ]
	[ "$(./shop browse zebra)" = 0 ]
	run -2 cell search product --sort name
	[[ $output == *"no member 'name' with search::filter"* ]]
	run -2 cell search product --sort cents --sort -cents
}

serves_a_program() {
	[ "$(./shop find 'shoos price')" = \
		'Blue boots description[0]:42-47 tags[1]:5-10; Red shoes name[0]:4-9; Acme=2; 2' ]
	[ "$(./shop find 東京都の)" = '東京都の地図 name[0]:0-12; 京都旅行 name[0]:0-6; Maps=2; 2' ]
	[ "$(./shop hostile)" = '3 3 0 0 1 4 1 3 3 0 0 1 0 0 0 0 invalid invalid ' ]
	./shop fresh
	./shop put 1 'Green shoes'
	./shop delete 2
	finds 3 red
	finds 1 shoe
	[ "$(listed '.state, .rows, .builds')" = 'ready 6 1' ]
}

suite() {
	shop_build "$@"
	./shop fill
	ranks_and_forgives
	folds_all_scripts
	filters_and_pages
	sorts_and_browses
	serves_a_program
}
