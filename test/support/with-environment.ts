/** Sets the given environment variables, runs `work`, and then restores the previous environment. */
export async function withEnvironment<T>(
  variables: Readonly<Record<string, string>>,
  work: () => T,
): Promise<Awaited<T>> {
  const before = { ...process.env };
  Object.assign(process.env, variables);
  try {
    return await work();
  } finally {
    for (const name of Object.keys(variables)) delete process.env[name];
    Object.assign(process.env, before);
  }
}
