#!/usr/bin/env bats
# What `make install` puts elsewhere works there, and `make uninstall` takes it away.

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/untraced"

setup_file() {
	! has_sanitizer || return 0
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-install.XXXXXX")
	prefix=$dir/prefix
	libdir=$prefix/lib/multiarch
	export dir prefix libdir CELL_RUNDIR=$dir/run PKG_CONFIG_PATH=$libdir/pkgconfig
	tree install PREFIX="$prefix" LIBDIR="$libdir" 3>&-
}

setup() { skip_if_sanitized; }

teardown() {
	[ -z "${prefix:-}" ] || "$prefix/bin/cell" -q down 2>/dev/null || true
}

teardown_file() {
	[ -z "${dir:-}" ] || rm -rf "$dir"
}

# tree GOAL VARIABLE=...: make in this tree, without building it again: what it was built with
# is not known here
tree() {
	make -s -o all -C "$CELL_TOP" O="${O:-build}" "$@" >"$dir/make.log" 2>&1 || {
		cat "$dir/make.log"
		return 1
	}
}

# A program that calls the greeter and uses what was generated for common.proto and core.proto.
client_write() {
	cat >"$dir/client.proto" <<-'E'
		syntax = "proto3";
		package client.v1;
		import "common.proto";
		service Client { rpc Nothing(cell.common.v1.Empty) returns (cell.common.v1.Empty) {} }
	E
	cat >"$dir/client.c" <<-'E'
		#include "client.cell.h"
		#include "core.cell.h"
		#include "greeter.cell.h"
		#include "ops.cell.h"

		#include <cell/cell.h>
		#include <stdio.h>

		int main(void)
		{
			struct greeter_hello hello = { .name = "Ada" };
			struct core_node_status status;
			struct greeter_greeting greeting;
			struct cell_call *call = cell_open("client");
			int err = greeter_greet(call, &hello, &greeting);

			if (!err)
				err = core_status(call, &status);
			if (!err)
				printf("%s %d %s %s %s\n", greeting.text, status.pid > 0, client_service.name,
				       ops_service.name, common_empty_type.name);
			return cell_exit(call, err);
		}
	E
	(cd "$dir" && protoc --plugin="$prefix/bin/protoc-gen-cell" --cell_out=. -I . \
		-I "$prefix/share/cell/proto" client.proto greeter.proto)
}

# Names that libcell has, for messages that are laid out otherwise: it must not take them for its
# own, nor the program libcell's. earlier.c asks for names as what was built with the first libcell.
@test "generated code of a program and that of libcell keep apart" {
	mkdir -p "$dir/own"
	cd "$dir/own"
	cat >core.proto <<-'E'
		syntax = "proto3";
		package shop.core.v1;
		import "google/protobuf/struct.proto";
		message HelloRequest { google.protobuf.Value a = 1; repeated string b = 2; }
		message Welcome { string a = 1; repeated double b = 2; }
		message NodeStatus { bytes a = 1; }
	E
	cat >own.c <<-'E'
		#include "core.cell.h"

		#include <cell/cell.h>
		#include <stdio.h>

		extern const struct cell_message_type *const earlier;

		int main(void)
		{
			struct cell_call *call = cell_within_ms(cell_open("own"), 5000);
			const struct cell_method none = { .name = "None", .full_name = "no.No/None", .hash = 1,
				.in = &core_welcome_type, .out = &core_welcome_type };
			static struct cell_ref greeter = CELL_REF("greeter");
			struct core_welcome in = { .a = "x" }, out;
			int err = cell_invoke(call, &greeter, &none, &in, &out);

			printf("%d %s %s %s\n", err == CELL_UNIMPLEMENTED, core_welcome_type.name,
			       protobuf_value_type.name, earlier->name);
			return 0;
		}
	E
	cat >earlier.c <<-'E'
		#include <cell/message.h>

		extern const struct cell_message_type core_welcome_type, *const earlier;
		const struct cell_message_type *const earlier = &core_welcome_type;
	E
	protoc --plugin="$prefix/bin/protoc-gen-cell" --cell_out=. core.proto
	cflags="-std=gnu2x -Wall -Wextra -Werror -I. $(pkg-config --cflags cell)"
	gcc $cflags -c core.cell.c
	gcc $cflags -shared -fPIC -o libown.so core.cell.c
	ar rc libown.a core.cell.o
	# shellcheck disable=SC2046 # words
	{
		gcc $cflags -o shared own.c earlier.c core.cell.o $(pkg-config --libs cell) -Wl,-rpath,"$libdir"
		gcc $cflags -o behind own.c earlier.c $(pkg-config --libs cell) ./libown.so -Wl,-rpath,"$libdir"
		gcc $cflags -o static own.c earlier.c "$prefix/lib/libcell.a" ./libown.a "$prefix/lib/libcell.a" \
			$(pkg-config --static --libs-only-l cell | sed 's/-lcell//')
	}
	"$prefix/bin/cell" -q up
	for program in shared behind static; do
		[ "$("./$program")" = "1 shop.core.v1.Welcome google.protobuf.Value cell.core.v1.Welcome" ]
	done
}

