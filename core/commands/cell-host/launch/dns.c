#include "dns.h"

#include <ctype.h>
#include <string.h>

#define HEADER_BYTES 12
#define LABEL_MAX    63

/* The third byte of a header, and the fourth. */
#define FLAG_ANSWER        0x80
#define FLAGS_OPCODE       0x78
#define FLAG_AUTHORITY     0x04
#define FLAG_WANTS_RECURSE 0x01
#define FLAG_HAS_RECURSE   0x80
#define CODE_NO_SUCH_NAME  0x03

static char name_byte(uint8_t byte)
{
	if (isalnum(byte) || byte == '-' || byte == '_')
		return (char)tolower(byte);
	return '?';
}

bool dns_question_read(struct dns_question *ret, const uint8_t *packet, size_t len)
{
	static const uint8_t type_a_class_in[] = { 0, 1, 0, 1 };
	struct dns_question question = { 0 };
	size_t at = HEADER_BYTES, name_len = 0;

	if (len <= HEADER_BYTES || packet[2] & (FLAG_ANSWER | FLAGS_OPCODE) ||
	    packet[4] != 0 || packet[5] != 1)
		return false;
	while (packet[at]) {
		const size_t label = packet[at++];

		if (name_len)
			question.name[name_len++] = '.';
		if (label > LABEL_MAX || at + label >= len ||
		    name_len + label >= sizeof question.name)
			return false;
		for (size_t i = 0; i < label; i++)
			question.name[name_len++] = name_byte(packet[at++]);
	}
	question.len = at + 1 + sizeof type_a_class_in;
	if (question.len > len)
		return false;
	question.wants_address =
		memcmp(packet + at + 1, type_a_class_in, sizeof type_a_class_in) == 0;
	*ret = question;
	return true;
}

size_t dns_answer_write(uint8_t packet[static DNS_PACKET_MAX],
			const struct dns_question *question, uint32_t address)
{
	/* The question's name, type A, class IN, five seconds to live, four bytes. */
	static const uint8_t record[] = { 0xc0, HEADER_BYTES, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4 };
	size_t len = question->len;

	packet[2] = FLAG_ANSWER | FLAG_AUTHORITY | (packet[2] & FLAG_WANTS_RECURSE);
	packet[3] = FLAG_HAS_RECURSE | (address ? 0 : CODE_NO_SUCH_NAME);
	memset(packet + 6, 0, HEADER_BYTES - 6);
	if (!address || !question->wants_address)
		return len;
	packet[7] = 1;
	memcpy(packet + len, record, sizeof record);
	len += sizeof record;
	for (int shift = 24; shift >= 0; shift -= 8)
		packet[len++] = (uint8_t)(address >> shift);
	return len;
}
