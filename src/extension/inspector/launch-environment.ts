/** The environment of a launch configuration. Most debuggers use an `env` object; the C++ debuggers use an `environment` list. */

type Launch = Readonly<Record<string, unknown>>;

export function launchEnvironment({ env, environment }: Launch): Record<string, unknown> {
  const listed: ({ name?: string; value?: unknown } | null)[] = Array.isArray(environment) ? environment : [];
  return {
    ...Object.fromEntries(listed.flatMap((entry) => (entry?.name ? [[entry.name, entry.value]] : []))),
    ...(typeof env === 'object' ? env : {}),
  };
}

export function wantsSandbox(launch: Launch): boolean {
  return /^(true|1)$/i.test(String(launchEnvironment(launch)['DISTRIBUTED_LAB_SANDBOX']));
}

/**
 * Adds variables to a launch configuration. They override existing values, so a sandboxed program does not connect to
 * another database by accident.
 */
export function withEnvironment<Given extends Launch>(launch: Given, added: Readonly<Record<string, string>>): Given {
  const env = { ...launchEnvironment(launch), ...added };
  const environment = Object.entries(env).map(([name, value]) => ({ name, value }));
  return { ...launch, env, ...(Array.isArray(launch['environment']) ? { environment } : {}) };
}
