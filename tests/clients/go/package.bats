# The examples of cell-go(7), with Cell installed.

load "$CELL_TOP/tests/clients/package"

setup() {
	package_setup
	export CGO_ENABLED=0
}

teardown() { package_teardown; }

# example N: run the commands of a display of the page
example() {
	local commands
	commands=$(package_example cell-go.7 "$1") && sh -ec "$commands"
}

@test "the first example runs with the installed runtime" {
	package_example cell-go.7 1 >main.go
	[ "$(example 2 | tail -n 1)" = "Hello, Go!" ]
}

@test "the runtime installs from a git URL" {
	url=$(package_repository "$CELL_PREFIX/share/cell")
	# Git reads the page's address from our repository.
	export GIT_ALLOW_PROTOCOL=file:https GIT_CONFIG_COUNT=2 GOMODCACHE=$dir/modules
	export GIT_CONFIG_KEY_0=url.$url.insteadOf GIT_CONFIG_VALUE_0=https://git.example/cell
	export GIT_CONFIG_KEY_1=url.$url.insteadOf GIT_CONFIG_VALUE_1=https://git.example/cell.git
	package_example cell-go.7 1 >main.go
	go mod init hello
	go mod edit -require cell.internal/cell@v0.0.0
	cell generate greeter --language go --output greeter
	example 3
	grep -q '=> git.example/cell.git/clients/go v0.0.0-' go.mod
	[ "$(go run .)" = "Hello, Go!" ]
}

@test "cell new writes a project that builds, passes its test and runs" {
	output=$(example 6)
	[[ $output == *hihi* ]]
	cd my-echo
	go vet ./...
	[ -z "$(gofmt -l .)" ]
	sed -i 's/Repeat(in.Text, count)/Repeat(in.Text, count+1)/' main.go
	run make test
	[[ $status -ne 0 && $output == *"FAIL: TestEchoRepeatsTheText"* ]]
}

@test "a new project is published, installed and called" {
	cell new --language go parrot
	cd parrot
	make vendor
	package_released parrot
}
