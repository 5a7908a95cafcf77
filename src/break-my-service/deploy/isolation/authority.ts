/** The certificate authority of one session. Its key never leaves this process, and nothing installs its certificate. */
import { KeyObject, type webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import { memoized } from '../../../common/run-model/interval-index.ts';

/** Both are in PEM format. */
export interface Identity {
  readonly key: string;
  readonly cert: string;
}

export interface Authority {
  readonly certificate: string;
  identityOf(host: string): Promise<Identity>;
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const day = 86_400_000;

const newKeys = (): Promise<webcrypto.CryptoKeyPair> => crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);

export async function createAuthority(): Promise<Authority> {
  // The library is slow to load, and needs this polyfill first.
  await import('reflect-metadata');
  const x509 = await import('@peculiar/x509');
  const [own, shared] = await Promise.all([newKeys(), newKeys()]);
  const common = {
    issuer: 'CN=Distributed Lab test authority',
    signingKey: own.privateKey,
    signingAlgorithm: algorithm,
    notBefore: new Date(Date.now() - day),
    notAfter: new Date(Date.now() + 7 * day),
  };
  const root = await x509.X509CertificateGenerator.create({
    ...common,
    subject: common.issuer,
    publicKey: own.publicKey,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
      await x509.SubjectKeyIdentifierExtension.create(own.publicKey),
    ],
  });
  const key = String(KeyObject.from(shared.privateKey).export({ type: 'pkcs8', format: 'pem' }));
  const identityOf = memoized(async (host: string): Promise<Identity> => {
    const leaf = await x509.X509CertificateGenerator.create({
      ...common,
      subject: 'CN=Distributed Lab test double',
      publicKey: shared.publicKey,
      extensions: [
        new x509.SubjectAlternativeNameExtension([{ type: isIP(host) ? 'ip' : 'dns', value: host }]),
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        await x509.AuthorityKeyIdentifierExtension.create(own.publicKey),
      ],
    });
    return { key, cert: leaf.toString('pem') };
  });
  return { certificate: `${root.toString('pem')}\n`, identityOf };
}
