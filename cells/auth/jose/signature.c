/* Signatures: libsodium checks Ed25519, and GnuTLS the others. */
#include "jose.h"

#include <gnutls/abstract.h>
#include <gnutls/crypto.h>
#include <sodium.h>

static gnutls_datum_t datum(const void *bytes, size_t len)
{
	return (gnutls_datum_t){ (unsigned char *)bytes, (unsigned)len };
}

static bool rsa_verify(gnutls_pubkey_t public, const struct jose_token *token,
		       const struct jose_key *key)
{
	gnutls_datum_t n = datum(key->bytes, key->len);
	gnutls_datum_t e = datum(key->exponent, key->exponent_len);
	gnutls_datum_t data = datum(token->text, token->signed_len);
	gnutls_datum_t signature = datum(token->signature, token->signature_len);

	return token->signature_len == key->len &&
	       gnutls_pubkey_import_rsa_raw(public, &n, &e) == 0 &&
	       gnutls_pubkey_verify_data2(public, GNUTLS_SIGN_RSA_SHA256, 0, &data,
					  &signature) >= 0;
}

/* JWS has r and s side by side, and GnuTLS wants DER. */
static bool ecdsa_verify(gnutls_pubkey_t public, const struct jose_token *token,
			 const struct jose_key *key)
{
	gnutls_datum_t x = datum(key->bytes, 32), y = datum(key->bytes + 32, 32);
	gnutls_datum_t r = datum(token->signature, 32), s = datum(token->signature + 32, 32);
	gnutls_datum_t data = datum(token->text, token->signed_len), der = { 0 };
	bool is_good = token->signature_len == 64 &&
		       gnutls_pubkey_import_ecc_raw(public, GNUTLS_ECC_CURVE_SECP256R1, &x,
						    &y) == 0 &&
		       gnutls_encode_rs_value(&der, &r, &s) == 0 &&
		       gnutls_pubkey_verify_data2(public, GNUTLS_SIGN_ECDSA_SHA256, 0, &data,
						  &der) >= 0;

	gnutls_free(der.data);
	return is_good;
}

bool jose_signature_is_good(const struct jose_token *token, const struct jose_key *key)
{
	gnutls_pubkey_t public;
	bool is_good;

	if (key->algorithm == JOSE_EDDSA)
		return token->signature_len == crypto_sign_BYTES &&
		       crypto_sign_verify_detached(token->signature,
						   (const uint8_t *)token->text,
						   token->signed_len, key->bytes) == 0;
	if (gnutls_pubkey_init(&public) < 0)
		return false;
	is_good = (key->algorithm == JOSE_RS256 ? rsa_verify : ecdsa_verify)(public, token,
									     key);
	gnutls_pubkey_deinit(public);
	return is_good;
}
