/** Compares the sequence diagram of every recorded run with its raw history, without using the diagram's own parsers. */
import assert from 'node:assert/strict';
import { before, describe, it } from 'mocha';
import type { Completion, HistoryEvent, Invoke, ServerState } from '../../../src/common/protocol/history.ts';
import { labs } from '../../../src/labs/index.ts';
import { withMoney } from '../../../webview/model/money.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import { essential, type SequenceRow } from '../../../webview/sequence/model/sequence-types.ts';
import { storyOf } from '../../../webview/story/story.ts';
import { quickSubset } from '../../support/full-suite.ts';
import { type SummarizedRun, summarizedRuns } from '../../support/histories/summarized-runs.ts';

const sqlText = ({ operation, value }: Invoke): string =>
  operation.endsWith('.query') ? String((value as unknown[])[0]) : '';
const twoPhaseStep = /^\s*(PREPARE TRANSACTION|(?:COMMIT|ROLLBACK) PREPARED|XA (?:PREPARE|COMMIT|ROLLBACK))/i;
const changesText = (row: SequenceRow | undefined): string => row?.changes.map(({ text }) => text.en).join('; ') ?? '';

class Picture {
  readonly source: SummarizedRun;
  readonly model: RunModel;
  readonly rows: readonly SequenceRow[];
  readonly events: readonly HistoryEvent[];
  readonly invocations = new Map<number | undefined, Invoke>();
  readonly completions = new Map<number, Completion>();
  /** The changes that the databases' journals recorded. */
  readonly writes: ServerState[] = [];
  readonly #rows: ReadonlyMap<number | undefined, SequenceRow>;
  readonly #events: ReadonlyMap<number, HistoryEvent>;

  constructor(source: SummarizedRun, annotations: RunModel['annotations'] = {}) {
    this.source = source;
    this.events = source.run.events.map((event) => withMoney(event, annotations.money));
    this.model = new RunModel(source.run.header, this.events, annotations);
    this.rows = sequenceOf(this.model).rows;
    this.#rows = new Map(this.rows.flatMap((row) => row.events.map((index) => [index, row])));
    this.#events = new Map(this.events.map((event) => [event.index, event]));
    for (const event of this.events) {
      if (event.type === 'invoke') this.invocations.set(event.op, event);
      else if ('op' in event) this.completions.set(event.op, event);
      else if (event.type === 'state' && event.by) this.writes.push(event);
    }
  }

  rowOf(event: { readonly index: number } | undefined): SequenceRow | undefined {
    return this.#rows.get(event?.index);
  }

