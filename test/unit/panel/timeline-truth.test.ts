/** Compares the SVG of every recorded run with its raw history. The expectations do not use the panel's model. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { describe, it } from 'mocha';
import { labFixturesFolder } from '../../../src/common/platform/package-paths.ts';
import type { History, Invoke, ServerState } from '../../../src/common/protocol/history.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { quickSubset } from '../../support/full-suite.ts';
import { recorded } from '../../support/histories/read-recording.ts';
import { type DrawnTimeline, drawTimeline } from '../../support/panel/drawn-timeline.ts';

interface Command extends Invoke {
  readonly sql: string;
  readonly ok: boolean;
  readonly result: unknown;
  /** The time of the response, or Infinity if there was none. */
  readonly to: number;
}

interface Run extends History {
  readonly commands: readonly Command[];
  /** The states of each key, by lane name. */
  readonly keys: ReadonlyMap<string, readonly ServerState[]>;
}

function read(history: History): Run {
  const { events } = history;
  const responses = new Map(
    events.flatMap((event) => (event.type === 'ok' || event.type === 'fail' ? [[event.op, event]] : [])),
  );
  const commands = events
    .filter((event) => event.type === 'invoke')
    .map((invoke): Command => {
      const { type, time: to = Number.POSITIVE_INFINITY, value: result } = responses.get(invoke.op) ?? {};
      const sql = invoke.operation.endsWith('.query') ? String((invoke.value as unknown[])[0]).trim() : '';
      return { ...invoke, sql, ok: type === 'ok', to, result };
    });
  const states = events
    .filter((event) => event.type === 'state')
    .filter(({ key, queue }) => !queue && !/^(standing|replication)$/.test(key));
  return { ...history, commands, keys: Map.groupBy(states, ({ service, key }) => `${service} ${key}`) };
}

const isDuring = (at: number, { time, to }: Command, slack: number): boolean => at >= time - slack && at <= to + slack;
const gidOf = ({ sql }: Command): string => sql.slice(sql.indexOf("'")).replaceAll("'", '');
const isPrepare = ({ sql }: Command): boolean => /^(XA PREPARE|PREPARE TRANSACTION)/i.test(sql);

function resolutionOf({ commands }: Run, prepare: Command): Command | undefined {
  const later = commands.filter(({ ok, time, service }) => ok && time > prepare.time && service === prepare.service);
  return later.find((one) => /^(XA )?(COMMIT|ROLLBACK)/i.test(one.sql) && gidOf(one) === gidOf(prepare));
}

/** Returns the command that committed a write, which is the write itself outside a transaction. */
function commitOf(run: Run, write: Command): Command | undefined {
  const control = /^(XA )?(BEGIN|START|COMMIT|ROLLBACK(?! TO)|PREPARE)/i;
  const own = run.commands.filter(
    ({ parent, service, sql }) => parent === write.parent && service === write.service && control.test(sql),
  );
  const begins = own.map(({ sql }) => /BEGIN|START/i.test(sql));
  // The history does not say which of several parallel transactions a statement belongs to.
  if (begins.some((begin, i) => begin && begins[i + 1])) return undefined;
  if (!/BEGIN|START/i.test(own.findLast(({ time }) => time < write.time)?.sql ?? '')) return write;
  const next = own.find(({ time }) => time > write.time);
  const end = next && isPrepare(next) ? resolutionOf(run, next) : next;
  return end && /COMMIT/i.test(end.sql) ? end : undefined;
}

/**
 * Returns whether a write between BEGIN and COMMIT ran on another connection. The journal then shows that the same
 * request wrote in another transaction before it sent the COMMIT, and that this other transaction committed later.
 */
function isOutside({ events, commands }: Run, write: Command, commit: Command, change: ServerState): boolean {
  const { service, by, transaction, index } = change;
  const isOtherTransaction = (other: ServerState): boolean =>
    other.service === service &&
    other.by === by &&
    other.transaction !== transaction &&
    other.index > index &&
    (other.since ?? Infinity) < commit.time;
  const overlaps = ({ time, to }: Command): boolean => time < commit.time && to > write.time - 50e6;
  return (
    events.some((other) => other.type === 'state' && isOtherTransaction(other)) &&
    !commands.some((one) => one.sql && one.process === by && one.parent !== write.parent && overlaps(one))
  );
}

