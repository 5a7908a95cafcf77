/** Who a value belongs to. A client's token is learned from the commands it sends, so a server's word can be read as 'A's'. */
export class ValueOwners {
  readonly #names: ReadonlySet<string>;
  readonly #byValue = new Map<string, string>();
  readonly #shared = new Set<string>();

  constructor(processes: readonly string[]) {
    this.#names = new Set(processes);
  }

  /** Takes note of what a process sent. A value that two processes send names neither. */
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

  /** The process that a value names, itself or by a token; null where that is not known. */
  of(value: string | null): string | null {
    if (value === null) return null;
    return this.#named(value) ?? this.#ofParts(value);
  }

  #named(value: string): string | undefined {
    return this.#names.has(value) ? value : this.#byValue.get(value);
  }

  /** A hash names its owner in a field or in a field's value; what a script has put together, in one of its parts ('<token>:7'). */
  #ofParts(value: string): string | null {
    const parts = value.startsWith('{') ? partsOf(value) : value.split(/[:|,;/\s]/);
    // A number counts something: anybody may have sent the same.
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
