bft_PROTOS := bft_ledger
bft_CMD_SOURCES := cells/bft/ledger/charter.c cells/bft/ledger/armor.c
bft_IMPURE := admin grants health keys route writer
bft_IMPURE += comet/abci comet/client comet/config comet/process comet/socket
bft_MAX_KIB := 608
bft_ON_REQUEST := yes
