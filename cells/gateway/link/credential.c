#include "credential.h"

#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <gnutls/x509.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define PRIORITY                                                                             \
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:+CHACHA20-POLY1305:"         \
	"-GROUP-ALL:+GROUP-X25519:%DISABLE_TLS13_COMPAT_MODE"

struct credential {
	unsigned n_refs;
	gnutls_certificate_credentials_t certificate;
	uint8_t key[IDENTITY_KEY_SIZE];
	uint8_t secret[CREDENTIAL_SECRET_SIZE];
};

/* It goes into the certificate as the id of the authority's key. */
static struct succession own_succession;
static bool has_own_succession;

void link_show_succession(const struct succession *succession)
{
	own_succession = *succession;
	has_own_succession = true;
}

const struct succession *link_succession(const struct link *link)
{
	return link->has_succession ? &link->succession : NULL;
}

/* ---- making it --------------------------------------------------------------------- */

static int key_import(gnutls_x509_privkey_t key, const struct identity *identity)
{
	gnutls_datum_t public = { (uint8_t *)identity->key, IDENTITY_KEY_SIZE };
	gnutls_datum_t seed = { (uint8_t *)identity->seed, IDENTITY_KEY_SIZE };

	return gnutls_x509_privkey_import_ecc_raw(key, GNUTLS_ECC_CURVE_ED25519, &public,
						  NULL, &seed);
}

/* The least that GnuTLS takes for a certificate. */
static int certificate_sign(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key)
{
	static const char serial[] = { 1 }, name[] = "CN=cell";
	int r = gnutls_x509_crt_set_version(certificate, 3);

	r = r < 0 ? r : gnutls_x509_crt_set_serial(certificate, serial, sizeof serial);
	r = r < 0 ? r : gnutls_x509_crt_set_dn(certificate, name, NULL);
	r = r < 0 ? r : gnutls_x509_crt_set_activation_time(certificate, 0);
	r = r < 0 ? r
		  : gnutls_x509_crt_set_expiration_time(
			    certificate, GNUTLS_X509_NO_WELL_DEFINED_EXPIRATION);
	r = r < 0 ? r : gnutls_x509_crt_set_key(certificate, key);
	if (r >= 0 && has_own_succession)
		r = gnutls_x509_crt_set_authority_key_id(certificate, &own_succession,
							 sizeof own_succession);
	return r < 0 ? r
		     : gnutls_x509_crt_sign2(certificate, certificate, key, GNUTLS_DIG_SHA512,
					     0);
}

static int certificate_make(gnutls_certificate_credentials_t credentials,
			    const struct identity *identity)
{
	gnutls_x509_privkey_t key = NULL;
	gnutls_x509_crt_t certificate = NULL;
	int r = gnutls_x509_privkey_init(&key);

	r = r < 0 ? r : gnutls_x509_crt_init(&certificate);
	r = r < 0 ? r : key_import(key, identity);
	r = r < 0 ? r : certificate_sign(certificate, key);
	r = r < 0 ? r : gnutls_certificate_set_x509_key(credentials, &certificate, 1, key);
	gnutls_x509_crt_deinit(certificate);
	gnutls_x509_privkey_deinit(key);
	return r;
}

int credential_new(struct credential **ret_credential, const struct identity *identity,
		   struct cell_error *err)
{
	struct credential *credential = calloc(1, sizeof *credential);
	int r;

	if (!credential)
		return no_memory(err, "a certificate");
	credential->n_refs = 1;
	memcpy(credential->key, identity->key, sizeof credential->key);
	crypto_generichash(credential->secret, sizeof credential->secret,
			   (const uint8_t *)"links", 5, identity->seed, IDENTITY_KEY_SIZE);
	r = gnutls_certificate_allocate_credentials(&credential->certificate);
	r = r < 0 ? r : certificate_make(credential->certificate, identity);
	if (r < 0) {
		credential_unref(credential);
		return cell_fail(err, CELL_INTERNAL, "making a certificate: %s",
				 gnutls_strerror(r));
	}
	*ret_credential = credential;
	return 0;
}

struct credential *credential_ref(struct credential *credential)
{
	credential->n_refs++;
	return credential;
}

void credential_unref(struct credential *credential)
{
	if (!credential || --credential->n_refs > 0)
		return;
	if (credential->certificate)
		gnutls_certificate_free_credentials(credential->certificate);
	sodium_memzero(credential, sizeof *credential);
	free(credential);
}

const uint8_t *credential_secret(const struct credential *credential)
{
	return credential->secret;
}

