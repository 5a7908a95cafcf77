/** Finds the services that a Spring Cloud service calls, and the arguments that replace its registry. */
import type { Text } from '../../../../common/text/text.ts';
import { note } from './notes.ts';
import { captures, isNamed, isOlder, type Service, variable } from './service.ts';
import { resolved } from './settings.ts';

const registries = [
  { name: 'Eureka', starter: /^spring-cloud-starter-.*eureka(?:-client)?$/m, setting: 'eureka.client.enabled' },
  {
    name: 'Nacos',
    starter: /^spring-cloud-starter-.*nacos-discovery$/m,
    setting: 'spring.cloud.nacos.discovery.enabled',
  },
] as const;

/** Returns the dependencies that remain in use once the registry is disabled. */
export const withoutRegistries = ({ spring, dependencies }: Service): string =>
  spring
    ? registries.reduce((rest, { starter }) => rest.replaceAll(new RegExp(starter, 'gm'), ''), dependencies)
    : dependencies;

interface Client {
  readonly name: string;
  /** The setting that holds the client's address: undefined if it asks the registry, and '' if the address is fixed. */
  readonly setting: string | undefined;
  /** The path in that setting's value, such as the context path of the called service. */
  readonly path: string;
}

/** A placeholder, with any default value, that supplies both the host and the port of a URL. */
const addressPlaceholder = /^\$\{([\w.-]+)(?::(?:[^{}]|\{[^{}]*\})*)?\}(?!:)/;

function clientsOf({ files, sources, spring }: Service): Client[] {
  const code = spring ? files.code(...sources) : '';
  // A value is a string or the name of a constant. Kotlin escapes the dollar sign.
  const valueAfter = (start: string, attributes: string): string | undefined => {
    const [, literal, constant] = new RegExp(`(?:${start})\\s*(?:"(.*?)"|([\\w.]+)\\s*(?:,|$))`).exec(attributes) ?? [];
    const declared = constant && new RegExp(`\\b${constant.split('.').at(-1)}\\s*=\\s*"(.*?)"`).exec(code)?.[1];
    return (literal ?? declared ?? constant)?.replace('\\$', '$');
  };
  const expanded = (value = ''): string => resolved(value, (key) => spring?.read(key));
  return captures(code, /@FeignClient\(([^)]*)\)/g).map((attributes) => {
    const name = expanded(valueAfter('^|\\b(?:name|value)\\s*=', attributes));
    const id = expanded(valueAfter('\\bcontextId\\s*=', attributes)) || name;
    // OpenFeign reads this setting since Spring Boot 3, and prefers it to the registry.
    const property = `spring.cloud.openfeign.client.config.${id}.url`;
    const configured = isOlder(spring?.boot, '3') ? undefined : spring?.read(property);
    const url = valueAfter('\\burl\\s*=', attributes);
    const [placeholder, setting = ''] = addressPlaceholder.exec(url ?? '') ?? [];
    const path = /^(?:\w+:\/\/)?[^/]*([^?#\s]*)/.exec(expanded(placeholder) || configured || '')?.[1] ?? '';
    return { name, setting: url ? setting : configured ? property : undefined, path };
  });
}

function addressArgument({ spring }: Service, { name, setting, path }: Client, url: string): string {
  // Before Spring Boot 2.4, Spring Cloud balances calls with Ribbon, which has its own list.
  const list = isOlder(spring?.boot, '2.4')
    ? `${name}.ribbon.listOfServers`
    : `spring.cloud.discovery.client.simple.instances.${name}[0].uri`;
  // Spring expands any placeholder that remains in the path.
  return `--${setting ?? list}=${url}${path.replaceAll('${', '$$${')}`;
}

export interface Wiring {
  /** The called services by the names of their entries in `services`. */
  readonly callees: Map<string, Service>;
  /** The arguments to add to the start command of each service. */
  readonly args: Map<Service, string[]>;
  /** Variables for the top-level `env`. */
  readonly env: Record<string, string>;
  readonly notes: Text[];
}

/** Follows the Feign clients of `main`, and of every service that they reach. */
export function wiringOf(main: Service, services: readonly Service[]): Wiring {
  const { callees, args, env }: Omit<Wiring, 'notes'> = { callees: new Map(), args: new Map(), env: {} };
  const [unwired, disabled]: [string[], string[]] = [[], []];
  const visit = (caller: Service, callers: readonly Service[]): void => {
    const used = registries.filter(({ starter }) => caller.spring && starter.test(caller.dependencies));
    const own = used.map(({ setting }) => `--${setting}=false`);
    disabled.push(...used.map(({ name }) => name));
    args.set(caller, own);
    for (const client of clientsOf(caller)) {
      const callee = services.find((one) => isNamed(one, client.name));
      // A shared module often declares the client of the service itself.
      if (callee === caller) continue;
      const entry = client.name.toLowerCase().replace(/\W/g, '-');
      if (!callee || callee === main || client.setting === '') {
        unwired.push(client.name);
        continue;
      }
      callees.set(entry, callee);
      let url = variable(`${entry}.url`);
      // Entries cannot refer to each other in a cycle, so Spring reads this address from an inherited variable.
      if (callers.includes(callee)) {
        const name = `${entry.toUpperCase().replaceAll('-', '_')}_ADDRESS`;
        env[name] = url;
        url = `$${variable(name)}`;
      }
      own.push(addressArgument(caller, client, url));
      if (!args.has(callee)) visit(callee, [...callers, caller]);
    }
  };
  visit(main, []);
  return { callees, args, env, notes: [...note('registry', ...disabled), ...note('unwired', ...unwired)] };
}
