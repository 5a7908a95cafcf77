/**
 * Rewording a message must change nothing but the message. Code may show, join, punctuate, measure and shorten a text,
 * and drop one that equals another. It may not search or parse a text, compare it with a literal, or use it as a key.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { type Decision, decisionsOnText } from '../../support/display-text-flow.ts';
import { findFiles } from '../../support/import-graph.ts';

/** Lists files, or declarations as `file#name`, by the reason why they may read text. */
const exemptions: Record<string, readonly string[]> = {
  'Reads the syntax of Markdown or source code, whatever its words are': [
    'src/course/guides/parse-guide.ts',
    'src/course/lessons/line-range.ts#rangeOf',
    'webview/descriptions/scene-question.ts',
    'webview/parts/markdown.ts',
    'webview/shared-page/syntax-highlighting.ts',
  ],
  'Only breaks, measures, shortens or punctuates the text itself': [
    'src/common/platform/wrap-text.ts',
    'src/extension/editor/blamed-line.ts#shortOf',
    'webview/sequence/model/sequence.ts#wordingOf',
    'webview/timeline/row-labels.ts#wrapText',
    'webview/timeline/text-width.ts',
  ],
  'Drops or collapses a text that is already shown word for word': [
    'src/cli/commands/verify.ts#formatClaim',
    'src/common/verdicts/headline.ts#checkerReportOf',
    'src/extension/inspector/editor-annotations.ts#Annotations',
    'webview/sequence/model/app/rows.ts#withoutRepeats',
    'webview/sequence/model/merge-rows.ts#mergeFanOut',
    'webview/sequence/model/priorities.ts#prioritiesOf',
  ],
  'Lists texts alphabetically': ['webview/lesson/prediction.ts#questionCard'],
  'Links to the setting or the manual page that a message names': ['src/extension/ui/notifications.ts#buttonsFor'],
  "Numbers a new scenario's name if the service file already has it": [
    'src/break-my-service/setup/init/requests/scenario.ts#addScenario',
    'src/break-my-service/record/generate.ts',
  ],
};

const covers = (exemption: string, { file, owner }: Decision): boolean =>
  exemption === file || exemption === `${file}#${owner}`;

const helpers = `
  export const idsIn = (words: string) => words.match(/[a-z]+-\\d+/g);
  export function forward(...all: string[]) { return all.map((one) => idsIn(one)); }
  export const truncate = (words: string): string => (words.length > 9 ? words.slice(0, 9) : words);`;

function decisionsIn(code: string): Decision[] {
  const source = `import { forward, idsIn as ids, truncate } from './helpers.ts';\n${code}`;
  return decisionsOnText(new Map(Object.entries({ 'webview/example.ts': source, 'webview/helpers.ts': helpers })));
}

describe('architecture', () => {
  it('bases no decision on display text', () => {
    const files = findFiles('{src,webview}/**/*.ts').filter((file) => !file.endsWith('.d.ts'));
    const found = decisionsOnText(new Map(files.map((file) => [file, readFileSync(join(root, file), 'utf8')])));
    const exempt = Object.values(exemptions).flat();
    const violations = found.filter((one) => !exempt.some((exemption) => covers(exemption, one)));
    const unused = exempt.filter((exemption) => !found.some((one) => covers(exemption, one)));
    assert.deepEqual(
      { violations: violations.map(({ file, line, code }) => `${file}:${line}: ${code}`), unused },
      { violations: [], unused: [] },
    );
  });

  it('detects each way to read display text and to decide on it', () => {
    const examples = [
      "label.en.includes('lock')",
      "label?.['zh-cn'].startsWith('+')",
      'label[language].endsWith(other[language])',
      'label[frame.language].indexOf(id)',
      '/^\\d/.test(label[displayLanguage()] ?? "")',
      "/'(.+)'/.exec(localize(frame, label))",
      "vscode.l10n.t('Open') === 'Open'",
      'label.en === t.states.running',
      'state === frame.t.states.paused',
      "label.en !== 'SELECT'",
      'label.en === id',
      'describe(a).en === describe(b).en',
      "switch (label.en) { case 'OK': }",
      'Number(label.en)',
      'ids.includes(label.en)',
      "label.en.split(' at ')",
      "label.en.split(' ').some((word) => word === id)",
      'reached.has(label.en)',
      'weights[label.en]',
      'label.en in weights',
      "const words = label.en.trim(); words.includes('lock')",
      "let words; words = isLong ? 'a' + label.en : ''; words.includes('lock')",
      "const { en } = label; en.includes('lock')",
      "const { 'zh-cn': zh } = label; zh.includes('锁')",
      'const [id, words] = [key, label.en]; words.includes(id)',
      "labels.some(({ en }) => en.includes('lock'))",
      "labels.map((one) => one.en).join().includes('lock')",
      "const all = []; all.push(label.en); for (const one of all) one.includes('lock')",
      'const keyOf = (row) => row.id + row.label.en; keyOf(a) === keyOf(b)',
      "function keyOf(row) { return row.label.en.replace(/\\d/g, ''); } Map.groupBy(rows, keyOf)",
      "class A { a() { this.#b(label.en); } #b(words) { return words.includes('lock'); } }",
      'ids(verdict.sentence.en)',
      'forward(id, verdict.sentence.en)',
      "truncate(label.en) === 'OK'",
    ];
    assert.deepEqual(
      examples.filter((code) => decisionsIn(code).length !== 1),
      [],
    );
  });

  it('allows code to show, measure, punctuate and deduplicate display text', () => {
    const examples = [
      "text(a.en + ' ' + b.en, [a['zh-cn'], b['zh-cn']].join(''))",
      "label.en ? label.en.length > 40 : label.en === ''",
      "/[.!?]$/.test(label.en) || label['zh-cn'].startsWith('（')",
      "truncate(label.en).replaceAll('*', '').split('\\n')",
      'notes.filter(({ en }) => en !== headlineOf(verdict).en)',
      'new Map(notes.map((note) => [note.en, note]))',
      "const open = localize(label); (await showInformationMessage('', open)) === open",
      "{ const words = label.en; } { const words = sql; words.includes('COMMIT'); }",
      "truncate(label.en); truncate(sql) === 'COMMIT'",
    ];
    assert.deepEqual(
      examples.filter((code) => decisionsIn(code).length > 0),
      [],
    );
  });
});
