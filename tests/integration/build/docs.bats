#!/usr/bin/env bats
# What `make check-docs` and `make lists` make of a changed copy of the tree.

bats_require_minimum_version 1.5.0

setup() {
	cd "$CELL_TOP"
	cp -a --parents README.md man scripts core/include core/commands/cell/*.c core/commands/project cells/README.md \
		cells/*/{*.cell,*.facts,README.md,client/*.h} "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR"
}

# undocumented HEADER...: what the pages lack of these, and of the attributes
undocumented() {
	local page pages=()
	for page in man/*.[1-9]; do
		[ "$page" = man/cell-attributes.7 ] || pages+=("$page")
	done
	awk -f scripts/undocumented.awk "${pages[@]}" man/cell-attributes.7 "$@"
}

@test "check-docs fails for a function and an argument that no page has" {
	echo 'int cell_pool_shuffle(void);' >>core/include/cell/pool.h
	echo 'int cell_private_helper(void);' >cells/egress/client/private.h
	sed -i 's/cell_egress_fetch/cell_egress_fetch_all/' man/*.[1-9]
	sed -i 's/response_body/whole_body/' man/http-macros.7
	run -1 env O="$CELL_BUILD" sh scripts/check-docs.sh 3>&-
	echo "$output"
	grep -qx 'core/include/cell/pool.h:[0-9]*: no page tells of cell_pool_shuffle()' <<<"$output"
	grep -qx 'cells/egress/client/egress.h:[0-9]*: no page tells of cell_egress_fetch()' <<<"$output"
	grep -qx 'man/http-macros.7: does not tell of the argument response_body of http::get' <<<"$output"
	run -1 grep -vE 'cell_pool_shuffle|cell_egress_fetch|response_body|^check-docs: [0-9]+ faults' <<<"$output"
}

@test "each form of a function counts, unless generated code alone calls it" {
	cat >first.h <<-'END'
		typedef int cell_x_fn(void);
		extern int (*cell_x_hook)(void);
		#define CELL_X(a) (a)
		/* --- what generated code calls --- */
		int cell_x_generated(void);
	END
	cat >second.h <<-'END'
		const struct cell_x *cell_x_plain(void);
		__attribute__((format(printf, 1, 2))) int cell_x_printf(const char *, ...);
		struct cell_x_of_a_long_name
		cell_x_wrapped(
		    void);
		static inline int cell_x_inline(void) { return 0; }
		#define cell_x_macro(a) (a)
	END
	echo '.\" cell_x_plain' >>man/libcell.3
	[ "$(undocumented first.h second.h | sed 's/.* cell_x_//' | xargs)" = 'plain() printf() wrapped() inline() macro()' ]
}

@test "an argument counts only as an argument, in a page of its attribute" {
	sed -i 's/^\.It Ic http::get Ns Pq /&Ar colour , /' man/cell-attributes.7
	echo 'The colour is red.' >>man/http-macros.7
	echo '.Li colour = red' >>man/cell_time.3
	[ "$(undocumented)" = 'man/http-macros.7: does not tell of the argument colour of http::get' ]
	echo '.Li colour = red' >>man/http-macros.7
	[ -z "$(undocumented)" ]
}
