/* The addresses that names have inside a sandbox, and the way back from them. Pure. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Names that match a star. An address outlasts at least half as many other names. */
#define NAMES_MATCHED_MAX 2048

struct names {
	const char *const *hosts; /* of the manifest */
	size_t n_hosts;
	uint64_t n_matched; /* ever */
	char *matched[NAMES_MATCHED_MAX];
};

/* The IPv4 address of NAME, in host order. 0: no host has it, or there is no memory. */
uint32_t names_address(struct names *names, const char *name);

/* Copy the name that has ADDRESS to OUT. It is "" if none has. */
void names_reverse(const struct names *names, uint32_t address, char out[static 254]);

void names_deinit(struct names *names);
