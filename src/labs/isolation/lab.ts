import { text } from '../../common/text/text.ts';
import { type BuiltInScene, defineLab, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { challenges } from './challenges.ts';
import { checkBank } from './checker.ts';
import { runOnBoth, type Schedule } from './schedule.ts';
import { bankSearch } from './search.ts';
import { audit, databases, open, processesOn, report, servers, watch, withdraw } from './setup.ts';

const levels = [
  { id: 'read-uncommitted', title: text('read uncommitted', '读未提交') },
  { id: 'read-committed', title: text('read committed', '读已提交') },
  { id: 'repeatable-read', title: text('repeatable read', '可重复读') },
  { id: 'serializable', title: text('serializable', '串行化') },
];
const ids = levels.map(({ id }) => id);
const below = (level: string): string[] => ids.slice(0, ids.indexOf(level));

/** @param failing the levels that fail on at least one database */
function scene(id: string, failing: readonly string[], schedule: Schedule): BuiltInScene {
  const processes = processesOn(...databases);
  return { id, failing, processes, watch, check: checkBank, run: (stage) => runOnBoth(stage, schedule) };
}

const afterRead = { pause: { side: 'after', words: 'account' } } as const;
const bothBefore = (words: string): Omit<Schedule, 'calls'> => ({ pause: { side: 'before', words }, bothPause: true });

export const isolation: Lab = defineLab({
  id: 'isolation',
  track: 'services',
  position: 220,
  services: servers,
  clients: [...levels, { ...referenceClient, file: 'solution.ts' }],
  starter: 'read-uncommitted',
  scenes: [
    scene('dirty-read', below('read-committed'), {
      calls: [withdraw(1, 30), report],
      pause: { side: 'before', words: 'commit' },
      disconnects: true,
    }),
    scene('non-repeatable-read', below('repeatable-read'), { calls: [report, withdraw(1, 30)], ...afterRead }),
    scene('phantom', below('repeatable-read'), { calls: [report, open(3)], ...afterRead }),
    scene('locking-read', below('serializable'), { calls: [audit, withdraw(1, 30)], ...afterRead }),
    scene('lost-update', below('serializable'), {
      calls: [withdraw(1, 30), withdraw(1, 50)],
      ...bothBefore('update account'),
    }),
    scene('write-skew', below('serializable'), {
      calls: [withdraw(1, 150), withdraw(2, 150)],
      ...bothBefore('update account'),
    }),
    scene('gap-lock', ['repeatable-read', 'serializable'], {
      calls: [open(3), open(4)],
      ...bothBefore('insert into account'),
    }),
  ],
  challenges,
  search: bankSearch,
});
