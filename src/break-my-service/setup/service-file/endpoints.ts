/** Names the endpoints that requests go to. */
import { routeOf } from '../../../common/redaction/routes.ts';
import type { AppConfig, HttpRequest } from './config.ts';
import { patterns, valueAt } from './syntax.ts';

/** Returns a name such as 'POST /orders/*'. For GraphQL, it ends with the first field of the operation. */
export function endpointOf({ send, json }: Pick<HttpRequest, 'send' | 'json'>): string {
  const [, method = '', target = ''] = patterns.request.exec(send) ?? [];
  const route = routeOf(target.replace(/\$\{[^{}]*\}/g, '0').replace(/[?;].*/s, ''));
  const field = /^\s*(?:mutation|query)\b[^{]*\{\s*(?:\w+\s*:\s*)?(\w+)/.exec(String(valueAt(json, '$.query')))?.[1];
  return `${method.toUpperCase()} ${route}${field ? ` ${field}` : ''}`;
}

/** Lists each scenario with the endpoints that it tests. */
export const endpointsByScenario = ({ scenarios }: AppConfig): { name: string; endpoints: string[] }[] =>
  Object.entries(scenarios).map(([name, { together }]) => ({
    name,
    endpoints: [...new Set(together.map(endpointOf))],
  }));
