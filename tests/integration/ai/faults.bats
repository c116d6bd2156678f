#!/usr/bin/env bats
# Bad servers, bad tests and bad projects: cell-ai(1).
# shellcheck disable=SC2154 # project.bash sets them

load project

@test "nonsense or silence breaks no build, and only silence is asked again" {
	sed 's/, ai::test//' "$BATS_TEST_DIRNAME/bank.c" >bank.c
	printf '[tests]\nerrors = all\n' >.cell/ai.conf
	mock_start
	for fault in huge 200 307 401 503; do
		echo $fault >"$mock/review"
		run -4 cell ai review
		[[ $output != *sesame* && $output != *$'\e'* ]]
	done
	prints 5 jq -s length "$mock/asked"
	echo silent >"$mock/review"
	server_name "$port" tiny 'timeout = 200ms'
	run -4 cell ai review
	prints share:analyzer found
	cell build

	echo 'I like {cats' >"$mock/review"
	server_name "$port" strict 'parallel = 3'
	run -0 cell ai review
	[[ $output == *"twice: the model's review is unreadable"* ]]
	prints 2000 jq -s 'last.max_completion_tokens' "$mock/asked"
	rm "$mock/asked"
	cell ai review
	cell build
	[ ! -e "$mock/asked" ]
}

@test "a model's test is kept only if it compiles, and stays in the sandbox" {
	{
		echo '#include <arpa/inet.h>'
		echo '[[ai::test]] static int same(int n) { return n; }'
	} >bank.c
	echo '/* fine */' >private.h
	mock_start
	try() {
		rm -f .cell/ai/*.test
		mock_test "$1"$'\nassert(same(1));'
		run -0 cell ai review --again
		echo "$output"
		[[ $output == *"$2"* ]]
	}
	try "#include \"$PWD/private.h\"" 'does not compile'
	try 'int missing(void); missing();' 'does not compile'
	[ ! -e .cell/ai/bank.c.same.test ]
	try "assert(fopen(\"$PWD/private.h\", \"r\"));" 'warning: same: assertion `fopen'
	try "struct sockaddr_in to = { AF_INET, htons($port), { htonl(INADDR_LOOPBACK) } };
		connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&to, sizeof to);" 'it uses the network'
	try 'for (int i = 0; i < 900; i++) memset(malloc(1 << 20), 1, 1 << 20);' 'more than 512 MiB'

	echo 'same(1, 2);' >.cell/ai/bank.c.same.test
	run -1 cell ai review
	[[ $output == *'too many arguments'*'bank.c.same.test does not compile any more'* ]]
}

@test "a project cannot name a server, or redirect what a review writes" {
	sed 's/, ai::test//' "$BATS_TEST_DIRNAME/bank.c" >bank.c
	mock_start
	mv "$mock/cell/ai.conf" .cell
	run -2 cell ai review
	[[ $output == *'.cell/ai.conf:2:'*'a project cannot choose a server'* ]]
	[ ! -e "$mock/asked" ]
	rm .cell/ai.conf

	touch "$mock/mine.json"
	ln -s "$mock" .cell/ai
	run ! cell ai review
	[ -e "$mock/mine.json" ]
	rm .cell/ai

	cell ai review
	sed -i '1i <<<<<<< ours' .cell/ai/share-*.json
	run -0 cell build
	[[ $output == *'note: share: '*'cell ai review'* ]]
}

@test "the shipped cell does not stand in for a user's cell named ai" {
	cell -q run ai
	printf '%s\n' '#include <cell/cell.h>' '[[cell::remote("ai")]];' >bank.c
	run ! cell build
	[[ $output == *'run your cell of that name'* ]]
}
