/** Wraps Node and driver methods without changing their observable behavior. */

export type Method = (this: unknown, ...args: unknown[]) => unknown;

/** A driver file and the hook to install on its exports. Hooks assume the export shape of the supported versions. */
export type ModuleHook = readonly [file: RegExp, install: (exports: never) => void];

export interface Class {
  readonly prototype: object;
}

/** Runs hook code and swallows any error. A failure may lose a source line, but must never affect the program. */
export function safely<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/**
 * Wraps a method if it exists. Inherited methods are looked up on every call, so that later changes to the prototype
 * still take effect.
 */
export function wrapMethod<Self>(
  target: object,
  name: string,
  around: (original: Method, self: Self, args: unknown[]) => unknown,
): void {
  const method: unknown = Reflect.get(target, name);
  if (typeof method !== 'function') return;
  const parent: Record<string, Method> | undefined = Object.hasOwn(target, name)
    ? undefined
    : Object.getPrototypeOf(target);
  function wrapper(this: Self, ...args: unknown[]): unknown {
    return around(parent?.[name] ?? (method as Method), this, args);
  }
  Object.defineProperties(wrapper, { name: { value: method.name }, length: { value: method.length } });
  Object.defineProperty(target, name, { value: wrapper, writable: true, configurable: true });
}

/** Calls `listener` before a method runs. The listener may replace elements of `args`. */
export function beforeMethod<Self>(
  target: object,
  name: string,
  listener: (self: Self, args: unknown[]) => void,
): void {
  wrapMethod<Self>(target, name, (original, self, args) => {
    safely(() => listener(self, args));
    return original.apply(self, args);
  });
}

/** Calls `listener` after a method returns. */
export function afterMethod<Self, Result>(
  target: object,
  name: string,
  listener: (self: Self, result: Result, args: unknown[]) => void,
): void {
  wrapMethod<Self>(target, name, (original, self, args) => {
    const result = original.apply(self, args);
    safely(() => listener(self, result as Result, args));
    return result;
  });
}
