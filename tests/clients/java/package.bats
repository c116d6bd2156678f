#!/usr/bin/env bats
# The Java runtime, its manual page and its project template, as they are installed.

load "$CELL_TOP/tests/clients/package"

setup() {
	package_setup
	# Downloads are kept between runs, but never in the user's own repository.
	repository=$CELL_BUILD/tests/clients/java/repository
	rm -rf "$repository/cell"
	export MAVEN_OPTS="${MAVEN_OPTS:-} -Dmaven.repo.local=$repository -XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
}

teardown() {
	package_teardown
}

# greet VERSION: run the first example of cell-java(7) with this version of protobuf-java
greet() {
	local jars=("$repository"/cell/cell-runtime/*/*.jar "$repository"/com/google/protobuf/protobuf-java/"$1"/*.jar)
	CLASSPATH=classes$(printf ':%s' "${jars[@]}")
	export CLASSPATH
	package_example cell-java.7 1 >Greet.java
	cell generate greeter --language java --output generated
	javac -J-XX:TieredStopAtLevel=1 -d classes -sourcepath generated Greet.java
	[ "$(java Greet)" = "Hello, Java!" ]
}

@test "the runtime installs from its folder, and the manual's example runs" {
	mvn -B -q -f "$runtimes/java" -Dtarget="$PWD/target" install
	[ ! -e "$runtimes/java/target" ]
	greet 3.25.9
}

@test "the runtime installs from a git URL, and works with protobuf-java 4" {
	git clone -q "$(package_repository "$CELL_PREFIX/share/cell")" cell
	mvn -B -q -f cell/clients/java -Dprotobuf.version=4.37.1 install
	greet 4.37.1
}

@test "a new project builds, passes its test and runs" {
	cell new --language java my-shop
	cd my-shop
	make
	make -q
	make test
	cell run .
	[ "$(cell call my-shop echo '{"text": "hi", "count": 2}' | jq -r .text)" = hihi ]

	# protoc 25 and later write such a line. The project's library serves those up to 37.
	echo '// Protobuf Java Version: 4.37.0' >build/generated/Version.java
	make
	echo '// Protobuf Java Version: 4.100.1' >build/generated/Version.java
	rm target/my-shop.jar
	if make 2>said; then false; fi
	grep -F 'set protobuf.version to 4.100.1 in pom.xml' said
}

@test "a new project is published, installed and called" {
	cell new --language java parrot
	cd parrot
	make vendor
	package_released parrot
}
