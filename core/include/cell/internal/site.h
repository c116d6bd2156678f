/* The secrets in which the front doors keep a host's certificate. See cell-site(7). Pure. */
#pragma once

#include <cell/internal/fnv.h>
#include <inttypes.h>
#include <string.h>

#define ACME_DEFAULT "https://acme-v02.api.letsencrypt.org/directory"

/* Formats of their names, for a site_id(): the certificate, and the last attempt to get it.
 */
#define SITE_CERTIFICATE_SECRET "http-certificate-%016" PRIx64
#define SITE_ORDER_SECRET       "http-order-%016" PRIx64

/* Identifies the certificate of HOST from the CA at DIRECTORY. */
static inline uint64_t site_id(const char *host, const char *directory)
{
	const uint64_t hash = fnv64(FNV64_BASIS, host, strlen(host) + 1);

	return fnv64(hash, directory, strlen(directory));
}