# released.txt has what the releases exported: the bytes of each message, and each service's
# methods in their order. A program that was built with a release has both inside.
@test "programs of the releases find all that they ask for, as they know it" {
	cd "$dir"
	{
		printf '#include <cell/cell.h>\n#include <stdio.h>\n#include <string.h>\n'
		printf '#define IS(what, name) ((what) ? 0 : (puts(name), 1))\nstatic int failed;\n'
		awk '{ printf "__asm__(\".symver a%d, %s@LIBCELL_0\");\n", NR, $1 }
			!/ / { printf "void a%d(void);\n", NR }
			/_type / { printf "extern const struct cell_message_type a%d;\n", NR }
			/_methods / { printf "extern const struct cell_method a%d[];\n", NR }
			{ checks = checks "\tfailed |= " }
			!/ / { checks = checks sprintf("!(void (*volatile)(void)){ a%d };\n", NR) }
			/_type / { checks = checks sprintf("IS(a%d.size == %d, \"%s\");\n", NR, $2, $1) }
			/_methods / {
				checks = checks "0;\n"
				for (i = 2; i <= NF; i++)
					checks = checks sprintf("\tfailed |= IS(!strcmp(a%d[%d].name, \"%s\"), \"%s %s\");\n",
						NR, i - 2, $i, $1, $i)
			}
			END { printf "int main(void)\n{\n%s\treturn failed;\n}\n", checks }' \
			"$BATS_TEST_DIRNAME/released.txt"
	} >released.c
	# shellcheck disable=SC2046 # words
	gcc -std=gnu2x -w $(pkg-config --cflags cell) -o released released.c $(pkg-config --libs cell) \
		-Wl,-rpath,"$libdir"
	run ./released
	echo "$output"
	[ "$status" -eq 0 ]
	[ -z "$output" ]
}

