/** Functions for closing connections and other resources reliably. */

/** Waits for a resource's setup to finish. Closes the resource if setup fails. */
export async function closeOnError<T>(setup: Promise<T>, close: () => unknown): Promise<T> {
  try {
    return await setup;
  } catch (error) {
    await close();
    throw error;
  }
}

/** Runs `use` once the resource is open, then closes the resource. */
export async function withResource<R, T>(
  opening: Promise<R>,
  close: (resource: R) => unknown,
  use: (resource: R) => Promise<T>,
): Promise<T> {
  const resource = await opening;
  return opening.then(use).finally(() => close(resource));
}
