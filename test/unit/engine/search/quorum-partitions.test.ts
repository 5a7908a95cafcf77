import assert from 'node:assert/strict';
import { partitionsOf, systematicCount } from '../../../../src/engine/search/partitions.ts';

const servers = ['1', '2', '3', '4', '5'];
const links = ['A', 'B'].flatMap((client) => servers.map((server) => `${client}>${server}`));
const plan = { links, until: { most: 100 }, quorum: true };
const planned = partitionsOf(plan, []).map(({ kind, target, also = [] }) => ({ kind, targets: [target, ...also] }));

describe('partitions of a quorum', () => {
  it('plans each subset of two or more links once, up to a renaming of the servers', () => {
    const shapeOf = (cut: readonly string[]): string =>
      servers
        .map((server) => `${cut.includes(`A>${server}`)} ${cut.includes(`B>${server}`)}`)
        .sort()
        .join();
    const subsets = Array.from({ length: 1024 }, (_, bits) => links.filter((_, i) => bits & (1 << i)));
    assert.deepEqual(
      planned.flatMap(({ kind, targets }) => (kind === 'cut' ? shapeOf(targets) : [])).sort(),
      [...new Set(subsets.filter(({ length }) => length > 1).map(shapeOf))].sort(),
    );
  });

  it('always tests a crashed minority, a crashed majority and a split between the clients', () => {
    const always = planned.slice(0, systematicCount(plan)).map(({ kind, targets }) => `${kind} ${targets}`);
    for (const one of ['kill 4,5', 'kill 3,4,5', 'cut A>1,A>2,A>3,B>4,B>5']) assert.ok(always.includes(one), one);
  });
});
