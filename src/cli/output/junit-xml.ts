/** Formats test cases as JUnit XML. */
import XmlBuilder from 'fast-xml-builder';
import type { ResultKind } from '../../common/verdicts/three-results.ts';
import { formatLine, type Line } from './output.ts';

export interface TestCase {
  readonly suite: string;
  readonly name: string;
  readonly status: ResultKind;
  readonly message: string;
  /** Set for a failure that the user has marked as known. */
  readonly isKnown?: boolean | undefined;
  /** The terminal output for this test case. */
  readonly lines?: readonly Line[];
  readonly ms?: number;
}

export function junitXml(name: string, cases: readonly TestCase[]): string {
  const testsuite = [...Map.groupBy(cases, ({ suite }) => suite)].map(([suite, members]) => ({
    $: totals(suite, members),
    testcase: members.map(caseElement),
  }));
  const options = { format: true, ignoreAttributes: false, attributesGroupName: '$', suppressBooleanAttributes: false };
  return new XmlBuilder(options).build({
    '?xml': { $: { version: '1.0', encoding: 'UTF-8' } },
    testsuites: { $: totals(name, cases), testsuite },
  });
}

function caseElement({ suite, name, status, message, isKnown, lines = [message], ms = 0 }: TestCase): object {
  const body = lines.map(xmlText).join('\n');
  const problem = { $: { message: xmlText(message) }, '#text': body };
  // CI systems show a skipped test as green, which only a known failure may be.
  const results = { passed: { 'system-out': body }, failed: { failure: problem }, undecided: { error: problem } };
  return {
    $: { classname: xmlText(suite), name: xmlText(name), time: seconds(ms) },
    ...(isKnown ? { skipped: problem } : results[status]),
  };
}

function totals(name: string, cases: readonly TestCase[]): object {
  const count = (wanted: ResultKind): number =>
    cases.filter(({ status, isKnown }) => status === wanted && !isKnown).length;
  const skipped = cases.filter(({ isKnown }) => isKnown).length;
  const counts = { tests: cases.length, failures: count('failed'), errors: count('undecided'), skipped };
  return { name: xmlText(name), ...counts, time: seconds(cases.reduce((sum, { ms = 0 }) => sum + ms, 0)) };
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(3);
}

/** XML 1.0 forbids most control characters, lone surrogates, U+FFFE and U+FFFF, even as character references. */
function xmlText(line: Line): string {
  // JUnit reports are often published, so redact even the paths that the terminal shows verbatim.
  return formatLine(typeof line === 'string' ? line : line.verbatim).replace(/[\p{Cs}\ufffe\uffff]/gu, '\ufffd');
}
