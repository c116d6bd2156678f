/* A program's question to its proxy. Its answer fits, and leads back to the name. */
#include "cell-host/launch/dns.h"
#include "cell-host/launch/names.h"

#include <cell/cell.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const hosts[] = { "tcp://db.internal:5432", "*.example.org" };
	struct names names = { .hosts = hosts, .n_hosts = 2 };
	uint8_t packet[DNS_PACKET_MAX];
	struct dns_question question;
	char name[sizeof question.name];
	uint32_t address;

	if (size > sizeof packet || !dns_question_read(&question, data, size))
		return 0;
	memcpy(packet, data, size);
	address = names_address(&names, question.name);
	cell_assert(dns_answer_write(packet, &question, address) <= sizeof packet);
	names_reverse(&names, address, name);
	cell_assert(strcmp(name, address ? question.name : "") == 0);
	names_deinit(&names);
	return 0;
}
