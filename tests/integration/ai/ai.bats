#!/usr/bin/env bats
# Reviews and tests: ai-macros(7), cell-ai(1). tests/real/ai.bats has a real model.
# shellcheck disable=SC2154 # project.bash sets them

load project

@test "without a server the analyzer and the inputs find a fault, and each build shows it" {
	cp "$BATS_TEST_DIRNAME/bank.c" .
	run -0 cell build
	[[ $output == *'bank.c:9: note: twice: '*'cell ai review'* ]]
	sha256sum build/bank bank.c .cell/generated .cell/*.lock >sums
	cell ai review
	prints 'share:analyzer share:inputs' found
	run -0 cell build --frozen
	[[ $output != *'CC bank.c'* ]]
	[[ $output == *"bank.c:19: warning: share: Division by zero"*"[ai: clang's analyzer]"* ]]
	[[ $output == *'bank.c:19: warning: share: division by zero'*'people = 0 [ai: generated inputs]'* ]]
	cell build --locked -- -B
	sha256sum -c sums

	printf '[tests]\nerrors = inputs\n' >.cell/ai.conf
	sed -i -e '1i /* moved */' -e 's/$/\r/' bank.c
	run -1 cell build
	[[ $output == *'bank.c:20: warning: share: '*'bank.c:20: error: share: '* ]]
	cell ai dismiss share
	run -0 cell build
	[[ $output != *share* ]]
	run -3 cell ai list shrae
}

@test "a model is asked once, its fix is a diff, and its test outlives the fix" {
	head -n 12 "$BATS_TEST_DIRNAME/bank.c" | tee before >bank.c
	mock_start
	echo '{"findings": [{"line": 5, "problem": "It triples.\u001b[2J", "fix": "return amount * 2;"}]}' >"$mock/review"
	mock_test 'assert(twice(2) == 4 && twice(INT_MAX) > 0);'
	cell ai review
	cmp before bank.c
	prints '[["/v1/chat/completions","Bearer sesame"]]' jq -sc 'map([.path, .key]) | unique' "$mock/asked"
	grep -q 'Twice the amount' "$mock/asked"
	run ! grep unmarked "$mock/asked"
	run ! grep -r sesame .cell

	printf '[tests]\nerrors = inputs\n' >.cell/ai.conf
	run -0 cell build
	[[ $output == *'bank.c:11: warning: twice: It triples.?[2J [ai: model tiny]'* ]]
	[[ $output == *"warning: twice: assertion \`twice(2) == 4"*'.cell/ai/bank.c.twice.test]'* ]]
	printf '[tests]\nerrors = all\n' >.cell/ai.conf
	run -1 cell ai review
	prints 2 jq -s length "$mock/asked"

	echo nonsense >"$mock/review"
	run -1 cell ai review --again
	cell ai diff | patch -p1
	grep -qx $'\treturn amount \\* 2;' bank.c
	cell ai review --local
	prints '[[]]' jq -sc 'map(.test)' .cell/ai/*.json
	prints 3 jq -s length "$mock/asked"
}

@test "stored findings of format 1 are read" {
	cp "$BATS_TEST_DIRNAME/bank.c" .
	cp -r "$CELL_TOP/tests/formats/ai-1" .cell/ai
	[[ $(cell ai list 2>&1) != *'no review'* ]]
	prints 'share:analyzer share:inputs' found
}
