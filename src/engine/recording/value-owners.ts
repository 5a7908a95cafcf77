/** Maps values stored on a server to the clients that own them. Tokens are learned from each client's commands. */
export class ValueOwners {
  readonly #names: ReadonlySet<string>;
  readonly #byValue = new Map<string, string>();
  readonly #shared = new Set<string>();

  constructor(processes: readonly string[]) {
    this.#names = new Set(processes);
  }

  /**
   * Records the arguments that a process sent. If two processes send the same value, that value can no longer identify
   * an owner.
   */
  note(process: string, args: unknown): void {
    if (!Array.isArray(args)) return;
    for (const arg of args) {
      if (typeof arg !== 'string' || this.#shared.has(arg)) continue;
      const other = this.#byValue.get(arg);
      if (other === undefined) {
        this.#byValue.set(arg, process);
      } else if (other !== process) {
        this.#byValue.delete(arg);
        this.#shared.add(arg);
      }
    }
  }

  /** Returns the process whose name or token is in the value, or null if the owner is unknown. */
  of(value: string | null): string | null {
    if (value === null) return null;
    return this.#named(value) ?? this.#ofParts(value);
  }

  #named(value: string): string | undefined {
    return this.#names.has(value) ? value : this.#byValue.get(value);
  }

  /** Looks for the owner in a hash's fields and values, or in the parts of a composite value such as '<token>:7'. */
  #ofParts(value: string): string | null {
    const parts = value.startsWith('{') ? partsOf(value) : value.split(/[:|,;/\s]/);
    // Skip numeric parts. They are counters rather than unique tokens, so they cannot identify a client.
    const owners = new Set(parts.flatMap((part) => (/^\d*$/.test(part) ? [] : (this.#named(part) ?? []))));
    const [owner, another] = owners;
    return owner !== undefined && another === undefined ? owner : null;
  }
}

function partsOf(json: string): string[] {
  try {
    return Object.entries(JSON.parse(json) as object)
      .flat()
      .map(String);
  } catch {
    return [];
  }
}
