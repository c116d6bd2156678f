#!/usr/bin/env bats
# Python with an installed Cell: pip, the examples of the manual and the README, and `cell new`.

load "$CELL_TOP/tests/clients/package"
setup() { package_setup; }
teardown() { package_teardown; }

# pip_install ARG...: install into ./venv, which needs no pip of its own for that
pip_install() {
	/usr/bin/python3 -m pip --python venv/bin/python install -q --no-compile "$@"
}

examples_work() {
	cell generate greeter --language python --output greeter.py
	package_example cell-python.7 1 >blocking.py
	package_example cell-python.7 2 >with_asyncio.py
	venv/bin/python -X dev blocking.py >said 2>&1
	venv/bin/python -X dev with_asyncio.py >>said 2>&1
	diff - said <<-END
		Hello, Python!
		Hello, Ada!
		Hello, Ada!
		a greeting needs a name
		Hello, asyncio!
		Hello, Ada!
	END
}

@test "pip installs the runtime from its folder, and the examples work on Python 3.15" {
	before=$(find "$runtimes/python")
	python3.15 -m venv venv
	venv/bin/pip install -q --no-compile -c "$BATS_TEST_DIRNAME/requirements-newest.txt" "$runtimes/python"
	[ "$(find "$runtimes/python")" = "$before" ]
	examples_work

	awk '/^```/ { on = $0 == "```python"; next } on' "$CELL_TOP/README.md" >readme.py
	[ "$(venv/bin/python readme.py)" = "Hello, Python!" ]
}

@test "pip installs the runtime from git beside Debian's protobuf, and a module works in any package" {
	/usr/bin/python3 -m venv --without-pip --system-site-packages venv
	pip_install "git+$(package_repository "$CELL_PREFIX/share/cell")#subdirectory=clients/python"
	venv/bin/python -c 'import google.protobuf as p; assert p.__file__.startswith("/usr/")'
	examples_work

	mkdir -p shop/stubs
	mv greeter.py shop/stubs/renamed.py
	cat >pool.py <<-END
		import multiprocessing
		from shop.stubs.renamed import GreeterClient, Hello
		if __name__ == "__main__":
		    client = GreeterClient()
		    client.connect()
		    with multiprocessing.get_context("spawn").Pool(2) as pool:
		        print(*(g.text for g in pool.map(client.greet, [Hello(name="A"), Hello(name="B")])))
	END
	[ "$(venv/bin/python pool.py)" = "Hello, A! Hello, B!" ]
}

@test "cell new writes a typed project that builds, passes its test and runs" {
	export PIP_CONSTRAINT="$BATS_TEST_DIRNAME/requirements-newest.txt $BATS_TEST_DIRNAME/requirements-linters.txt"
	cell new --language python my-service
	cd my-service
	make
	make -q
	make test
	touch imported.proto
	make -n | grep 'cell generate my_service.proto'
	rm imported.proto

	package_example cell-python.7 3 >shout.py
	.venv/bin/pip install -q --no-compile mypy ruff
	.venv/bin/ruff check main.py test_main.py my_service_cell.py
	.venv/bin/ruff format --diff main.py test_main.py
	.venv/bin/mypy --strict ./*.py

	mv shout.py main.py
	cell run .
	cell generate my-service --language python --output my_service.py
	call='from my_service import MyServiceClient; print(MyServiceClient().echo(text="ho").text)'
	[ "$(.venv/bin/python -c "$call")" = HO ]
	run .venv/bin/mypy --strict -c "${call/text=/count=}; MyServiceClient().echo().txet"
	[[ $output == *'[arg-type]'*'[attr-defined]'* ]]
	package_bundled my-service .
}

@test "the manual's commands move a new project to Python 3.15" {
	cell new --language python parrot
	cd parrot
	package_example cell-python.7 4 >../steps.sh
	sh -e ../steps.sh
	make test
	sed -i 's/^import threading$/import sys\n&/; s/text=text,/text=sys.version,/' main.py
	make run
	cell call parrot echo '{"text": "a"}' | grep -F '"3.15.'
}

@test "cell new writes a typed provider, and cellc follows a change of its code" {
	export PIP_CONSTRAINT="$BATS_TEST_DIRNAME/requirements-newest.txt $BATS_TEST_DIRNAME/requirements-linters.txt"
	run -2 cell new --provider --language go my-enums
	cell new --provider --language python my-enums
	cd my-enums
	make test
	.venv/bin/pip install -q --no-compile mypy ruff
	.venv/bin/ruff check ./*.py
	.venv/bin/ruff format --diff ./*.py
	.venv/bin/mypy --strict ./*.py

	make run
	cell macro info my_enums::names | grep unknown
	mkdir -p .cell
	echo 'enum [[my_enums::names]] color { RED };' >use.c
	cellc -E use.c | grep -F '"RED"'
	sed -i 's/literal(it.name)/literal(it.name.lower())/' main.py
	make run
	cellc -E use.c | grep -F '"red"'
}

@test "a new project is published, installed and called" {
	cell new --language python parrot
	cd parrot
	echo 'six==1.16.0' >>requirements.txt
	sed -i 's/^import cell$/&\nimport six/' main.py
	grep -qx 'import six' main.py
	make vendor
	package_released parrot
}

@test "a project without further packages needs no third_party, and builds to the same bytes" {
	cell new --language python parrot
	cd parrot
	package_released parrot
	cell registry verify --global --rebuild | grep 'parrot 0.1.0: equal'
	package_bundled parrot --package parrot
}
