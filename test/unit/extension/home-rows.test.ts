import assert from 'node:assert/strict';
import { learnedScenes, lessonSteps } from '../../../src/common/course/lesson-steps.ts';
import { incidentsFolder } from '../../../src/common/platform/package-paths.ts';
import type { Learning } from '../../../src/common/protocol/lesson-progress.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import { readIncidents } from '../../../src/course/incidents/incident.ts';
import { type SceneResult, WindowSession } from '../../../src/extension/labs/window-session.ts';
import { homeRows, type Row } from '../../../src/extension/views/home-rows.ts';
import { labs as definitions } from '../../../src/labs/index.ts';

const labs = await catalogueOf(definitions);
const incidents = readIncidents(incidentsFolder);
const [redisLock] = labs;
const scenes = redisLock.scenes.map(({ id }) => id);

function row(id: string, learning: Partial<Learning> = {}, run: readonly string[] = [], client = 'naive'): Row {
  const results = run.map((scene): SceneResult => ({ scene, client, outcome: 'violated', expected: true }));
  const session = new WindowSession({ 'redis-lock': results });
  const flat = (rows: Row[]): Row[] => rows.flatMap((one) => [one, ...flat(one.children?.() ?? [])]);
  const all = flat(
    homeRows({ labs, started: [], broken: [], incidents, session, learning: { labs: {}, ...learning } }),
  );
  assert.equal(new Set(all.map((one) => one.id)).size, all.length, 'row IDs must be unique');
  return all.find((one) => one.id === id) ?? assert.fail(`no row ${id}`);
}

describe('the rows of the Home view', () => {
  it('start a new learner on the core path, and continue without changing the path', () => {
    assert.deepEqual(row('first').target, { lab: 'redis-lock', corePath: true });
    assert.deepEqual(row('first', { lastLab: 'saga' }).target, { lab: 'saga' });
    assert.equal(row('first', { lastLab: 'deleted' }).label.en, 'Start here');
    assert.equal(row('core/saga').target?.corePath, true);
    assert.equal(row('transactions/saga').target?.corePath, false);
  });

  it('continue a practice page that has a title', () => {
    const first = (practice) =>
      homeRows({
        labs,
        started: [],
        broken: [],
        incidents,
        session: new WindowSession(),
        learning: { labs: {} },
        practice,
      })[0];
    const reopening = { command: 'reopen', target: { incident: incidents[0].id } };
    assert.equal(first(reopening).label.en, 'Start here');
    const { label, command, target } = first({ ...reopening, title: incidents[0].title });
    assert.deepEqual({ label: label.en, command, target }, { label: 'Continue', ...reopening });
  });

  it('end the core path with an incident and a recording, and count solved incidents and reviews', () => {
    const [{ id }, other] = incidents;
    const reviews = { [redisLock.reviews[0].id]: 'right', [redisLock.reviews[1].id]: 'missed' } as const;
    const learning = {
      labs: { 'redis-lock': { reviews } },
      incidents: { [id]: { solved: true }, [other.id]: { step: 'rule' } },
    };
    assert.deepEqual(
      row('core')
        .children()
        .slice(-2)
        .map(({ target }) => target),
      [{ incident: id }, { isSample: true }],
    );
    assert.equal(row('core/record', { hasRecorded: true }).icon?.id, 'pass');
    assert.deepEqual(
      ['core', 'incidents', `incidents/${other.id}`, 'reviews', 'questions'].map(
        (one) => row(one, learning).description.en,
      ),
      ['1/8 done · about 2.5 h', '1/6 solved', 'in progress', '1/24 right · 1 missed', '1 to review'],
    );
  });

  it("show the core path's duration, and a lab's order and prerequisites", () => {
    assert.equal(row('core').description?.en, '0/8 done · about 2.5 h');
    const { label, description, spoken } = row('core/lease-pause');
    assert.match(`${label.en} ${description?.en}`, /^2\. Fencing tokens \d+ min · after 1$/);
    assert.match(spoken?.en ?? '', /Take first: Redis lock$/);
  });

  it('count each scene that ran outside a lesson once', () => {
    assert.equal(row('core/redis-lock').icon?.id, 'circle-outline');
    assert.match(row('core/redis-lock', {}, [scenes[0], scenes[0]]).description?.['zh-cn'] ?? '', /^1\/4 · \d+ 分钟$/);
    assert.equal(row('core/redis-lock', {}, scenes).icon?.id, 'pass');
    assert.equal(row('core/redis-lock', {}, scenes, 'mine').icon?.id, 'circle-outline');
  });

  it('complete a lesson after its last fix, but not after a jump to the recap', () => {
    const icon = (done: string[], run: string[]): string | undefined =>
      row('core/redis-lock', { labs: { 'redis-lock': { step: 'idea', done } } }, run).icon?.id;
    const steps = lessonSteps(redisLock).flatMap(({ id, scene }) => (scene ? id : []));
    assert.equal(icon(steps, []), 'pass');
    assert.equal(icon(steps.slice(0, -1), scenes), 'circle-filled');
    assert.equal(icon(['recap'], []), 'circle-filled');
    const failures = [...scenes.map((id) => `scene:${id}`), 'recap'];
    const { description } = row('core/redis-lock', { labs: { 'redis-lock': { done: failures } } }, scenes);
    assert.equal(icon(failures, scenes), 'circle-filled');
    assert.match(description.en, new RegExp(`^${learnedScenes(redisLock, { done: failures }).length}/4 `));
  });

  it('list each challenge with its best result', () => {
    const id = 'core/redis-lock/challenges/two-holders';
    assert.deepEqual(row(id).target, { lab: 'redis-lock', challenge: 'two-holders' });
    const solved = row(id, { labs: { 'redis-lock': { challenges: { 'two-holders': { best: 9 } } } } });
    assert.match(`${solved.icon?.id} ${solved.description?.en}`, /^pass solved in 9 moves · shortest known: \d$/);
    for (const lab of labs) {
      const steps = lessonSteps(lab).filter(({ kind }) => kind === 'challenge');
      assert.equal(steps.length, lab.challenges?.length ?? 0, `a challenge of ${lab.id} follows no scene`);
    }
  });

  it('count the cards and wrong predictions to review', () => {
    const progress = { card: 'review', predictions: { 'wrong-release': { chosen: 0, answer: 1 } } } as const;
    assert.equal(row('questions', { labs: { 'redis-lock': progress } }).description?.en, '2 to review');
  });
});
