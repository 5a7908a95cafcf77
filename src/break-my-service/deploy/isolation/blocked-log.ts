/** Reads and words what the hooks and the fence have refused. Every refusal arrives here. */
import { readFileSync, statSync } from 'node:fs';
import { isAbsolute, relative } from 'node:path';
import * as v from 'valibot';
import { HumanError } from '../../../common/text/errors.ts';
import { joinSentences, type Text, text } from '../../../common/text/text.ts';
import { blockedKinds, refusalMs } from '../../../servers/driver-hooks/guard-channel.ts';
import { whyNoFence } from './fence.ts';

const printable = v.pipe(v.string(), v.regex(/^\P{Cc}{1,4096}$/u));
const record = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    kind: v.picklist(blockedKinds),
    target: printable,
    /** In Unix milliseconds. */
    at: v.number(),
    file: v.optional(printable),
    line: v.optional(v.number()),
    link: v.optional(printable),
  }),
);
/** Why the gate could not answer a connection. */
export type Obstacle = 'certificate' | 'http2' | 'protocol';
/** Only a refusal by the gate has a `link`. */
export type Blocked = v.InferOutput<typeof record> & { readonly obstacle?: Obstacle | undefined };

const obstacles: Readonly<Record<Obstacle, Text>> = {
  certificate: text(
    'The client rejected the certificate of the test double, as it does if it pins one. Turn the pinning off in "env".',
    '客户端拒绝了测试替身的证书，通常是因为它固定了证书。请在 "env" 中关闭证书固定。',
  ),
  http2: text(
    'The client speaks only HTTP/2, as gRPC does, and a built-in test double does not. Let it use HTTP/1.1 if it can.',
    '客户端只使用 HTTP/2（例如 gRPC），而内置的测试替身不支持它。如果可以，请让它使用 HTTP/1.1。',
  ),
  protocol: text(
    'The client speaks neither HTTP/1.1 nor SMTP, or asks for a stream, so no built-in test double can answer it.',
    '客户端使用的不是 HTTP/1.1 或 SMTP，或者它请求的是数据流，因此内置的测试替身无法应答。',
  ),
};

const maxListed = 8;

/** Tells a request's call apart from background work that uses the same address. */
export const siteOf = ({ target, file, line }: Blocked): string => `${target} ${file}:${line}`;

export class BlockedLog {
  /** The sites whose refusal the service has survived. */
  readonly survived = new Set<string>();
  readonly #path: string;
  readonly #unneeded: readonly string[];
  readonly #toReal: (path: string) => string;
  /** The first refusal of each target, preferably with a line. */
  readonly #first = new Map<string, Blocked>();
  readonly #listed = new Set<string>();
  /** The connections that the gate has not taken yet, by their link. */
  readonly #diverted = new Map<string, Blocked>();
  readonly #obstacles = new Map<string, Obstacle>();
  #fresh: Blocked[] = [];
  #offset = 0;
  #refusedAt = Number.NEGATIVE_INFINITY;

  constructor(path: string, unneeded: readonly string[], toReal: (path: string) => string) {
    this.#path = path;
    this.#unneeded = unneeded;
    this.#toReal = toReal;
  }

