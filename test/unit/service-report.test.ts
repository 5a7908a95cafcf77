import assert from 'node:assert/strict';
import { text } from '../../src/common/text/text.ts';
import { serviceReportOf } from '../../src/common/verdicts/service-report.ts';

const result = (search, more = {}) => ({
  notes: [],
  search: { tries: 1, places: [{ trials: [{ outcome: 'holds' }] }], ...search },
  ...more,
});
const found = (damage, line, failed = 2, more = {}) => {
  const verdict = { sentence: text('x', 'x'), line: { file: '/a/shop.js', line }, finding: { damage, proposed: true } };
  return result({ found: true, verdict, playbacks: { of: failed, failed } }, more);
};
const scenario = (name, result) => ({ name, endpoints: name.split('+').map((one) => one[0]), result });
const resultsOf = ({ endpoints }) => endpoints.map(({ name, result }) => `${name} ${result}`);

describe('the report on a service', () => {
  it('merges the findings at one line, and puts the worst damage first', () => {
    const { findings } = serviceReportOf([
      scenario('a', found('values', 1)),
      scenario('b+c', found('amounts', 2)),
      scenario('b', found('amounts', 2)),
    ]);
    assert.deepEqual(
      findings.map(({ source, scenarios }) => [source, scenarios]),
      [
        ['shop.js:2', ['b', 'b+c']],
        ['shop.js:1', ['a']],
      ],
    );
  });

  it('merges the races of two requests at one line only if both have a raced check', () => {
    const race = (request, role) => {
      const { search } = found('values', 1);
      const finding = { statements: [{ op: 1, role, request, text: 'GET user' }] };
      const verdict = { ...search.verdict, guilty: 1, finding };
      return scenario(request, result({ ...search, faults: [{ kind: 'pause' }], verdict }));
    };
    const count = (role) => serviceReportOf([race('a', role), race('b', role)]).findings.length;
    assert.deepEqual([count('missed'), count('fault')], [1, 2]);
  });

  it('passes an endpoint only if each of its operations has scenarios, and all have passed', () => {
    const passed = result({ found: false });
    const scenarios = [scenario('a', passed), scenario('b1', passed), scenario('b2'), scenario('c', passed)];
    const report = serviceReportOf(scenarios, {
      added: [],
      notes: [],
      untested: [{ endpoint: 'c', reason: text('x', 'x') }],
    });
    assert.deepEqual(resultsOf(report), ['b untested', 'c untested', 'a passed']);
  });

  it('does not list a failure that was canceled before its replay', () => {
    const report = serviceReportOf([scenario('a', found('rows', 1, 0, { interrupted: true }))]);
    assert.deepEqual([report.findings, resultsOf(report)], [[], ['a untested']]);
  });
});
