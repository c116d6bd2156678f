# The place where decisions are carried out: the loop, the clock, other cells.
txn_IMPURE := agree carry
txn_MAX_KIB := 450
