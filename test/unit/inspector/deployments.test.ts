import assert from 'node:assert/strict';
import fc from 'fast-check';
import { hostAndPort, hostOf, parseServerUrl, withoutPassword } from '../../../src/common/inspector/server-url.ts';
import { parseClusterNodes } from '../../../src/servers/redis/topology.ts';

describe('Redis deployments', () => {
  it('reads host names, IPv6 and missing addresses, and skips primaries without slots', () => {
    const reply = [
      'c :0@0 master,fail,noaddr - 0 0 3 disconnected 200-16383',
      'a :7000@17000 myself,master - 0 0 1 connected 0-99 [5->-e]',
      'b ::1:7001@17001,,shard-id=1 master - 0 0 2 connected 100-199',
      'd 127.0.0.1:7003@17003,localhost slave b 0 0 2 connected',
      'e 127.0.0.1:7004@17004 master - 0 0 0 connected [5-<-a]',
    ];
    assert.deepEqual(
      parseClusterNodes(reply.join('\r\n'), 'seed').map(({ primary, replicas }) => [primary, ...replicas]),
      [['seed:7000'], ['[::1]:7001', 'localhost:7003'], ['']],
    );
  });

  it('lists only addresses that lead where they appear to', () => {
    const host = fc.oneof(fc.string(), fc.ipV6(), fc.constantFrom('', 'localhost', 'a\u202eb'));
    const property = fc.property(host, host, fc.nat(70_000), (ip, name, port) => {
      for (const { primary } of parseClusterNodes(`a ${ip}:${port}@1,${name} master - 0 0 1 connected 0`, 'seed'))
        if (primary) assert.equal(hostAndPort(hostOf(primary, '')), primary);
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it("keeps the primaries' password out of a saved URL", () => {
    const url = 'redis://localhost:26379?primaryUser=me&primaryPassword=a%40b';
    assert.equal(parseServerUrl(url).primary?.password, 'a@b');
    assert.equal(withoutPassword(url), 'redis://localhost:26379?primaryUser=me');
  });
});
