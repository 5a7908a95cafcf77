/** What the Inspector has seen of one request, job or delivery. */
import type { Completion, Invoke } from '../../common/protocol/history.ts';
import type { Outline, OutlineStep } from '../../common/protocol/outline.ts';
import { redact } from '../../common/redaction/process-secrets.ts';
import { type OutlineOperation, outlineOf } from '../../common/run-model/outline.ts';
import { sqlOf } from '../../common/run-model/sql-commands.ts';
import type { Analysis } from '../../common/sql/analyze.ts';
import { framesOf } from '../../common/verdicts/call-stack.ts';
import type { CommandOrigin } from '../../servers/driver-hooks/record-reader.ts';
import { commandText } from '../command-text.ts';
import type { ClientIdentity, Command, Reply } from '../traffic.ts';

/** An outline is partial beyond any of these limits. After `repeats` steps, it omits those of a loop. */
export const activityLimits = { repeats: 100, steps: 200, characters: 300_000 } as const;
/** Work that no hook delimits ends after this many nanoseconds without a command. */
const idleLimit = 1e9;

/** A command, or a step that only a hook has seen. */
export interface Work {
  readonly invoke: Invoke;
  completion?: Completion;
  readonly origin: CommandOrigin | undefined;
  readonly command?: Command;
  reply?: Reply;
  readonly kind?: OutlineStep['kind'];
  readonly isolation?: string | undefined;
  text?: string;
  sql?: Analysis;
  isLast?: boolean;
}

export const textOf = (work: Work): string => {
  work.text ??= work.command ? commandText(work.command, redact).text : '';
  return work.text;
};

const siteOf = ({ invoke }: Work): string =>
  `${invoke.operation} ${framesOf(invoke).map(({ file, line }) => `${file}:${line}`)}`;

const stepOf = ({ invoke }: Work): Analysis['step'] => sqlOf({ invoke, completion: undefined })?.step;

export class Activity {
  readonly id: string;
  readonly client: ClientIdentity;
  /** Whether its commands can come from concurrent tasks, because no hook tells them apart. */
  readonly isMixed: boolean;
  readonly work: Work[] = [];
  /** The number of its open transactions and held locks. */
  unfinished = 0;
  kind: Outline['kind'] = 'job';
  name: string | undefined;
  status: number | undefined;
  isPartial: true | undefined;
  isFinished = false;
  lastAt = 0;
  /** For each handoff whose thread has gone on to other work, the number of that work's first step. */
  readonly #leftAt = new Map<number, number>();
  readonly #sites = new Set<string>();
  #characters = 0;

  constructor(id: string, client: ClientIdentity, isMixed: boolean) {
    this.id = id;
    this.client = client;
    this.isMixed = isMixed;
  }

  /** An unnamed job is named after the outermost function in its first stack, or else its program. */
  get title(): string {
    const stack = this.work.find(({ origin }) => origin?.line)?.origin?.stack;
    return this.name ?? stack?.findLast(({ name }) => name)?.name ?? this.client.id;
  }

  /** Without a hook's word, a piece of work lasts until its thread is idle or starts over. */
  continuesWith(work: Work, own: readonly Work[] = this.work): boolean {
    const [first] = own;
    if (!first || this.unfinished > 0) return true;
    const startsOver = siteOf(first) === siteOf(work) && stepOf(first) === stepOf(work);
    return !(startsOver || this.isPartial || work.invoke.time - this.lastAt > idleLimit);
  }

  /** A thread that a request has started can be a worker, which serves other requests after the response. */
  includes(work: Work): boolean {
    const { handoff, sequence = 0 } = work.origin ?? {};
    if (handoff === undefined) return true;
    if (this.isFinished && work.command && !this.#leftAt.has(handoff)) {
      const own = this.work.filter(({ origin, command }) => command && origin?.handoff === handoff);
      if (!this.continuesWith(work, own)) this.#leftAt.set(handoff, sequence);
    }
    return sequence < (this.#leftAt.get(handoff) ?? Infinity);
  }

  /**
   * Commands and the steps of hooks arrive separately, so the hook's numbers decide their order.
   * @returns whether the outline has changed
   */
  add(work: Work): boolean {
    const { origin, command } = work;
    const { length } = this.work;
    const site = siteOf(work);
    const isRepeat = length >= activityLimits.repeats && this.#sites.has(site) && !stepOf(work);
    if (isRepeat || length >= activityLimits.steps || this.#characters > activityLimits.characters) {
      const wasWhole = !this.isPartial;
      this.isPartial = true;
      return wasWhole;
    }
    this.#sites.add(site);
    for (const one of command?.args ?? []) this.#characters += Object(one).length ?? 0;
    const isLater = (other: Work): boolean =>
      !(command && other.command) && (other.origin?.sequence ?? 0) > (origin?.sequence ?? Infinity);
    const at = this.work.findIndex(isLater);
    const later = this.work[at];
    if (later && !command) work.invoke.time = later.invoke.time;
    this.work.splice(later ? at : this.work.length, 0, work);
    return true;
  }

  outline(): Outline {
    const { id, client, kind, title, status, isPartial, isMixed } = this;
    const handoffs = new Map<number | undefined, OutlineOperation>();
    const operations = this.work.map((work): OutlineOperation => {
      const { invoke, completion, kind, isolation, isLast, origin, command } = work;
      const locks = { acquired: command?.acquired, released: command?.released };
      const handoff = handoffs.get(origin?.handoff);
      const operation = { invoke, completion, kind, isolation, isLast, handoff, text: textOf(work), ...locks };
      if (kind === 'handoff') handoffs.set(origin?.sequence, operation);
      return operation;
    });
    const { pid, reloaded } = client;
    const header = { id, kind, name: title, client: client.id, pid, reloaded, status, isPartial, isMixed };
    return outlineOf(header, operations);
  }
}