/* ---- using it ---------------------------------------------------------------------- */

int credential_use(struct credential *credential, gnutls_session_t session)
{
	gnutls_datum_t protocol = { (uint8_t *)"cell/1", 6 };
	int r = gnutls_priority_set_direct(session, PRIORITY, NULL);

	r = r < 0 ? r
		  : gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE,
					   credential->certificate);
	r = r < 0 ? r
		  : gnutls_alpn_set_protocols(session, &protocol, 1, GNUTLS_ALPN_MANDATORY);
	gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUIRE);
	return r;
}

static void succession_read(gnutls_x509_crt_t certificate, struct link *link)
{
	size_t size = sizeof link->succession;

	link->has_succession =
		gnutls_x509_crt_get_authority_key_id(certificate, &link->succession, &size,
						     NULL) == 0 &&
		size == sizeof link->succession;
}

/* The raw key in the certificate that the other end of LINK showed. */
static int certificate_key(gnutls_session_t session, struct link *link,
			   uint8_t ret_key[IDENTITY_KEY_SIZE])
{
	unsigned n_certificates = 0;
	const gnutls_datum_t *shown = gnutls_certificate_get_peers(session, &n_certificates);
	gnutls_x509_crt_t certificate;
	gnutls_ecc_curve_t curve = GNUTLS_ECC_CURVE_INVALID;
	gnutls_datum_t x = { 0 };
	int r = -1;

	if (!shown || n_certificates != 1 || gnutls_x509_crt_init(&certificate) < 0)
		return -1;
	if (gnutls_x509_crt_import(certificate, shown, GNUTLS_X509_FMT_DER) == 0 &&
	    gnutls_x509_crt_get_pk_ecc_raw(certificate, &curve, &x, NULL) == 0 &&
	    curve == GNUTLS_ECC_CURVE_ED25519 && x.size == IDENTITY_KEY_SIZE) {
		memcpy(ret_key, x.data, IDENTITY_KEY_SIZE);
		succession_read(certificate, link);
		r = 0;
	}
	gnutls_free(x.data);
	gnutls_x509_crt_deinit(certificate);
	return r;
}

int credential_judge(gnutls_session_t session, struct link *link)
{
	uint8_t key[IDENTITY_KEY_SIZE];
	char text[IDENTITY_TEXT_SIZE];

	if (link_has_ended(link))
		return GNUTLS_E_CERTIFICATE_ERROR;
	if (certificate_key(session, link, key) < 0) {
		link_end(link, CELL_UNAUTHENTICATED, "refused: it shows no Ed25519 key");
		return GNUTLS_E_CERTIFICATE_ERROR;
	}
	if (link->events->on_key(link->userdata, link, key) && !link_has_ended(link))
		return 0;
	identity_print(text, key);
	link_end(link, CELL_UNAUTHENTICATED, "refused: its key %s is not trusted", text);
	return GNUTLS_E_CERTIFICATE_ERROR;
}

/* ---- what went wrong --------------------------------------------------------------- */

void credential_alert(struct link *link, unsigned alert)
{
	char text[IDENTITY_TEXT_SIZE];
	const char *name = gnutls_alert_get_name((gnutls_alert_description_t)alert);

	if (alert == GNUTLS_A_ACCESS_DENIED) {
		identity_print(text, link->credential->key);
		link_end(link, CELL_PERMISSION_DENIED,
			 "it refused us: our key %s is not trusted there", text);
	} else if (alert == GNUTLS_A_NO_APPLICATION_PROTOCOL) {
		link_end(link, CELL_FAILED_PRECONDITION, "it does not speak cell/1");
	} else {
		link_end(link, CELL_UNAVAILABLE, "it ended the handshake: %s (alert %u)",
			 name ? name : "unknown", alert);
	}
}

void credential_failed(struct link *link, gnutls_session_t session, int error)
{
	if (error == GNUTLS_E_FATAL_ALERT_RECEIVED)
		credential_alert(link, (unsigned)gnutls_alert_get(session));
	else if (error == GNUTLS_E_PREMATURE_TERMINATION || error == GNUTLS_E_PULL_ERROR)
		link_end(link, CELL_UNAVAILABLE, "the connection was lost");
	else if (link->state == LINK_JOINING)
		link_end(link, CELL_UNAVAILABLE, "no handshake: %s", gnutls_strerror(error));
	else
		link_end(link, CELL_UNAVAILABLE, "it sent invalid data: %s",
			 gnutls_strerror(error));
}