  /** The targets that have been refused, except those that the service file expects. */
  get all(): Blocked[] {
    this.#read();
    return [...this.#first.values()];
  }

  /** Whether a program may still be waiting for a refusal, or reacting to it. */
  get isRefusing(): boolean {
    this.#read();
    return performance.now() - this.#refusedAt < 2 * refusalMs;
  }

  /** Returns the refusals since the previous call. */
  take(): Blocked[] {
    this.#read();
    return this.#fresh.splice(0);
  }

  /** Returns the record of a connection to the gate, once it has been written. */
  takeDiverted(link: string): Blocked | undefined {
    this.#read();
    const attempt = this.#diverted.get(link);
    this.#diverted.delete(link);
    return attempt;
  }

  /** Adds a refusal. Its obstacle also explains the later ones of the same target. */
  add(refused: Blocked): void {
    const { target, obstacle = this.#obstacles.get(target) } = refused;
    this.#refusedAt = performance.now();
    if (obstacle) this.#obstacles.set(target, obstacle);
    if ([target, target.replace(/:\d+$/, '')].some((one) => this.#unneeded.includes(one))) return;
    this.#fresh.push({ ...refused, obstacle });
    if (!this.#first.get(target)?.file) this.#first.set(target, { ...refused, obstacle });
  }

  forget(): void {
    this.take();
    this.#first.clear();
  }

  /** Returns a note about the targets that no earlier note has named. */
  newNotes(): Text[] {
    const added = this.all.filter(({ target }) => !this.#listed.has(target));
    for (const { target } of added) this.#listed.add(target);
    const { en, 'zh-cn': zh } = listOf(added);
    return added.length === 0
      ? []
      : [text(`The service went on after the sandbox blocked ${en}.`, `沙箱拦截了${zh}，服务仍继续运行。`)];
  }

  #read(): void {
    if ((statSync(this.#path, { throwIfNoEntry: false })?.size ?? 0) <= this.#offset) return;
    const content = readFileSync(this.#path);
    const end = content.lastIndexOf('\n') + 1;
    for (const line of content.toString('utf8', this.#offset, end).split('\n')) {
      const { success, output } = v.safeParse(record, line);
      if (!success) continue;
      const target = this.#toReal(output.target).replace(/^([\da-f]*:[\da-f:]*):(\d+)$/, '[$1]:$2');
      const blocked = { ...output, target, file: output.file && this.#toReal(output.file) };
      if (blocked.link) this.#diverted.set(blocked.link, blocked);
      else this.add(blocked);
    }
    this.#offset = end;
  }
}

export function shownPath(path: string): string {
  const short = isAbsolute(path) ? relative(process.cwd(), path) : path;
  return short.startsWith('..') ? path : short;
}

/** Returns a phrase such as 'a connection to api.example:443 (pay.js:7)'. */
function listOf(all: readonly Blocked[]): Text {
  const phrases = all.slice(0, maxListed).map(({ kind, target, file, line }) => {
    const { en, 'zh-cn': zh } = {
      connection: text(`a connection to ${target}`, `与 ${target} 的连接`),
      program: text(`the use of ${target}`, `对 ${target} 的使用`),
      file: text(`a change to ${shownPath(target)}`, `对 ${shownPath(target)} 的改动`),
    }[kind];
    return file ? text(`${en} (${shownPath(file)}:${line})`, `${zh}（${shownPath(file)}:${line}）`) : text(en, zh);
  });
  const more = all.length - phrases.length;
  if (more > 0) phrases.push(text(`${more} more`, `其他 ${more} 项操作`));
  return text(phrases.map(({ en }) => en).join(', '), phrases.map((one) => one['zh-cn']).join('、'));
}

/** Says how to let the blocked attempts through. */
function remedies(all: readonly Blocked[]): Text[] {
  return Array.from(
    Map.groupBy(all.slice(0, maxListed), ({ kind }) => kind),
    ([kind, some]) => {
      const targets = JSON.stringify(some.map(({ target }) => target));
      if (kind === 'connection')
        return joinSentences([
          ...new Set(some.flatMap(({ obstacle }) => (obstacle ? obstacles[obstacle] : []))),
          text(
            `Give the service a sandbox address in "env", or your own test double in "services". If the test may use the real one many times, add "outside": ${targets}.`,
            `请在 "env" 中为服务传入沙箱地址，或在 "services" 中提供你自己的测试替身。如果允许测试反复使用真实的地址，请添加 "outside": ${targets}。`,
          ),
        ]);
      if (kind === 'file')
        return text(
          'The service runs in a copy of the project, and its dependencies are read-only. Use a relative path, or make the change in a "build" step.',
          '服务在项目的副本中运行，其依赖目录是只读的。请使用相对路径，或在 "build" 步骤中完成这项改动。',
        );
      return joinSentences([
        whyNoFence(),
        text(
          `Other programs and native drivers need one. If you are sure that they use no real server or provider, add "unfenced": ${targets}.`,
          `其他程序和原生驱动需要围栏。如果确定它们不会使用真实的服务器或外部服务，请添加 "unfenced": ${targets}。`,
        ),
      ]);
    },
  );
}

/** Ends a scenario whose requests need what was blocked. */
export function neededError(needed: readonly Blocked[]): HumanError {
  const distinct = [...new Map(needed.map((one) => [one.target, one])).values()];
  const list = listOf(distinct);
  const field = `"unneeded": ${JSON.stringify(distinct.map(({ target }) => target))}`;
  const error = new HumanError(
    'app-blocked',
    text(`The sandbox blocked ${list.en}, which the scenario needs.`, `沙箱拦截了${list['zh-cn']}，而该场景需要它。`),
    joinSentences([
      ...remedies(distinct),
      text(`To test the service without it, add ${field}.`, `如果要在缺少它的情况下测试服务，请添加 ${field}。`),
    ]),
  );
  const { file, line } = distinct.find((one) => one.file) ?? {};
  if (file && line) error.facts = { position: { file, line, column: 1 } };
  return error;
}

/** Explains what was blocked before a failure whose cause is unknown. */
export function possibleCause(all: readonly Blocked[]): Text {
  const { en, 'zh-cn': zh } = listOf(all);
  const event = text(`The sandbox blocked ${en}, which may be the cause.`, `沙箱拦截了${zh}，这可能就是原因。`);
  return joinSentences([event, ...remedies(all)]);
}
