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
