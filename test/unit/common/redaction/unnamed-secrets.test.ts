import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import {
  looksGenerated,
  secretsInSetting,
  secretsInSource,
  withoutNamedLiterals,
} from '../../../../src/common/redaction/unnamed-secrets.ts';

const token = 'madeup7Qm2Xv9Lp4Rt8Zc1';

describe('secrets without a revealing name', () => {
  for (const [encoding, length] of [
    ['base64url', 24],
    ['base64', 40],
    ['hex', 32],
  ]) {
    it(`look generated in at least 98% of random ${encoding} values of ${length} characters`, () => {
      const values = Array.from({ length: 2000 }, (_, i) => hash('sha256', String(i), encoding).slice(0, length));
      assert.ok(values.filter(looksGenerated).length >= 1960);
    });
  }

  it('are found in variables, except in paths and IDs', () => {
    const harmless = {
      PATH: `/nix/store/${token}-node/bin:/usr/bin`,
      PWD: `/tmp/${token}`,
      HOME: 'C:\\Users\\ann',
      USER: 'ann',
      HOSTNAME: 'web-7d9f8b6c5d-x2k4p-a1',
      GITHUB_SHA: hash('sha1', ''),
      PASSWORD_MIN_LENGTH: '12',
    };
    for (const [name, value] of Object.entries(harmless)) assert.deepEqual(secretsInSetting(name, value), []);
    for (const value of [token, `Bearer ${token}`, `https://chat.test/T01/${token}`, `https://${token}@errors.test/1`])
      assert.deepEqual([...new Set(secretsInSetting('PARTNER', value))], [token]);
  });

  it("include a webhook's UUID in source code, but no other UUID", () => {
    const [hook, row] = ['0b1e7c52-9d3a-4f60-8a17-5c2e9f4d6b38', '1c2f8d63-9d3a-4f60-8a17-5c2e9f4d6b38'];
    assert.deepEqual(secretsInSource(`post(base + "/bot/v2/hook/${hook}", "/seats/${row}")`), [hook]);
  });

  it('are masked in source code by the name that they are assigned to', () => {
    assert.equal(
      withoutNamedLiterals(`jwt.sign(a, env.JWT_SECRET ?? 'open-sesame'); apiKey := "sesame"; key = 'stock'`),
      `jwt.sign(a, env.JWT_SECRET ?? '***'); apiKey := "***"; key = 'stock'`,
    );
  });
});
