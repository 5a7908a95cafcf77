/** Remembers the Lua scripts that clients have sent, and reports the effects of their calls. */

import { createHash } from 'node:crypto';
import luaparse, { type Chunk } from 'luaparse';
import { hasTrait } from '../../common/commands/traits.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import type { Effect } from './command-effects.ts';
import type { Content } from './lock-detection.ts';
import { simulate } from './lua/simulation.ts';

const limits = { scripts: 256, characters: 16_384 } as const;
const mayChangeLock = (source: string): boolean =>
  source.match(/(?<=['"])\w+(?=['"])/g)?.some((word) => hasTrait(`redis.${word}`, 'changesLock')) ?? false;

interface Script {
  readonly source: string;
  readonly writes: boolean;
  /** The syntax tree, or null if parsing failed. The script is parsed on first use. */
  tree?: Chunk | null;
}

function parse(source: string): Chunk | null {
  try {
    // Redis runs Lua 5.1, but luaparse rejects `break;` in that mode.
    return luaparse.parse(source, { comments: false, luaVersion: '5.2' });
  } catch {
    return null;
  }
}

/** Extracts the keys from the arguments of EVAL, EVALSHA or FCALL. */
export const keysOfCall = (args: readonly string[]): string[] => args.slice(2, 2 + Number(args[1]));

export class Scripts {
  readonly #bySource = new BoundedMap<string, string>(limits.scripts);
  readonly #byDigest = new BoundedMap<string, Script>(limits.scripts);

  /** Stores a script and returns the digest that identifies it in EVALSHA. */
  load(source: string): string {
    if (source.length > limits.characters) return '';
    const known = this.#bySource.get(source);
    if (known && this.#byDigest.has(known)) return known;
    const digest = createHash('sha1').update(source).digest('hex');
    this.#bySource.set(source, digest);
    this.#byDigest.set(digest, { source, writes: mayChangeLock(source) });
    return digest;
  }

  effects(
    digest: string,
    callArgs: readonly string[],
    reply: unknown,
    contentOf: (key: string) => Content | undefined,
  ): Effect[] {
    const keys = keysOfCall(callArgs);
    const args = callArgs.slice(2 + keys.length);
    const script = this.#byDigest.get(digest);
    if (script) {
      this.#byDigest.set(digest, script);
      if (!script.writes) return [];
      if (script.tree === undefined) script.tree = parse(script.source);
    }
    const effects = script?.tree ? simulate({ tree: script.tree, keys, args }, reply, contentOf) : undefined;
    return effects ?? keys.map((key) => ({ type: 'unknown', key }));
  }
}
