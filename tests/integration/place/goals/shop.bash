# Helpers for the stories of shop.c, beside tests/lib/compile.

# build [-DVARIANT]
build() {
	project_enter "$BATS_TEST_TMPDIR/shop"
	cp "$BATS_TEST_DIRNAME/goals/shop.c" .
	printf '[serves]\nremote = */*\n[deploy]\nwait = 10ms\n' >shop.cell
	[ "$*" != -DDATA ] || printf '[cell]\nready-timeout = 1m\n[uses]\ncelldb = app macro\n' >>shop.cell
	# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
	cellc --start $flags "$@" -o shop shop.c $main $libs
}
explained() { cell place explain shop --json | jq -r "$1"; }
