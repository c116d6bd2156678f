/* Whether a host gets a certificate, and when one is ordered. Pure. */
#pragma once

#include "http.cell.h"

#include <cell/internal/site.h>

/* What is ordered, and where. */
struct site_spec {
	const char *host;
	const char *directory; /* NULL: the host gets no certificate */
	const char *root;      /* PEM, or "" */
	bool is_reserved;      /* it gets none, because the default CA would refuse it */
};

/* The texts are HOST, those of SITE, or static. */
struct site_spec plan_spec(const struct ops_site *site, const char *host);

/* Identifies the certificate. Each CA has its own, so a change of CA loses none. */
uint64_t plan_id(const struct site_spec *spec);

/* When a certificate with this life is renewed. All in seconds since 1970. */
int64_t plan_renewal_s(int64_t not_before_s, int64_t not_after_s);

/* The pause after the Nth attempt in a row has failed. The CA may ask for RETRY_AFTER_MS. */
uint64_t plan_pause_ms(uint32_t n, uint64_t retry_after_ms);

/* Whether the attempt LAST, which may be zeroed, lets the next one begin. */
bool plan_may_order(const struct site_spec *spec, const struct http_attempt *last,
		    uint64_t now_ms);

/* The attempt that follows LAST. It counts as failed until it has succeeded. */
struct http_attempt plan_attempt(const struct site_spec *spec,
				 const struct http_attempt *last, const char *node,
				 uint64_t now_ms);
