import { SaxesParser } from 'saxes';

interface ParsedCase {
  name: string | undefined;
  status: string;
}

/**
 * Returns the test cases in a JUnit report.
 * @throws Error if the report is not well-formed XML 1.0.
 */
export function junitCases(xml: string): ParsedCase[] {
  const cases: ParsedCase[] = [];
  const parser = new SaxesParser();
  parser.on('opentag', ({ name, attributes }) => {
    const current = cases.at(-1);
    if (name === 'testcase') cases.push({ name: attributes.name, status: 'passed' });
    else if (current && ['failure', 'error', 'skipped'].includes(name)) current.status = name;
  });
  parser.write(xml).close();
  return cases;
}
