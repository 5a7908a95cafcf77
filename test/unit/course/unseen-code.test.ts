/** The content of code reviews and incidents, and the choices that need no server. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { offeredChoices } from '../../../src/common/course/client-choices.ts';
import { isRightAnswer, reviewsOf, roundOf, studiedLabs } from '../../../src/common/course/code-reviews.ts';
import { nextQuestion } from '../../../src/common/course/interview-questions.ts';
import { languageAt } from '../../../src/common/course/lesson-code.ts';
import { incidentsFolder, labsFolder } from '../../../src/common/platform/package-paths.ts';
import { until } from '../../../src/common/platform/timeouts.ts';
import { defaultAppFaults } from '../../../src/common/protocol/app/cases.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import { starterProject } from '../../../src/course/exercises/starter-code.ts';
import { checkFix, checkRule, serviceFileOf } from '../../../src/course/incidents/checks.ts';
import { incidentLanguages, modelQuery, readIncidents } from '../../../src/course/incidents/incident.ts';
import { progressIn, withProgress } from '../../../src/course/incidents/progress.ts';
import { createProject, faultyLines, givenFiles, projectIn, setAside } from '../../../src/course/incidents/project.ts';
import { knownFailureOf } from '../../../src/course/lessons/known-failures.ts';
import { implementationLine } from '../../../src/extension/editor/implementation-line.ts';
import { labs } from '../../../src/labs/index.ts';
import { filesOf, variantsOf } from '../../support/app/incident-variants.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const catalogue = await catalogueOf(labs);
const reviews = reviewsOf(catalogue);
const incidents = readIncidents(incidentsFolder);

describe('code reviews', () => {
  const sourceOf = ({ file }) => readFileSync(join(labsFolder, file), 'utf8');

  it('has 24, of which at least eight are safe, and each can be stepped through', () => {
    assert.equal(reviews.length, 24);
    assert.ok(reviews.filter(({ review }) => review.safe).length >= 8);
    for (const { lab, review } of reviews) {
      assert.ok(lab.challenges.length > 0, review.id);
      assert.equal(review.scene !== undefined, review.safe, review.id);
      assert.doesNotMatch(review.explanation.en, /\b(prove[nds]|guaranteed)/, review.id);
    }
  });

  it('gives nothing away by a name, a comment or a length', () => {
    for (const [i, language] of ['typescript', 'java'].entries()) {
      const lengths = { true: [], false: [] };
      for (const { review } of reviews) {
        const source = sourceOf(review.marks[i]);
        assert.equal(review.marks[i].language, language);
        assert.match(review.id, /^review-\w{4}$/);
        assert.doesNotMatch(source, /(^|\s)\/[/*]|safe|bug|wrong|naive|broken/im, review.id);
        lengths[review.safe].push(source.split('\n').length);
      }
      const [safe, unsafe] = [lengths.true, lengths.false].map((all) => all.reduce((a, b) => a + b) / all.length);
      assert.ok(Math.abs(safe / unsafe - 1) < 0.1, `${language}: ${safe} and ${unsafe} lines`);
    }
  });

  it('accepts only a marked line of unsafe code, and only the approval of safe code', () => {
    for (const { review } of reviews) {
      for (const marks of review.marks) {
        const lines = sourceOf(marks).split('\n');
        const accepted = lines.filter((_, i) => isRightAnswer(review, marks, i + 1)).length;
        assert.ok(review.safe ? accepted === 0 : accepted > 0 && accepted <= lines.length / 3, marks.file);
        assert.equal(isRightAnswer(review, marks, undefined), review.safe);
      }
    }
  });

  it('accepts the line that its verdict links to, but no line of another file', () => {
    for (const { review } of reviews.filter((one) => !one.review.safe)) {
      for (const marks of review.marks) {
        const marksFirst = (verdict) => isRightAnswer(review, marks, 1, verdict);
        const line = { file: marks.file, line: 1 };
        const other = { ...line, file: 'other.ts' };
        const verdicts = [{ line }, { stack: [other, line] }, { line: other }, { line: { ...line, line: 2 } }];
        assert.deepEqual(verdicts.map(marksFirst), [true, true, false, false], marks.file);
      }
    }
  });

  it('opens at its first line', () => {
    for (const marks of reviews.flatMap(({ review }) => review.marks))
      assert.equal(implementationLine(sourceOf(marks)), 0, marks.file);
  });

  it('stays out of the lessons, and is shown in Java or else in TypeScript', () => {
    for (const { lab, review } of reviews) {
      assert.ok(!offeredChoices(lab).some(({ id }) => id === review.id));
      const shown = ['java', 'go'].map((wanted) =>
        languageAt(lab, { scene: lab.scenes[0].id, client: review.id }, wanted),
      );
      assert.deepEqual(shown, ['java', 'typescript']);
    }
  });

  it("gets the drivers of its lab's Java starter, which only a comment may name", () => {
    const port = sourceOf(reviews.find(({ lab }) => lab.id === 'isolation').review.marks[1]);
    const { files } = starterProject(join(labsFolder, 'isolation/exercise.java'), labsFolder, 'en', port);
    assert.match(files.get('pom.xml'), /mysql-connector-j/);
  });

  it('mixes the studied labs in a round, or else those of the core path', () => {
    const labsOfRound = (hasRun) =>
      roundOf(catalogue, { labs: {} }, studiedLabs(catalogue, hasRun)).map(({ lab }) => lab);
    const first = labsOfRound(() => false);
    assert.deepEqual([new Set(first).size, first.every(({ lesson }) => lesson.core)], [5, true]);
    const studied = labsOfRound(({ id }) => id === 'redis-lock' || id === 'saga').map(({ id }) => id);
    assert.deepEqual(studied.slice(0, 2).sort(), ['redis-lock', 'saga']);
    assert.deepEqual([...new Set(studied)].sort(), ['redis-lock', 'saga']);
  });

  it('has a known failure for unsafe code, in each language', () => {
    for (const { lab, review } of reviews) {
      const built = labs.find(({ id }) => id === lab.id);
      for (const { language, file } of review.marks)
        assert.equal(knownFailureOf(built, review.id, language) === undefined, review.safe, file);
    }
  });

  it('starts a round and the practice queue with a missed review, and takes a known one last', () => {
    const [{ lab, review: missed }, { review: known }] = reviews;
    const learning = { labs: { [lab.id]: { reviews: { [missed.id]: 'missed', [known.id]: 'right' } } } };
    const round = roundOf([lab], learning).map(({ review }) => review);
    assert.deepEqual([round[0], round.at(-1)], [missed, known]);
    const [first, ...rest] = roundOf(
      catalogue,
      learning,
      studiedLabs(catalogue, ({ id }) => id === 'saga'),
    );
    assert.deepEqual([first.review, [...new Set(rest.map((one) => one.lab.id))]], [missed, ['saga']]);
    assert.equal(nextQuestion(catalogue, [], learning, {}).question.review, missed.id);
  });
});

describe('incidents', () => {
  const scratch = scratchFolder();
  const projects = incidents.flatMap((incident) => incidentLanguages.map((one) => projectIn(root, incident, one)));

  it('has six, with a related lab, a rule and all text in both languages', () => {
    assert.equal(incidents.length, 6);
    for (const incident of incidents) {
      const { id, title, ticket, rule, hints, postmortem, lab } = incident;
      const options = rule.options?.map(({ text }) => text) ?? [];
      const { cause, fix, alternatives } = postmortem;
      for (const text of [
        title,
        ...ticket,
        rule.situation,
        ...rule.hints,
        ...options,
        ...hints,
        incident.fixHint,
        cause,
        fix,
        alternatives,
      ])
        assert.ok(text.en && /[\u4e00-\u9fff]/.test(text['zh-cn']), `${id}: ${text.en}`);
      assert.ok(labs.some((one) => one.id === lab) && (rule.options ?? modelQuery(incident)), id);
      const symptoms = [id, title.en, ...ticket.map(({ en }) => en)].join(' ');
      assert.doesNotMatch(symptoms, /\b(locks?|deadlock|cache|transaction|race|commit|outbox|idempoten\w+|timeout)\b/i);
    }
  });

  it('names every scenario, step and invariant in Chinese', () => {
    for (const { service, ordinary } of readIncidents(incidentsFolder, 'zh-cn')) {
      for (const { name } of ordinary.filter((step) => 'name' in step)) assert.match(name, /[\u4e00-\u9fff]/);
      for (const [name, { noRows, responses = {}, after = [] }] of Object.entries(service.scenarios)) {
        const names = [name, ...Object.keys({ ...noRows, ...responses }), ...after.flatMap((step) => step.name ?? [])];
        for (const one of names) assert.match(one, /[\u4e00-\u9fff]/);
      }
    }
  });

  it('has a valid service file, faulty lines, two fixes and a cheat for each project', () => {
    for (const project of projects) {
      const { incident, language, folder } = project;
      parseApp(root, { file: folder, json: JSON.stringify(serviceFileOf(project)) });
      const paths = Object.keys(incident.cause[language]);
      assert.ok(
        paths.length > 0 && paths.every((path) => faultyLines(project, path, givenFiles(project).get(path)).length),
      );
      const variants = variantsOf(project).map((variant) => JSON.stringify([...filesOf(project, variant)]));
      assert.equal(new Set(variants).size, variants.length, folder);
    }
    assert.ok(projects.filter((project) => variantsOf(project).includes('first-fix')).length >= 4);
  });

  it('shows no project the code at fault in another incident', () => {
    for (const project of projects) {
      const others = incidents.filter((one) => one !== project.incident);
      const theirs = others.flatMap(({ cause }) => Object.keys(cause[project.language]));
      // Helpers for locks belong to every project.
      const shown = theirs.filter((path) => givenFiles(project).has(path) && !/Locks|redis/.test(path));
      assert.deepEqual(shown, [], project.folder);
    }
  });

  it('finds the faulty line after edits above it, and with Windows line endings', () => {
    const [project] = projects;
    const [path] = Object.keys(project.incident.cause[project.language]);
    const source = givenFiles(project).get(path);
    const moved = faultyLines(project, path, `// A note\n\n${source}`.replaceAll('\n', '\r\n'));
    assert.deepEqual(
      moved,
      faultyLines(project, path, source).map((line) => line + 2),
    );
  });

  it('finds a faulty line that the learner has rewritten, but not one that they added elsewhere', () => {
    const project = projectIn(root, incidents[0], 'javascript');
    const path = 'src/guest-passes.mjs';
    const source = givenFiles(project).get(path);
    const edited = `${source.replace(/guest-pass:\$\{email/, '$&.toLowerCase()')}logError(error);\n`;
    assert.notEqual(edited.indexOf('toLowerCase'), -1);
    assert.deepEqual(faultyLines(project, path, edited), faultyLines(project, path, source));
  });

  it('tests a fix with every default fault, and then with ordinary requests', () => {
    for (const project of projects) {
      const { config } = parseApp(root, { file: project.folder, json: JSON.stringify(serviceFileOf(project)) });
      const faults = Object.values(config.scenarios).map((one) => one.faults);
      assert.deepEqual(faults, [...faults.slice(1).map(() => defaultAppFaults), []]);
      assert.ok(config.secondFaults && !config.written.has('skipTime'));
    }
  });

  it('keeps the progress of each language apart, also in an entry without a language', () => {
    const [java, javascript] = projects;
    const { id } = java.incident;
    const saved = { step: 'postmortem', solved: true, failure: { history: '/a', language: 'java' } };
    const released = { labs: {}, incidents: { [id]: saved } };
    assert.deepEqual([progressIn(released, java), progressIn(released, javascript)], [saved, {}]);
    const changed = withProgress(withProgress(released, javascript, { step: 'rule' }), java, {});
    assert.deepEqual([progressIn(changed, java), progressIn(changed, javascript)], [{}, { step: 'rule' }]);
    assert.equal(changed.incidents[id].solved, true);
    const solved = withProgress({ labs: {} }, javascript, { step: 'postmortem', solved: true });
    assert.deepEqual([solved.incidents[id].solved, progressIn(solved, java).step], [true, undefined]);
  });

  it('replays the known failure before it searches a fix or the original code, but not the correct project', async () => {
    for (const project of readIncidents(incidentsFolder, 'zh-cn').flatMap((incident) =>
      incidentLanguages.map((one) => projectIn(scratch.path('.'), incident, one)),
    )) {
      const replayed = [];
      const search = async (_file, [first], known) => {
        replayed.push(known && known.scenario === first && known.faults.length > 0);
        return [{ search: { found: true, verdict: { finding: { invariant: 'rule' } } } }];
      };
      await checkFix(project, search);
      await checkRule(project, { name: 'rule', noRows: 'SELECT 1' }, { given: search, correct: search });
      assert.deepEqual(replayed, [true, true, undefined], project.folder);
    }
  });

  it('is not solved while a scenario has no result', async () => {
    assert.equal((await checkFix(projects[0], async () => [])).outcome, 'incomplete');
  });

  it('leaves no folder when a check is killed @posix', async () => {
    const env = { ...process.env, TMPDIR: scratch.path('tmp'), DISTRIBUTED_LAB_CACHE: scratch.path('cache') };
    mkdirSync(env.TMPDIR);
    const script = join(import.meta.dirname, '../../support/killed-incident-check.ts');
    assert.equal(spawnSync(process.execPath, [script], { env }).signal, 'SIGKILL');
    await until(() => readdirSync(scratch.path('cache/run')).length === 0, { pause: 20, limit: 30_000 });
    assert.deepEqual(readdirSync(env.TMPDIR), []);
  });

  it('never overwrites a project, and keeps every version that a restart sets aside', async () => {
    const project = projectIn(scratch.path('.'), incidents[0], 'java');
    const schema = (folder) => join(folder, 'schema.sql');
    const kept = [];
    for (const edit of ['first', 'second']) {
      assert.equal(await createProject(project, 'zh-cn'), true);
      assert.ok(readFileSync(join(project.folder, 'TICKET.md'), 'utf8').includes(incidents[0].ticket[0]['zh-cn']));
      writeFileSync(schema(project.folder), edit);
      assert.equal(await createProject(project, 'en'), false);
      kept.push(await setAside(scratch.path('.'), project));
    }
    assert.deepEqual(
      kept.map((folder) => readFileSync(schema(folder), 'utf8')),
      ['first', 'second'],
    );
  });

  it('is listed and created by dlab, which sends no traffic outside a sandbox', function () {
    this.timeout(60_000);
    const dlab = (...args) => {
      const options = { cwd: scratch.path('.'), encoding: 'utf8' } as const;
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        [join(root, 'src/cli/main.ts'), 'incident', '--json', ...args],
        options,
      );
      return {
        status,
        lines: (stdout || stderr)
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line)),
      };
    };
    const ids = incidents.map(({ id }) => id);
    assert.deepEqual(
      dlab().lines.map(({ incident }) => incident),
      ids,
    );
    assert.equal(dlab(ids[0]).status, 2);
    const { status, lines } = dlab(ids[0], '--language', 'javascript');
    assert.deepEqual([status, lines[0].created, lines[0].folder], [0, true, scratch.path(`${ids[0]}-javascript`)]);
    assert.equal(dlab(ids[0], '--traffic').lines[0].code, 'no-sandbox');
  });
});