@test "programs link with the shared library and with the archive" {
	client_write
	cd "$dir"
	cflags="-std=gnu2x -Wall -Wextra -Werror -I. $(pkg-config --cflags cell)"
	# shellcheck disable=SC2046 # words
	gcc $cflags -o shared client.c ./*.cell.c $(pkg-config --libs cell) -Wl,-rpath,"$libdir"
	# shellcheck disable=SC2046 # words
	gcc $cflags -o static client.c ./*.cell.c "$prefix/lib/libcell.a" \
		$(pkg-config --static --libs-only-l cell | sed 's/-lcell//')
	readelf -d shared | grep -q 'NEEDED.*libcell\.so\.0'
	run ! grep -q 'NEEDED.*libcell' <(readelf -d static)
	# It has its own copy of the generated code, and takes only stable symbols from the library.
	nm --defined-only shared | grep -q ' libcell_core_methods$'
	[ -z "$(nm -Dju shared | grep @LIBCELL | grep -vFf <(awk '/^ / { print $1 }' \
		"$CELL_TOP/core/symbols/libcell.symbols"))" ]
	"$prefix/bin/cell" -q up 3>&-
	wanted="Hello, Ada! 1 client.v1.Client cell.ops.v1.Ops cell.common.v1.Empty"
	got=$(./shared) && [ "$got" = "$wanted" ] || { echo "got: $got"; false; }
	got=$(./static)
	[ "$got" = "$wanted" ]
}

@test "public headers are clean as C11, C23 and C++" {
	for header in "$prefix"/include/cell/*.h "$prefix"/include/cell/proto/*.h; do
		printf "#include \"%s\"\nextern int something;\n" "$header" >"$dir/one.c"
		cp "$dir/one.c" "$dir/one.cc"
		strict="-Wall -Wextra -Wpedantic -Werror -fsyntax-only $(pkg-config --cflags cell)"
		gcc -std=c11 $strict "$dir/one.c"
		gcc -std=c2x $strict "$dir/one.c"
		g++ -std=c++11 $strict "$dir/one.cc"
	done
}

@test "a node runs from there, and finds its cells beside it" {
	PATH=$prefix/bin:/usr/bin:/bin
	cell -q up 3>&-
	run -0 cell greeter Ada
	[ "$output" = "Hello, Ada!" ]
	cell -q down
}

@test "a new cell builds and runs with what is installed" {
	PATH=$prefix/bin:/usr/bin:/bin
	unset PKG_CONFIG_PATH
	cd "$dir"
	cell -q new novice
	run -0 make -C novice test 3>&-
	[[ "$output" = *"ok: an empty text is refused"* ]]
}

@test "the unit stops the node before the network" {
	sed '/^\[Service\]/q' "$prefix/lib/systemd/system/cellcore.service" | grep -x After=network.target
}

@test "the core and each cell are within their bounds on size" {
	sh "$CELL_TOP/scripts/check-size.sh" "$prefix"
}

@test "a large file counts against its own part only" {
	cp -al "$prefix" "$dir/grown"
	for pair in core:bin/cell-other log:share/man/man7/cell-logs-more.7 jobs:lib/cell/cells/jobs/more; do
		truncate -s 30M "$dir/grown/${pair#*:}"
		run -1 sh "$CELL_TOP/scripts/check-size.sh" "$dir/grown"
		[ "$(awk '/too large/ { print $1 }' <<<"$output")" = "${pair%:*}" ]
		rm "$dir/grown/${pair#*:}"
	done
}

@test "no library is executable" {
	[ -z "$(find "$libdir" -type f -perm /111)" ]
}

@test "make dist packs the last commit" {
	[ -e "$CELL_TOP/.git" ] || skip "this is no git checkout"
	tree dist O="$dir/dist"
	diff <(tar -tf "$dir"/dist/cell-*.tar.gz --quoting-style=literal | grep -v '/$' | cut -d / -f 2-) \
		<(git -C "$CELL_TOP" -c core.quotePath=off ls-tree -r --name-only HEAD)
	tar -xf "$dir"/dist/cell-*.tar.gz -C "$dir/dist" --strip-components=1 --wildcards '*/scripts/commit.sh'
	[ "$(sh "$dir/dist/scripts/commit.sh")" = "$(git -C "$CELL_TOP" rev-parse HEAD | cut -c -12)" ]
}

@test "builds and packages that ask for 0.1 accept this release" {
	pkg-config --exists 'cell >= 0.1, cellstore >= 0.1, cell-json >= 0.1'
	[ "$(pkg-config --modversion cell)" = "$("$prefix/bin/cell" --version | cut -d ' ' -f 2)" ]
	# `cargo add` and the manual of Java wrote this version into users' projects.
	cd "$prefix/share/cell/clients"
	grep -qx 'version = "0.1.0"' rust/Cargo.toml
	grep -qx 'version = "0.1.0"' python/pyproject.toml
	grep -qx '  <version>0.1.0</version>' java/pom.xml
	[ "$(jq -r .version typescript/package.json)" = 0.1.0 ]
}

# The last one, as it takes away what the others use.
@test "uninstall leaves nothing, and what is not ours alone" {
	tree uninstall PREFIX="$prefix" LIBDIR="$libdir"
	[ ! -e "$prefix" ] || [ -z "$(find "$prefix" -mindepth 1)" ]
	tree install PREFIX=/usr DESTDIR="$dir/stage"
	# The loader searches /usr/lib by itself.
	run ! grep RUNPATH <(readelf -d "$dir"/stage/usr/{bin/cellcore,lib/cell/cells/greeter/greeter})
	[ ! -e "$dir/stage/usr/lib/cell/lib" ]
	mkdir -p "$dir/stage/usr/lib/other" "$dir/stage/usr/games"
	tree uninstall PREFIX=/usr DESTDIR="$dir/stage"
	[ "$(cd "$dir/stage/usr" && find . -mindepth 1 | sort | tr '\n' ' ')" = \
		"./games ./lib ./lib/other " ]
}
