const TIMEOUT_MS = 2000;

const urls = {
  doors: process.env.DOORS_URL,
  alphapay: process.env.ALPHAPAY_URL,
  betapay: process.env.BETAPAY_URL,
};

export class ProviderError extends Error {
  status = 502;

  constructor(provider, providerStatus, cause) {
    super(`The call to ${provider} failed: ${providerStatus ?? cause.message}`, { cause });
    this.providerStatus = providerStatus;
  }
}

async function call(provider, path, options) {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  let reply;
  try {
    reply = await fetch(urls[provider] + path, { ...options, signal });
    if (reply.ok) return await reply.json();
  } catch (error) {
    throw new ProviderError(provider, undefined, error);
  }
  throw new ProviderError(provider, reply.status);
}

export async function get(provider, path) {
  return await call(provider, path, { method: 'GET' });
}

export async function post(provider, path, key, body) {
  const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': key };
  return await call(provider, path, { method: 'POST', headers, body: JSON.stringify(body) });
}
