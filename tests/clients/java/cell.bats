#!/usr/bin/env bats
# Java cells: the compiler's checks, and the JVM within the manifest's limits.

load "$CELL_TOP/tests/lib/node"

setup() {
	built=$CELL_BUILD/tests/clients/java
	export CLASSPATH=$built/classes:/usr/share/java/protobuf.jar
	node_start
}

teardown() {
	node_stop
}

@test "a missing handler fails to compile" {
	sed 's/@Override//; s/greetEach/misspelled/' "$BATS_TEST_DIRNAME/Greeter.java" >"$dir/Greeter.java"
	run javac -J-XX:TieredStopAtLevel=1 -XDrawDiagnostics "$dir/Greeter.java"
	[ "$status" -eq 1 ]
	[[ $output == *"compiler.err.does.not.override.abstract: Greeter, greetEach("* ]]
}

@test "the heap and the threads stay within the manifest's limits" {
	cell run "$built/gauge.cell"
	heap=$(cell call gauge greet '{}' | jq -r .number)
	[ "$heap" -gt $((128 << 20)) ]
	[ "$heap" -lt $((512 << 20)) ]

	filled=$(java "@$built/quick.args" Gauge gauge)
	[[ $filled == 2?" streams, then RESOURCE_EXHAUSTED" ]]
	threads=$(ps -o nlwp= --ppid "$(node_pids gauge)")
	[ "$threads" -lt 63 ]
}

@test "the base class answers UNIMPLEMENTED" {
	cell run "$built/gauge.cell"
	run cell call gauge GreetAll <<<'{}'
	[ "$status" -ne 0 ]
	[[ $output == *"GreetAll is not implemented"* ]]
}

@test "a server outside a cell says how to run it" {
	run env -u CELL_HOST_SOCKET java "@$built/quick.args" Greeter
	[ "$status" -eq 1 ]
	[[ $output == *"cell run"* ]]
}

@test "a package that Java cannot have is refused" {
	for package in my-shop com.class.shop java.shop cell; do
		run cell generate "$CELL_TOP/proto/greeter.proto" -l java -p "$package" -o "$dir/out"
		[ "$status" -ne 0 ]
		[[ $output == *"'$package' cannot be the Java package"* ]]
		[ ! -e "$dir/out" ]
	done
}
