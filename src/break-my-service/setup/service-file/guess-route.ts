/** Guesses how an outside provider answers a call. */
import { isCredential } from '../../../common/redaction/http-credentials.ts';
import { mailRoute } from './route-patterns.ts';
import type { Route } from './route-schema.ts';

export interface NewRoute {
  readonly service: string;
  readonly name: string;
  readonly route: Route;
}

const maxEchoed = 20;

/** Echoes the call's own fields through variables, so that none of its values reaches the service file. */
export function guessRoute(name: string, body: unknown): Route {
  // The reply of an SMTP server is not a guess.
  if (name === mailRoute) return { status: 250 };
  const fields = body instanceof Object && !Array.isArray(body) ? Object.entries(body) : [];
  const variable = (selector: string): string => `\${${selector}}`;
  const id = `test_${variable('id')}`;
  // Source: https://www.rfc-editor.org/rfc/rfc6749#section-5.1
  if (fields.some(([field]) => field === 'grant_type'))
    return { proposed: true, json: { access_token: id, token_type: 'Bearer', expires_in: 3600 } };
  const echoed = fields
    .filter(([field, value]) => /^[a-z][a-z_]{0,39}\d?$/i.test(field) && !isCredential(field, String(value)))
    .slice(0, maxEchoed)
    .map(([field]) => [field, variable(`$.${field}`)]);
  const named = /\/:(\w+)$/.exec(name)?.[1];
  const json = { ...Object.fromEntries(echoed), id: named ? variable(`path:${named}`) : id };
  return {
    proposed: true,
    ...(/^(POST|PATCH) /.test(name) && { idempotencyKey: true }),
    json: { status: 'succeeded', ...json },
  };
}
