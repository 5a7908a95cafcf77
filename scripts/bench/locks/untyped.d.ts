/** Minimal type declarations for packages whose types cannot be resolved from an ES module. */
declare module 'redlock-4' {
  interface Lock {
    unlock(): Promise<void>;
  }
  class Redlock {
    constructor(clients: readonly unknown[], options?: { readonly retryCount?: number });
    lock(resource: string, ttl: number): Promise<Lock>;
  }

  // biome-ignore lint/style/noDefaultExport: this is how the package exports it
  export { Redlock as default };
}

declare module 'redlock-5' {
  interface Lock {
    release(): Promise<unknown>;
  }
  class Redlock {
    constructor(clients: readonly unknown[], settings?: { readonly retryCount?: number });
    acquire(resources: string[], ttl: number): Promise<Lock>;
  }

  // biome-ignore lint/style/noDefaultExport: this is how the package exports it
  export { Redlock as default };
}
