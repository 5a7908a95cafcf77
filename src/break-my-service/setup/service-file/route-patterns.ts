/** Matches request lines against routes such as 'POST /charges/:id/capture'. */
import { unescape as decode } from 'node:querystring';

/** The route at which a test double receives the messages that are sent to its host over SMTP. */
export const mailRoute = 'SEND /mail';

const isWildcard = (segment: string): boolean => segment === '*' || segment.startsWith(':');

/** Returns the method and the path's segments. */
export function segmentsOf(line: string): string[] {
  const [method = '', ...path] = (line.split('?', 1)[0] ?? '').trim().split('/');
  return [method.trim().toUpperCase(), ...path.filter(Boolean)];
}

/** A final '*' stands for one or more segments. */
function stretched(route: string[], length: number): string[] {
  return route.at(-1) === '*' && length > route.length ? [...route, ...Array(length - route.length).fill('*')] : route;
}

/** Returns the values of a route's parameters, or undefined if the request line does not match. */
export function matchRoute(route: string, line: string): Map<string, string> | undefined {
  const actual = segmentsOf(line).map((one) => decode(one));
  const wanted = stretched(segmentsOf(route), actual.length);
  if (wanted.length !== actual.length || wanted.some((one, i) => !isWildcard(one) && decode(one) !== actual[i]))
    return undefined;
  return new Map(wanted.flatMap((one, i) => (one.startsWith(':') ? [[one.slice(1), actual[i] ?? '']] : [])));
}

/** Returns whether some request line matches both routes. A segment with a variable can have any value. */
export function routesOverlap(first: string, second: string): boolean {
  const a = stretched(segmentsOf(first), segmentsOf(second).length);
  const b = stretched(segmentsOf(second), a.length);
  const isOpen = (one: string): boolean => isWildcard(one) || one.includes('${');
  return (
    a.length === b.length && a.every((one, i) => [one, b[i] ?? ''].some(isOpen) || decode(one) === decode(b[i] ?? ''))
  );
}

/** Sorts routes so that a fixed segment comes before a parameter, and a parameter before '*'. */
export function bySpecificity(first: string, second: string): number {
  const rank = (route: string): string =>
    `${segmentsOf(route)
      .map((one) => Number(isWildcard(one)) + Number(one === '*'))
      .join('')}3`;
  return rank(first).localeCompare(rank(second));
}
