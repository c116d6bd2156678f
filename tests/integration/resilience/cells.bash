# The cells of the stories about resilience.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

# flaky_start: a node with the providers and the cell flaky, and a project as the current folder
flaky_start() {
	node_start
	export dir core
	project_enter "$dir/app" app
	cp "$CELL_TOP/tests/integration/resilience/"*.[ch] .
	for cell in macro resilience; do
		cell -q run $cell
	done
	cellc $flags -c flaky.c
	cellc -o flaky flaky.o $main $libs
	cell_from flaky flaky
}

# cell_from NAME PROGRAM [USES...]: run it as that cell. Its manifest stays out of the project.
cell_from() {
	mkdir "$dir/$1"
	cp "$2" "$dir/$1/$1"
	printf '%s\n' '[cell]' "exec = $1" '[uses]' "${@:3}" >"$dir/$1/$1.cell"
	cell -q run "$dir/$1"
}

# month_build [OPTION]: on a test's node, run the cell sleeper, and build its test ./month
month_build() {
	project_enter "$dir/month" sleeper
	cp "$CELL_TOP/tests/integration/"{test/{sleeper,month}.c,resilience/expect.h} .
	cellc --start $flags "$@" -o sleeper sleeper.c $main $libs
	cell_from sleeper sleeper 'celldb = app macro' 'jobs = app'
	cellc --start $flags -o month month.c $libs
}
