/* Questions and answers of DNS (RFC 1035), as far as a proxy needs them. Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The longest question fits, with an answer. */
#define DNS_PACKET_MAX 512

struct dns_question {
	char name[254]; /* in lower case, without a last dot; '?' stands for an odd byte */
	bool wants_address; /* of IPv4 */
	size_t len;         /* of the packet, up to the question's end */
};

/* False if the LEN bytes at PACKET are no query with one question. */
bool dns_question_read(struct dns_question *ret, const uint8_t *packet, size_t len);

/*
 * Turn the PACKET of QUESTION into its answer, and return the length. ADDRESS is in host
 * order; 0 says that there is no such name.
 */
size_t dns_answer_write(uint8_t packet[static DNS_PACKET_MAX],
			const struct dns_question *question, uint32_t address);
