/** Follows a request through the routes of a Spring Cloud Gateway module to the service that handles it. */
import { isNamed, type Service, type SpringFacts } from './service.ts';

export interface Route {
  readonly service: Service;
  /** The path and query that the service receives. */
  readonly path: string;
}

export const isGateway = ({ dependencies }: Service): boolean => /^spring-cloud-starter-gateway/m.test(dependencies);

/** Returns the arguments of each entry of a list such as `filters`, which has the form `Name=first,second`. */
function entriesOf({ names, read }: SpringFacts, list: string): [name: string, ...values: string[]][] {
  return names
    .filter((name) => name.startsWith(list))
    .map((name) => {
      const [, kind = '', values = ''] = /^(\w+)=(.*)$/.exec(read(name) ?? '') ?? [];
      return [kind, ...values.split(/ *, */)];
    });
}

function matches(pattern: string, path: string): boolean {
  const [wanted, actual] = [pattern.split('/'), path.split('/')];
  const isOpen = wanted.at(-1) === '**';
  const fixed = isOpen ? wanted.slice(0, -1) : wanted;
  const fits = fixed.every((segment, i) => segment === actual[i] || /^(?:\*|\{\w+\})$/.test(segment));
  return fits && (isOpen || fixed.length === actual.length);
}

function filtered(path: string, [filter, first = '', second = '']: readonly string[]): string {
  if (filter === 'StripPrefix') return ['', ...path.split('/').slice(Number(first) + 1)].join('/') || '/';
  if (filter === 'PrefixPath') return first + path;
  return filter === 'RewritePath' ? path.replace(new RegExp(first), second.replace(/\$\\?\{(\w+)\}/g, '$$<$1>')) : path;
}

function declaredRoute(gateway: SpringFacts, services: readonly Service[], path: string): Route | undefined {
  const routes = gateway.names.flatMap(
    (name) => /^(spring\.cloud\.gateway\..*routes\[\d+\])\.uri$/.exec(name)?.[1] ?? [],
  );
  const route = routes.find((one) =>
    entriesOf(gateway, `${one}.predicates`).some(
      ([predicate, ...patterns]) => predicate === 'Path' && patterns.some((pattern) => matches(pattern, path)),
    ),
  );
  if (!route) return undefined;
  const [, host = '', port] = /\/\/([\w.-]+)(?::(\d+))?/.exec(gateway.read(`${route}.uri`) ?? '') ?? [];
  const service = services.find((one) => isNamed(one, host)) ?? services.find((one) => one.port === Number(port));
  const lists = [route.replace(/routes\[\d+\]$/, 'default-filters'), `${route}.filters`];
  try {
    return service && { service, path: lists.flatMap((list) => entriesOf(gateway, list)).reduce(filtered, path) };
  } catch {
    // Java's regular expressions have syntax that JavaScript's lack.
    return undefined;
  }
}

/** The discovery locator routes by the first segment. So, by convention, do routes that a configuration server holds. */
function routeByName(services: readonly Service[], path: string): Route | undefined {
  const service = services.find((one) => isNamed(one, path.split('/')[1] ?? ''));
  return service && { service, path: filtered(path, ['StripPrefix', '1']) };
}

/** A request to a port that no service has may have reached the gateway through a proxy. */
export function routeOf(all: readonly Service[], target: string, port: number | undefined): Route | undefined {
  const [, path = '', query = ''] = /^([^?]*)(.*)$/s.exec(target) ?? [];
  const services = all.filter((one) => !isGateway(one));
  const isDirect = port !== undefined && services.some((one) => one.port === port);
  for (const { spring, port: own } of all.filter(isGateway)) {
    if (!spring || (own !== port && isDirect)) continue;
    const route = declaredRoute(spring, services, path) ?? (own === port ? routeByName(services, path) : undefined);
    if (route) return { ...route, path: route.path + query };
  }
  return undefined;
}
