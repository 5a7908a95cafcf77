import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/common/history/read.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { readsAt } from '../../../webview/views/models/registry-reads.ts';

/** A run in which the leader is partitioned while frozen, and responds to a sync after it resumes. */
const fixture = 'test/fixtures/cap-deposed-leader-sync.jsonl';
const { header, events } = parseHistory(readFileSync(fixture)).history;
const model = new RunModel(header, events);
const [cut] = events.filter((event) => event.type === 'fault' && event.fault === 'cut');
const [, thaw] = events.filter((event) => event.type === 'fault' && event.fault === 'freeze');
const old = cut?.type === 'fault' ? cut.target : '';

describe('the registry reads view', () => {
  it('shows the role that each server reports, including a deposed leader that still acts as leader', () => {
    const before = readsAt(model, (cut?.time ?? 0) - 1)?.members ?? [];
    assert.deepEqual(before.map(({ role }) => role).sort(), ['follower', 'follower', 'leader']);
    assert.equal(before.find(({ role }) => role === 'leader')?.service, old);
    const after = readsAt(model, thaw?.time ?? 0)?.members ?? [];
    assert.deepEqual(after.map(({ role }) => role).sort(), ['follower', 'leader', 'leader']);
    const faults = after.flatMap(({ service, faults }) => (faults.length > 0 ? [[service, ...faults]] : []));
    assert.deepEqual(faults, [[old, 'cut']]);
    const values = new Set(after.filter(({ service }) => service !== old).map(({ value }) => value));
    assert.deepEqual([...values], ['10.0.0.2:8080']);
    assert.equal(after.find(({ service }) => service === old)?.value, '10.0.0.1:8080');
  });

  it("marks stale responses and groups each client's rejected reads", () => {
    const { answers } = readsAt(model, model.end) ?? { answers: [] };
    const outdated = answers.filter((answer) => answer.outdated !== undefined);
    assert.deepEqual(
      outdated.map(({ service, value, role }) => [service, value, role]),
      [[old, '10.0.0.1:8080', 'leader']],
    );
    assert.ok((outdated[0]?.outdated ?? 0) > 0);
    const last = answers.at(-1);
    assert.deepEqual([last?.service, last?.value, last?.outdated], [old, '10.0.0.2:8080', undefined]);
    const refusals = answers.filter(({ value }) => value === undefined);
    assert.ok(refusals.length <= 1);
  });

  it('is absent when no server reports a cluster role', () => {
    const other = parseHistory(readFileSync('test/fixtures/redis-lock-lost-reply-reference.jsonl')).history;
    assert.equal(readsAt(new RunModel(other.header, other.events), 1e12), undefined);
  });
});
