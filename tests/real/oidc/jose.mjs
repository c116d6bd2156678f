// jose.mjs verify DOOR TOKEN: print the subject of one of our tokens.
// jose.mjs issue: be an issuer. Write a token of each algorithm to its file, then print the URL.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import * as jose from "jose";

const [verb, door, token] = process.argv.slice(2);

if (verb === "verify") {
  const keys = jose.createRemoteJWKSet(new URL(`${door}/auth/jwks.json`));
  const { payload, protectedHeader } = await jose.jwtVerify(token, keys, { requiredClaims: ["exp"] });
  const [key] = keys.jwks().keys.filter(({ kid }) => kid === protectedHeader.kid);

  console.log(payload.sub, key.kid === (await jose.calculateJwkThumbprint(key)));
} else {
  const keys = [];
  const server = createServer((request, reply) =>
    reply.end(JSON.stringify(request.url === "/keys" ? { keys } : { issuer, jwks_uri: `${issuer}/keys` })));

  await once(server.listen(0, "127.0.0.1"), "listening");
  const issuer = `http://127.0.0.1:${server.address().port}`;

  for (const alg of ["RS256", "ES256", "EdDSA", "Ed25519", "PS256"]) {
    const { publicKey, privateKey } = await jose.generateKeyPair(alg);

    keys.push({ ...(await jose.exportJWK(publicKey)), kid: alg });
    writeFileSync(alg, await new jose.SignJWT().setProtectedHeader({ alg, kid: alg, typ: "at+jwt" })
      .setIssuer(issuer).setAudience("shop-api").setSubject(alg).setExpirationTime("1h").sign(privateKey));
  }
  console.log(issuer);
}