  eventsOf(row: SequenceRow): HistoryEvent[] {
    return row.events.map((index) => this.#events.get(index) ?? assert.fail(`There is no event ${index}.`));
  }

  /** Returns the commands and calls that a row shows. A delayed effect refers to its command by the row's ID. */
  commandsOf(row: SequenceRow): Invoke[] {
    const delayed = this.invocations.get(Number(/^effect-(\d+)/.exec(row.id)?.[1]));
    return [...this.eventsOf(row), delayed].filter(
      (event): event is Invoke => event?.type === 'invoke' && event.service !== undefined,
    );
  }

  /** Returns false if an effect is drawn above its cause. A row of repetitions is drawn at the first repetition. */
  isOrdered(cause: HistoryEvent | undefined, effect: HistoryEvent | undefined): boolean {
    const [first, second] = [this.rowOf(cause), this.rowOf(effect)];
    return !first || !second || first.time <= second.time || second.count > 1;
  }
}

type Check = (picture: Picture, expect: (condition: unknown, problem: string) => void) => void;

const checks: Readonly<Record<string, Check>> = {
  'shows every successful step of two-phase commit, and a PREPARE before each commit'(p, expect) {
    const prepares = new Map<string, Invoke>();
    for (const command of p.invocations.values()) {
      const verb = twoPhaseStep.exec(sqlText(command))?.[1]?.toUpperCase();
      if (!verb || p.completions.get(command.op)?.type !== 'ok') continue;
      const row = p.rowOf(command);
      expect(
        row?.label.en.startsWith(verb) && row.to.includes(command.service ?? '') && row.status === 'ok',
        `${verb} #${command.index}`,
      );
      const branch = command.service + sqlText(command).replace(twoPhaseStep, '');
      if (/PREPARE\b/.test(verb)) prepares.set(branch, command);
      expect(p.isOrdered(prepares.get(branch), command), `${verb} #${command.index} precedes its PREPARE`);
      expect(
        (p.rowOf(prepares.get(branch))?.priority ?? essential) >= (row?.priority ?? 0),
        `the PREPARE for #${command.index} collapses first`,
      );
    }
  },

  'shows every committed change at a command that can have committed it'(p, expect) {
    for (const write of p.writes) {
      const row = p.rowOf(write);
      expect(row?.changes.length, `${write.key} #${write.index} is not shown`);
      const commands = (row ? p.commandsOf(row) : []).filter(
        ({ service, time, op }) =>
          service === write.service && time <= write.time && p.completions.get(op)?.type !== 'fail',
      );
      const commits = (command: Invoke): boolean =>
        /^(XA COMMIT|COMMIT PREPARED)/i.test(sqlText(command)) ||
        (command.process === write.by && /\b(COMMIT|INSERT|UPDATE|DELETE)\b|SELECT \w+\(/i.test(sqlText(command)));
      // A service's background work is not recorded, so its change has a row without a command.
      const isUnrecorded =
        write.value === null &&
        commands.length === 0 &&
        ![...p.invocations.values()].some((one) => one.process === write.by && /\bDELETE\b/i.test(sqlText(one)));
      expect(
        (isUnrecorded || commands.some(commits)) && !row?.label.en.includes('uncommitted'),
        `${write.key} #${write.index} is shown at '${row?.label.en}'`,
      );
      const transactions = new Set(
        p.writes
          .filter((other) => other.service === write.service && p.rowOf(other) === row)
          .map(({ transaction }) => transaction),
      );
      expect(
        row &&
          transactions.size <=
            Math.max(row.count, p.commandsOf(row).filter(({ service }) => service === write.service).length),
        `${row?.id} shows ${transactions.size} transactions as one`,
      );
      const [written, named] = [`${write.key} ${write.value}`, row?.label.en ?? ''].map(
        (words) => /order-\d+/.exec(words)?.[0],
      );
      expect(!written || !named || written === named, `#${write.index} belongs to ${written}, not ${named}`);
    }
  },

  'shows the true old and new values of balances, stock and order statuses'(p, expect) {
    const values = new Map<string, Record<string, unknown>>();
    for (const event of p.events) {
      if (event.type !== 'state' || !/^(account|stock|orders)\//.test(event.key)) continue;
      const id = `${event.service} ${event.key}`;
      const old = values.get(id);
      if (old && !event.by) continue;
      const row = p.rowOf(event);
      const isOverwritten =
        row &&
        p.eventsOf(row).some((other) => other.type === 'state' && other.key === event.key && other.index > event.index);
      if (isOverwritten) continue;
      const now = JSON.parse(event.value ?? '{}');
      values.set(id, now);
      for (const column of old && event.cause === 'update' ? Object.keys(now) : []) {
        const change = `${old?.[column]} → ${now[column]}`;
        expect(
          old?.[column] === now[column] || changesText(row).includes(change),
          `#${event.index}: ${change} is shown as ${changesText(row)}`,
        );
      }
    }
  },

  'shows nothing that did not happen'(p, expect) {
    const indexes = p.rows.flatMap(({ events }) => events);
    expect(new Set(indexes).size === indexes.length, 'an event has two rows');
    for (const row of p.rows.filter(({ kind }) => kind !== 'missing')) {
      const events = p.eventsOf(row);
      expect(events.length >= row.count, `${row.id} has too few events`);
      expect(row.changes.length === 0 || events.some(({ type }) => type === 'state'), `${row.id} invents a change`);
      expect(row.kind !== 'fault' || events.some(({ type }) => type === 'fault'), `${row.id} invents a fault`);
      expect(
        row.kind !== 'response' || events.some(({ type }) => type === 'ok' || type === 'fail'),
        `${row.id} invents a response`,
      );
      expect(
        row.changes.length === 0 || !/nothing|no rows/.test(row.label.en + row.reply?.en),
        `${row.id} denies its changes`,
      );
      if (row.kind !== 'message') continue;
      const [sender, ...receivers] = row.involved;
      for (const receiver of receivers) {
        const sent = p
          .commandsOf(row)
          .filter(({ process, service }) =>
            [`${process}>${service}`, `${service}>${process}`].includes(`${sender}>${receiver}`),
          );
        expect(sent.length === row.count, `${row.id} shows ${row.count} of ${sent.length} messages`);
        for (const { op } of row.status === 'pending' ? [] : sent) {
          expect(
            (p.completions.get(op)?.type === 'ok') === ['ok', 'refused'].includes(row.status),
            `${row.id} is not ${row.status}`,
          );
        }
      }
      expect(row.status !== 'undelivered' || row.changes.length === 0, `${row.id} was delivered`);
    }
  },

  'draws no effect before its cause'(p, expect) {
    const previous = new Map<string, HistoryEvent>();
    for (const command of p.invocations.values()) {
      const { index, parent, op, operation, time } = command;
      const completion = p.completions.get(op);
      expect(p.isOrdered(p.invocations.get(parent), command), `#${index} precedes its parent`);
      expect(p.isOrdered(command, completion), `#${index} follows its response`);
      const earlier = previous.get(`after ${parent}`);
      if (parent !== undefined && earlier && earlier.time < time)
        expect(p.isOrdered(earlier, command), `#${index} precedes the previous response`);
      if (completion && p.rowOf(completion)) previous.set(`after ${parent}`, completion);
      if (!/xread|receive/.test(operation)) continue;
      const received = JSON.stringify(completion?.value ?? '');
      const stored = p.events.find(
        (event) =>
          event.type === 'state' &&
          (event.cause === 'xadd'
            ? received.includes(`"${event.key.split('/')[1]}"`)
            : event.cause === 'delivered' && received.includes(`"${JSON.parse(event.value ?? '{}').key}"`)),
      );
      expect(p.isOrdered(stored, completion), `#${index} receives a message before it is published`);
    }
    for (const write of p.writes) {
      expect(p.isOrdered(previous.get(write.service + write.key), write), `#${write.index} overtakes an earlier write`);
      previous.set(write.service + write.key, write);
    }
  },

  'shows every fault, and no message from a dead process'(p, expect) {
    for (const event of p.events) {
      if (event.type !== 'fault' || event.phase !== 'begin') continue;
      const end = p.events.find((other) => other.type === 'fault' && other.id === event.id && other.phase === 'end');
      if (event.fault === 'stop' && end && end.time - event.time < 2e6) continue;
      const row = p.rowOf(event);
      expect(row?.kind === 'fault', `${event.fault} #${event.index} is not shown`);
      if (!row || event.fault !== 'kill') continue;
      const whileDead = p.rows.filter(({ time }) => time > row.time && time < (p.rowOf(end)?.time ?? Infinity));
      for (const { id, kind, from } of whileDead)
        expect(from !== event.target || !['message', 'response'].includes(kind), `${id} comes from a dead process`);
    }
  },

  'always shows the events that the summary cites, and has a step for the decisive one'(p, expect) {
    const { decisive, evidence = [], missing = [] } = p.source.verdict.summary ?? {};
    for (const index of evidence) expect(p.rowOf({ index })?.priority === essential, `evidence #${index}`);
    for (const { label } of missing)
      expect(
        p.rows.some((row) => row.kind === 'missing' && row.label.en === label.en && row.priority === essential),
        label.en,
      );
    if (decisive === undefined) return;
    const row = p.rowOf({ index: decisive });
    expect(row?.role && row.priority === essential, `decisive #${decisive}`);
    expect(
      storyOf(p.model).some(({ time }) => time === row?.time),
      `no step for #${decisive}`,
    );
  },

  'has complete labels and well-formed rows, also while the run is in progress'(p, expect) {
    const { header, annotations } = p.model;
    const prefixes = p.source.isBuiltIn ? [0, 0.3, 0.7] : [];
    for (const model of [
      p.model,
      ...prefixes.map((part) => new RunModel(header, p.events.slice(0, p.events.length * part), annotations)),
    ]) {
      const { rows, participants } = sequenceOf(model);
      expect(new Set(rows.map(({ id }) => id)).size === rows.length, 'two rows have the same ID');
      for (const [i, { id, time, from, to, label, reply, changes }] of rows.entries()) {
        expect(time > (rows[i - 1]?.time ?? -1), `${id} is out of order`);
        for (const name of [from, ...to, ...changes.map(({ at }) => at)])
          expect(
            participants.some((one) => one.id === name),
            `${name} has no column`,
          );
        for (const words of [label, reply ?? label, ...changes.map(({ text }) => text)].flatMap(Object.values)) {
          expect(words && words.length <= 80 && !/…|undefined|NaN|\[object|[{?]/.test(words), `${id}: '${words}'`);
        }
      }
    }
  },
};

for (const lab of labs.filter(({ track }) => track !== 'locks')) {
  describe(`the sequence diagram of each recorded run of ${lab.id}`, () => {
    let pictures: Picture[] = [];
    before(() => {
      pictures = quickSubset(summarizedRuns(lab), ({ isBuiltIn }) => isBuiltIn).map(
        (run) => new Picture(run, lab.meanings),
      );
      assert.ok(pictures.length > 0);
    });

    for (const [title, check] of Object.entries(checks)) {
      it(title, () => {
        const problems: string[] = [];
        for (const picture of pictures)
          check(picture, (condition, problem) => condition || problems.push(`${picture.source.name}: ${problem}`));
        if (problems.length > 0) assert.fail(`${problems.length} problems:\n${problems.slice(0, 5).join('\n')}`);
      });
    }
  });
}
