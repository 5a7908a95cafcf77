/** Wraps methods of Node and of drivers without changing what the program observes. */

export type Method = (this: unknown, ...args: unknown[]) => unknown;

/** Receives the exports of a driver's file, which have the given shape in the supported versions. */
export type ModuleHook = readonly [file: RegExp, install: (exports: never) => void];

export interface Class {
  readonly prototype: object;
}

/** A failure in hook code costs a source line and must never reach the program. */
export function safely<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/** Does nothing if the method is missing. An inherited method is looked up on each call, so later patches of it apply. */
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

/** Calls `listener` ahead of a method. The listener may replace elements of `args`. */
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

/** Calls `listener` when a method has returned. */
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
