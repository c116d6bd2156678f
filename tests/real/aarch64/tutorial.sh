#!/bin/sh
# The tutorial alone. Other stories of its file need a sandbox, which qemu-user lacks.
exec bats --tap --filter 'of the tutorial prints' tests/integration/cell/tutorial.bats
