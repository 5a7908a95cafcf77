/** The addresses here are only text. Nothing connects to them. */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import { environmentProblems } from '../../../src/break-my-service/setup/service-file/consistency.ts';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { parseServiceUrl } from '../../../src/break-my-service/setup/service-file/server-addresses.ts';
import { resetRequest } from '../../../src/break-my-service/setup/service-file/services.ts';
import { variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const start = 'node server.js';
const together = [{ send: 'GET /' }];
const urls = (...names) => Object.fromEntries(names.map((name) => [name, variable(`${name}.url`)]));

describe('the services of a service file', () => {
  const folder = scratchFolder();
  const parse = (services, rest = {}) =>
    parseApp(folder.path('.'), {
      file: 'app.json',
      json: JSON.stringify({ start, services, scenarios: { one: { together } }, ...rest }),
    });

  it('orders them by their own references, and then by the inherited ones', () => {
    const services = { d: { start }, c: { start, env: urls('b', 'c') }, b: { start }, a: { start, helper: true } };
    assert.deepEqual(parse(services, { env: urls('c', 'b') }).config.startOrder, ['a', 'b', 'c', 'd']);
  });

  it('explains mistakes', () => {
    const step = { send: 'GET /', service: 'y' };
    for (const [services, expected, rest] of [
      ...['A', 'worker-2', 'spare', 'postgres', 'count', 'calls'].map((name) => [{ [name]: { start } }, /reserved/]),
      [{ 'a.b': { start } }, /not a valid name/],
      [{ x: {} }, /exactly one of/],
      [{ x: { start, url: 'http://localhost:7001' } }, /exactly one of/],
      [{ x: { start, env: urls('y') }, y: { start, env: urls('z') }, z: { start, env: urls('y') } }, /y → z → y/],
      [{ x: { start, env: urls('y') } }, /y\.url} is not defined/],
      [{ x: { start, env: { DB: 'postgres://localhost:7001/shop' } } }, /could change real data/],
      [{ x: { url: 'http://localhost:7001@pay.invalid' } }, /loopback address, but its host is pay\.invalid/],
      [{ x: { url: 'localhost:7001' } }, /needs a scheme/],
      [{ x: { url: 'tcp://localhost:3306', helper: true } }, /belongs to a database/],
      [{ x: { url: 'https://localhost:7001', reset: 'POST /reset' } }, /over HTTPS/],
      [{ x: { helper: true, reset: 'POST /reset' } }, /has no address/],
      [{ x: { helper: true, faults: ['crash'] } }, /cannot be used with "helper"/],
      [{ x: { start } }, /no entry "y"/, { scenarios: { one: { together, after: [step] } } }],
      [{ y: { start } }, /allowed only in "before"/, { scenarios: { one: { together: [step] } } }],
    ])
      assert.throws(() => parse(services, rest), expected);
  });

  it('checks environment variables only when a session starts', () => {
    const value = variable('env:DLAB_TEST_VALUE');
    for (const [service, inherited, expected] of [
      [{ url: value }, undefined, /DLAB_TEST_VALUE is not set/],
      [{ url: value }, 'https://ann:madeup987@pay.invalid/v1', /its host is pay\.invalid$/],
      [{ start, env: { DB: value } }, 'postgres://localhost:7001/shop', /could change real data/],
    ]) {
      const app = parse({ x: service });
      if (inherited) process.env.DLAB_TEST_VALUE = inherited;
      const [problem] = environmentProblems(app);
      delete process.env.DLAB_TEST_VALUE;
      assert.match(problem[1].en, expected);
    }
  });

  it('tells a reset request from a command with an absolute path', () => {
    assert.equal(resetRequest({ reset: 'DELETE /all' }), 'DELETE /all');
    assert.equal(resetRequest({ reset: 'node /opt/purge.js' }), undefined);
  });

  it('never lets the rest of a url change the address of a link', () => {
    const parts = fc.array(fc.constantFrom('localhost', 'a', ':7001', '[::1]', ...'@/\\?#: '), { maxLength: 7 });
    const property = fc.property(parts, (list) => {
      const url = parseServiceUrl(`http://${list.join('')}`);
      return !url || new URL(`${url.prefix}127.0.0.1:9${url.suffix}`).host === '127.0.0.1:9';
    });
    fc.assert(property, { seed: 1, numRuns: 2000 });
  });
});
