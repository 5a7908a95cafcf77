import assert from 'node:assert/strict';
import fc from 'fast-check';
import { proxyFor } from '../../../../src/common/platform/downloads/http-proxy.ts';
import { proxySettings, type SettingScopes } from '../../../../src/extension/settings/raw-settings.ts';

const isDirect = (host: string, NO_PROXY: string): boolean =>
  proxyFor(new URL(`https://${host}`), { HTTPS_PROXY: 'proxy.test', NO_PROXY }) === undefined;

describe('choosing a proxy', () => {
  it('matches NO_PROXY by domain, port, address and range', () => {
    for (const list of ['*', 'corp.test', '.corp.test', '*.corp.test', 'x, CORP.test:443'])
      assert.ok(isDirect('a.corp.test', list), list);
    for (const list of ['', 'orp.test', 'corp.test:80', '10.0.0.0/8']) assert.ok(!isDirect('a.corp.test', list), list);
    assert.deepEqual(
      ['10.0.0.0/8', '10.0.0.0/16', '2.3'].map((list) => isDirect('10.1.2.3', list)),
      [true, false, false],
    );
    for (const list of ['::1', '[::1]:443', '::/64']) assert.ok(isDirect('[::1]', list), list);
  });

  it('finds a host after any malformed entry', () => {
    const entry = fc.oneof(
      fc.string(),
      fc.tuple(fc.oneof(fc.ipV4(), fc.ipV6()), fc.nat()).map((parts) => parts.join('/')),
    );
    fc.assert(
      fc.property(entry, (other) => isDirect('corp.test', `${other},corp.test`)),
      { seed: 1 },
    );
  });

  it("follows the editor's settings, except those of an untrusted workspace", () => {
    const levels: Record<string, SettingScopes> = {
      proxy: { globalValue: 'user', workspaceValue: 'workspace' },
      noProxy: { globalValue: ['corp.test'] },
    };
    assert.deepEqual(
      proxySettings((key) => levels[key], false),
      { url: 'user', bypass: ['corp.test'] },
    );
    assert.equal(proxySettings((key) => levels[key], true)?.url, 'workspace');
    levels.proxySupport = { globalValue: 'off' };
    assert.equal(
      proxySettings((key) => levels[key], true),
      undefined,
    );
  });
});
