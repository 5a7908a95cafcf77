/** Formats test cases as JUnit XML. */
import type { ResultKind } from '../../common/verdicts/three-results.ts';
import { formatLine, type Line } from './output.ts';

export interface TestCase {
  readonly suite: string;
  readonly name: string;
  readonly status: ResultKind;
  readonly message: string;
  /** The terminal output for this test case. */
  readonly lines?: readonly Line[];
  readonly ms?: number;
}

export function junitXml(name: string, cases: readonly TestCase[]): string {
  const suites = [...Map.groupBy(cases, ({ suite }) => suite)].flatMap(([suite, members]) => [
    `  <testsuite name="${escaped(suite)}" ${totals(members)}>`,
    ...members.flatMap(caseLines),
    '  </testsuite>',
  ]);
  const root = `<testsuites name="${escaped(name)}" ${totals(cases)}>`;
  return ['<?xml version="1.0" encoding="UTF-8"?>', root, ...suites, '</testsuites>', ''].join('\n');
}

function caseLines({ suite, name, status, message, lines = [message], ms = 0 }: TestCase): string[] {
  const body = lines.map(escaped).join('\n');
  // CI systems show a skipped test as green.
  const element = status === 'failed' ? 'failure' : 'error';
  return [
    `    <testcase classname="${escaped(suite)}" name="${escaped(name)}" time="${seconds(ms)}">`,
    status === 'passed'
      ? `      <system-out>${body}</system-out>`
      : `      <${element} message="${escaped(message)}">${body}</${element}>`,
    '    </testcase>',
  ];
}

function totals(cases: readonly TestCase[]): string {
  const count = (wanted: TestCase['status']): number => cases.filter(({ status }) => status === wanted).length;
  const time = seconds(cases.reduce((sum, { ms = 0 }) => sum + ms, 0));
  return `tests="${cases.length}" failures="${count('failed')}" errors="${count('undecided')}" skipped="0" time="${time}"`;
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}

/**
 * Escapes a line. XML 1.0 forbids most control characters, lone surrogates, U+FFFE and U+FFFF, even as character
 * references.
 */
function escaped(line: Line): string {
  // JUnit reports are often published, so redact even the paths that the terminal shows verbatim.
  return formatLine(typeof line === 'string' ? line : line.verbatim)
    .replace(/[\p{Cs}\ufffe\uffff]/gu, '\ufffd')
    .replace(/[<>&"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
