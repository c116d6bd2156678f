/* What payer.c publishes, and payee.c books. */
#pragma once

#include <cell/cell.h>

struct [[cell::message, stream::topic("transfers", key = account)]] transfer {
	uint64_t account;
	uint64_t count; /* of this account's transfers, with this one */
	int64_t cents;
	bool is_doomed; /* its transaction rolls back */
};

struct [[cell::message]] goal {
	uint64_t transfers;
};
