/** A lock that is a program in any language: it is asked in lines of JSON, and reaches its Redis by an address. See docs/programs.md. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { commandOf } from '../../languages.ts';
import type { Lock, LockLease, RedisMastersTools } from '../api.ts';
import { Misfit, type RoleContext } from '../roles/role.ts';
import { relay } from './relay.ts';
import { running } from './running.ts';

/** As long as a program may take until it says that it is ready, ms: less than the lab waits for a client. */
const toBegin = 90_000;

/** What a program says of what it was asked. */
interface Answer {
  readonly id: number;
  readonly ok?: boolean;
  /** It does not have the lock, and has left nothing behind. */
  readonly refused?: string;
  readonly error?: string;
  readonly token?: string;
  readonly fence?: number | string;
  /** So long the lease is valid yet, ms. */
  readonly valid?: number;
}

type Child = ChildProcessByStdio<Writable, Readable, Readable>;

/**
 * Starts the program and waits until it is ready.
 * @returns what a file of the learner's exports
 * @throws Misfit when it cannot be started, or does not speak as it should
 */
export async function runProgram(
  file: string,
  { name, links, tracer }: Pick<RoleContext, 'name' | 'links' | 'tracer'>,
): Promise<{ readonly default: (tools: RedisMastersTools) => Lock }> {
  let within = AsyncLocalStorage.snapshot();
  const addresses: Record<string, string> = {};
  for (const [service, link] of Object.entries(links)) {
    if (link.kind !== 'redis')
      throw new Misfit(`A program can be a lock on Redis only, and this lab has a ${link.kind}.`);
    const port = await relay({ link, tracer, service, within: (act) => within(act), tell: console.error });
    const user = link.password ? `${link.user ?? ''}:${link.password}@` : '';
    addresses[`${service.toUpperCase().replaceAll('-', '_')}_URL`] = `redis://${user}127.0.0.1:${port}`;
  }
  const program = new Program(file, { ...addresses, CLIENT_NAME: name });
  await program.ask({ op: 'init', name }, toBegin);
  const asked = async (request: object): Promise<Answer> => {
    within = AsyncLocalStorage.snapshot();
    return program.ask(request);
  };
  return {
    default: ({ refusal }) => ({
      async acquire(key, ttl): Promise<LockLease> {
        const { refused, token, fence, valid } = await asked({ op: 'acquire', key, ttl });
        if (refused !== undefined) throw refusal(refused);
        return {
          ...(token === undefined ? {} : { token }),
          ...(fence === undefined ? {} : { fence }),
          ...(valid === undefined ? {} : { validUntil: performance.now() + valid }),
        };
      },
      release: async (key) => (await asked({ op: 'release', key })).ok !== false,
    }),
  };
}

class Program {
  readonly #child: Child;
  readonly #waiting = new Map<number, PromiseWithResolvers<Answer>>();
  #ids = 0;
  #lastWords = '';

  constructor(file: string, environment: Readonly<Record<string, string>>) {
    const [program, ...args] = commandOf(file);
    this.#child = spawn(program, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      // A group of its own: what strikes it strikes all that it has started.
      detached: process.platform !== 'win32',
      windowsHide: true,
      // Python keeps back what it writes to a pipe until there is much of it.
      env: { ...process.env, PYTHONUNBUFFERED: '1', ...environment },
    });
    running.add(this.#child);
    this.#child.stdin.on('error', () => {
      // It has ended, which tells.
    });
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.#hear(line));
    createInterface({ input: this.#child.stderr }).on('line', (line) => this.#tell(line));
    this.#child.once('error', (error: NodeJS.ErrnoException) =>
      this.#end(new Misfit(notStarted(program, file, error))),
    );
    // Not before all that it has written is read.
    void once(this.#child, 'close').then(
      ([code, signal]) =>
        this.#end(new Error(`The program has ended (${signal ?? `exit code ${code}`}). ${this.#lastWords}`.trim())),
      () => {
        // It was never there.
      },
    );
  }

  /** @throws Error what it says in its `error`; when it has ended; Misfit when it is not ready after `limit` ms */
  async ask(request: object, limit?: number): Promise<Answer> {
    const id = this.#ids++;
    const waiting = Promise.withResolvers<Answer>();
    this.#waiting.set(id, waiting);
    this.#child.stdin.write(`${JSON.stringify({ id, ...request })}\n`);
    const late = new Misfit(
      `The program has not answered {"id":0,"op":"init"} in ${toBegin / 1000} s with a line {"id":0,"ok":true}. Is what it writes flushed?`,
    );
    const timer = limit === undefined ? undefined : setTimeout(() => waiting.reject(late), limit);
    try {
      const answer = await waiting.promise;
      if (answer.error !== undefined) throw new Error(answer.error);
      return answer;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(id);
    }
  }

  /** What is no answer is a word of the program's to its reader, as what it writes to stderr. */
  #hear(line: string): void {
    const answer = answerIn(line);
    const waiting = answer && this.#waiting.get(answer.id);
    if (waiting) waiting.resolve(answer);
    else this.#tell(line);
  }

  #tell(line: string): void {
    if (line.trim() !== '') this.#lastWords = line.trim();
    process.stderr.write(`${line}\n`);
  }

  #end(why: Error): void {
    running.delete(this.#child);
    for (const { reject } of this.#waiting.values()) reject(why);
    this.#waiting.clear();
  }
}

function answerIn(line: string): Answer | undefined {
  try {
    const answer = JSON.parse(line) as Partial<Answer> | null;
    return typeof answer?.id === 'number' ? (answer as Answer) : undefined;
  } catch {
    return undefined;
  }
}

function notStarted(program: string, file: string, { code, message }: NodeJS.ErrnoException): string {
  if (program !== file && code === 'ENOENT') return `It is run with ${program}, which is not on the PATH.`;
  if (code === 'EACCES')
    return 'It may not be run: make it executable (chmod +x), or name it after its language (lock.py).';
  return `It could not be started: ${message}`;
}
