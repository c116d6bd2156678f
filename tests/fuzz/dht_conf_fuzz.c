/* dht.conf, and the file `joined`. */
#include "dht/conf.h"

#include <cell/cell.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct conf conf, again;
	char text[CONF_TEXT_MAX];
	struct cell_error err;

	if (conf_parse(&conf, "dht.conf", (const char *)data, size, &err) < 0) {
		cell_assert(strncmp(err.text, "dht.conf", 8) == 0);
		return 0;
	}
	conf_print(text, &conf);
	cell_assert(conf_parse(&again, "joined", text, strlen(text), &err) == 0);
	cell_assert(memcmp(&conf.bootstrap, &again.bootstrap, sizeof conf.bootstrap) == 0);
	return 0;
}