function* checkPrepares(run: Run, { lane, pixel }: DrawnTimeline): Generator<string> {
  for (const prepare of run.commands.filter((one) => one.ok && isPrepare(one))) {
    const drawn = lane(`${prepare.service} prepared/${gidOf(prepare)}`);
    if (!drawn.times('span-edge row-prepared').some((at) => isDuring(at, prepare, pixel)))
      yield `no bar starts at ${prepare.sql}`;
    const end = resolutionOf(run, prepare);
    if (end && !isDuring(drawn.end('span'), end, 2 * pixel)) yield `no bar ends at ${end.sql}`;
    const outcome = end ? (/COMMIT/i.test(end.sql) ? 'committed' : 'rolled back') : 'prepared';
    if (drawn.texts('final-value').join('') !== outcome) yield `${gidOf(prepare)} does not end as ${outcome}`;
  }
}

function* checkCommits(run: Run, { lane, pixel }: DrawnTimeline): Generator<string> {
  for (const [name, states] of run.keys) {
    const changes = states.filter(({ by, value }, i) => by && value !== null && value !== states[i - 1]?.value);
    const [first] = changes;
    if (!first) continue;
    const matching = (pattern: RegExp): Command[] =>
      run.commands.filter(({ service, sql }) => service === first.service && pattern.test(sql));
    const direct = matching(new RegExp(`(INTO|UPDATE)\\s+${first.key.split('/')[0]}\\b`, 'i'));
    // If no statement names the table, a trigger or a function wrote to it.
    const writes = direct.length > 0 ? direct : matching(/INSERT|UPDATE|^SELECT \w+\(/i);
    const commits = new Map(writes.map((write) => [write, commitOf(run, write)]));
    const causes: number[] = [];
    const edges = lane(name).times('span-edge');
    for (const change of changes) {
      const { by, since = 0, time, index } = change;
      // The journal's timestamp is late if the observer was slow to receive it.
      const earlier = writes.filter((write) => write.process === by && write.time <= since);
      const id = change.key.split('/')[1]?.split(',')[0];
      const named = earlier.findLast(({ value, result }) => value.includes(id) && result?.rowCount > 0);
      const own = earlier.filter(
        (write) => write.to > since - 50e6 || ([earlier.at(-1), named].includes(write) && write.to > since - 250e6),
      );
      const possible = own
        .flatMap((write) => {
          const commit = commits.get(write);
          return commit?.sql === 'COMMIT' && isOutside(run, write, commit, change) ? write : (commit ?? []);
        })
        .filter((commit) => commit.time <= time);
      // Versions that are less than 3 pixels apart share an edge.
      const isAtCommit = (at: number): boolean => possible.some((commit) => isDuring(at, commit, 3 * pixel));
      // If no commit was recorded, as for a service's background work, only the observation limits the time.
      const isDrawn = (at: number): boolean =>
        at <= time + 3 * pixel && (possible.length > 0 ? isAtCommit(at) : at >= since - 50e6);
      if (!edges.some(isDrawn)) yield `${name}: change ${index} is not drawn at its commit`;
      causes.push(possible.length > 0 ? Math.min(...possible.map((commit) => commit.time)) : 0);
    }
    const written = edges.slice(states[0]?.by ? 0 : 1);
    causes.sort((a, b) => a - b);
    if (written.some((at, i) => at < (causes[i] ?? 0) - pixel)) yield `${name} changes before its commit`;
  }
}

/** Returns whether a command stored, delivered or returned a new state. Its response then proves that the state exists. */
function proves({ operation, value: args, result }: Command, { key, value, cause }: ServerState): boolean {
  const [, stream, entry] = /(.*)\/(\d+-\d+)$/.exec(key) ?? [];
  if (entry)
    return (
      /xadd|xread/.test(operation) &&
      (args as unknown[]).includes(stream) &&
      JSON.stringify(result ?? '').includes(`"${entry}"`)
    );
  if (operation.startsWith('rocketmq.')) {
    const isAbout = (message: unknown): boolean =>
      (message as { key?: string } | null)?.key === JSON.parse(value ?? '{}').key;
    if (cause === 'prepared') return operation === 'rocketmq.prepare' && isAbout(args);
    if (cause === 'checked') return operation === 'rocketmq.check' && JSON.stringify(result) === value;
    return cause === 'delivered' && operation === 'rocketmq.receive' && isAbout(result);
  }
  if (/^(eureka\.register|zookeeper\.set)$/.test(operation)) return (args as unknown[])[1] === value;
  if (operation === 'consul.put') return JSON.stringify(args).includes(`"${value?.split(':')[0]}","Port"`);
  if (operation === 'consul.get') return JSON.stringify(result).includes(`"ServiceAddress":"${value?.split(':')[0]}"`);
  return /^(eureka|zookeeper)\.get$/.test(operation) && String(result) === value;
}

/** Returns whether a command commits the half message from which a message was copied. */
function commitsMessage(
  { keys }: Run,
  { operation, value: args }: Command,
  { service, value, cause }: ServerState,
): boolean {
  if (operation === 'rocketmq.commit')
    return cause === 'delivered' && (args as { key: string }).key === JSON.parse(value ?? '{}').key;
  if (operation !== 'redis.eval' || !Array.isArray(args)) return false;
  return args.includes('commit') && args.some((id) => keys.get(`${service} ${args[2]}/${id}`)?.[0]?.value === value);
}

function* checkMessagesAndRegistrations(run: Run, { lane, pixel }: DrawnTimeline): Generator<string> {
  if (!run.header.parts) return;
  const known = new Set<string>();
  for (const [name, states] of run.keys) {
    for (const state of states) {
      const { service, key, value, by, time, index } = state;
      // A duplicate message cannot be told from the original.
      const content = `${service} ${key.replace(/\/\d+$/, '')} ${value}`;
      if (!value || by || key.startsWith('overdue/') || known.has(content)) continue;
      known.add(content);
      const own = run.commands.filter((command) => command.service === service);
      const proofs = own.filter((command) => command.ok && proves(command, state));
      if (proofs.length === 0) continue;
      const write =
        proofs.find(({ operation }) => /xadd|prepare|register|set|put/.test(operation)) ??
        own.find((command) => commitsMessage(run, command, state));
      const latest = Math.min(time, ...proofs.map(({ to }) => to));
      const earliest = write && write.time <= latest ? write.time : latest;
      // A Consul follower can answer with its leader's value before it has that value itself.
      const isForwarded =
        !write && proofs.some((one) => one.operation === 'consul.get' && !/stale/.test(`${one.value}`));
      const limit = isForwarded ? time : latest;
      if (
        !lane(name)
          .times('span-edge')
          .some((at) => at >= earliest - 3 * pixel && at <= limit + 3 * pixel)
      )
        yield `${name}: change ${index} is not drawn between its command and the first response that shows it`;
    }
  }
}

/** A lock that its owner released must not be labeled as removed by another client. */
function* checkReleases({ keys, commands }: Run, { lane }: DrawnTimeline): Generator<string> {
  const releases = commands.filter(({ operation }) => operation === 'release');
  for (const [name, states] of keys) {
    for (const label of lane(name)
      .texts('op-text')
      .filter((text) => text.includes(': '))) {
      const isForeign = ({ value, time }: ServerState, i: number): boolean => {
        const before = states[i - 1];
        if (!before?.value || before.value === value) return false;
        return !releases.some(
          (release) => release.process === before.owner && release.time <= time && release.to >= before.time,
        );
      };
      // A plain DEL reports whether it removed the key.
      const deleted = commands.some(
        ({ process, operation, result }) => label === `${process}: DEL` && operation === 'redis.del' && result === 1,
      );
      if (!deleted && !states.some(isForeign)) yield `${name} is labeled ${label}`;
    }
  }
}

function* checkLeases({ header, keys, commands }: Run, { lane, pixel }: DrawnTimeline): Generator<string> {
  if (header.parts) return;
  for (const [name, states] of keys) {
    for (const [i, { cause, time, left, value, index }] of states.entries()) {
      const before = states[i - 1];
      if (
        cause === 'seen' ||
        !left ||
        !before?.left ||
        before.value !== value ||
        time + left < before.time + before.left + 10e6
      )
        continue;
      if (
        !lane(name)
          .times('renewal')
          .some((at) => Math.abs(at - time) <= 3 * pixel)
      )
        yield `renewal ${index} is missing`;
    }
  }
  const majority = Math.floor(header.services.filter(({ kind, group }) => kind === 'redis' && !group).length / 2) + 1;
  for (const process of header.processes) {
    const hatched = lane(process).times('beyond');
    for (const at of hatched.flatMap((start) => [start + pixel, lane(process).end('beyond') - pixel])) {
      const current = [...keys.values()].flatMap((states) => states.findLast(({ time }) => time <= at) ?? []);
      // The observer's readings of one lease differ by a few milliseconds.
      const valid = current.filter(({ owner, time, left }) => owner === process && left && time + left > at + 5e6);
      if (valid.length >= majority) yield `${process} is hatched while its lease is valid`;
    }
  }
  if (header.services.filter(({ kind }) => kind === 'redis').length !== 1) return;
  for (const states of keys.values()) {
    for (const [i, { cause, time }] of states.entries()) {
      const owner = states[i - 1]?.owner;
      if (cause !== 'expired' || !owner) continue;
      const calls = commands.filter(
        ({ process, operation }) => process === owner && /^(acquire|release)$/.test(operation),
      );
      const next = calls.find(({ to }) => to > time);
      const isStale = next?.operation === 'release' && next.time > time + 3 * pixel;
      if (
        isStale &&
        !lane(owner)
          .times('beyond')
          .some((at) => at <= time + pixel)
      )
        yield `${owner} is not hatched after its lease expired`;
    }
  }
}

function* checkLabels({ header, keys }: Run, { lane }: DrawnTimeline): Generator<string> {
  for (const [name, states] of keys) {
    const { key, value } = states.at(-1) as ServerState;
    const isRow = value?.startsWith('{') && key.includes('/') && !key.startsWith('prepared/');
    if (!(header.parts || isRow) || states.every((state) => state.value === null)) continue;
    const drawn = lane(name);
    if (drawn.texts('(?:row|key)-name').join('') !== key) yield `${name} is not named in full`;
    const final = drawn.texts('final-value').join('');
    if (!final || [final, ...drawn.texts('owner')].some((text) => text.includes('…')))
      yield `${name} is truncated: ${final}`;
    if (!value) continue;
    if (!/^[[{]/.test(value) && final !== value) yield `${name} ends as ${value}, not ${final}`;
    if (!isRow) continue;
    const versions: Record<string, unknown>[] = states.flatMap((state) =>
      state.value ? [JSON.parse(state.value)] : [],
    );
    for (const [column, field] of Object.entries(versions.at(-1) ?? {})) {
      const isChangedNumber = typeof field === 'number' && versions.some((row) => row[column] !== field);
      const expected = isChangedNumber ? `${column} ${field}` : /^(state|status)$/.test(column) ? String(field) : '';
      if (!final.includes(expected)) yield `${name} ends with ${expected}, not ${final}`;
    }
  }
}

describe('the timeline matches the history', () => {
  const names = globSync('*/recorded/**/*.jsonl.br', { cwd: labFixturesFolder }).map((file) =>
    file.replaceAll('\\', '/').replace('/recorded/', '/').replace('.jsonl.br', ''),
  );
  assert.ok(names.length > 0);
  for (const [lab, recordings] of Map.groupBy(
    quickSubset(names.sort(), (name) => !/\/(right|wrong)\//.test(name)),
    (name) => name.split('/')[0],
  )) {
    it(`in the recorded runs of ${lab}`, () => {
      const problems = recordings.flatMap((name) => {
        const run = read(recorded(name));
        // The panel receives events in the order in which they were recorded.
        const model = new RunModel(
          run.header,
          run.events.toSorted((a, b) => a.index - b.index),
        );
        const [wide, usual, narrow] = [drawTimeline(model, 2000), drawTimeline(model, 463), drawTimeline(model, 250)];
        return [
          ...[checkPrepares, checkCommits, checkMessagesAndRegistrations, checkReleases, checkLeases].flatMap(
            (check) => [...check(run, wide)],
          ),
          ...[usual, narrow].flatMap((drawn) => [...checkPrepares(run, drawn), ...checkLabels(run, drawn)]),
        ].map((problem) => `${name}: ${problem}`);
      });
      assert.deepEqual([...new Set(problems)], []);
    });
  }
});
