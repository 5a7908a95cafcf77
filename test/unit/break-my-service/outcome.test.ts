import assert from 'node:assert/strict';
import fc from 'fast-check';
import { withOutcome } from '../../../src/break-my-service/deploy/traffic/outcome.ts';
import { select } from '../../../src/break-my-service/deploy/traffic/response.ts';
import { parseExact, stringifyExact } from '../../../src/break-my-service/setup/service-file/exact-json.ts';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { expand, expandJson } from '../../../src/break-my-service/setup/service-file/variables.ts';
import { variable } from '../../support/app/fixture-service.ts';

const response = (body, status = 200) => ({ status, headers: {}, body });

describe('an outcome in the response body', () => {
  const code = { success: { '$.code': [0, 200] } };
  const listed = { success: { '$.errno': 0 }, serverError: { '$.errno': [502, 9000] } };
  const graphQl = { success: { '$.errors': null, '$.data.pay.errorCode': null } };
  for (const [rule, body, status, afterLostReply = status] of [
    [code, '{"code":0}', 200],
    [code, '{"code":"200"}', 200],
    [code, '{"code":401}', 401],
    [code, '{"code":500}', 500],
    [code, '{"code":10086}', 400, 500],
    [code, '{"code":null}', 400, 500],
    [code, '{"id":1}', 200],
    [code, '<html>', 200],
    [listed, '{"errno":501}', 400],
    [listed, '{"errno":502}', 502],
    [listed, '{"errno":9000}', 500],
    [listed, '{"errno":740}', 400],
    [graphQl, '{"data":{"pay":{"id":1}}}', 200],
    [graphQl, '{"errors":[]}', 200],
    [graphQl, '{"errors":[{"message":"no"}]}', 400, 500],
    [graphQl, '{"data":{"pay":{"errorCode":"DECLINED"}}}', 400, 500],
  ]) {
    it(`counts ${body} as ${status}`, () => {
      const statuses = [false, true].map((lostReply) => withOutcome(response(body), rule, lostReply).status);
      assert.deepEqual(statuses, [status, afterLostReply]);
    });
  }

  it('never overrides an HTTP error', () => {
    assert.equal(withOutcome(response('{"code":0}', 503), code).status, 503);
    assert.equal(withOutcome(response('{"code":401}', 503), code).status, 503);
  });
});

describe('64-bit integers', () => {
  it('keep their digits from a response to a path and a body', () =>
    fc.assert(
      fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n }), fc.json(), (id, json) => {
        const other = JSON.stringify(JSON.parse(json));
        const body = `{"id":${id},"text":"\\"${id}","other":${other}}`;
        assert.equal(stringifyExact(parseExact(body)), body);
        const saved = { id: select(response(body), '$.id') };
        assert.equal(expand(`/${variable('id')}`, saved), `/${id}`);
        assert.equal(stringifyExact(expandJson([variable('id')], saved)), `[${id}]`);
      }),
      { seed: 64 },
    ));

  it('keep their digits in a service file', () => {
    const request = '{"send":"POST /a","json":{"id":677517561797017601},"headers":{"User":677517561797017603}}';
    const json = `{"start":"a","servers":["redis"],"scenarios":{"a":{"together":[${request}]}}}`;
    const [parsed] = parseApp('/', { file: 'app.json', json }).config.scenarios.a.together;
    assert.equal(stringifyExact(expandJson(parsed, {})), request);
  });
});
