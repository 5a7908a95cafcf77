import assert from 'node:assert/strict';
import { describeFault } from '../../../../src/engine/search/descriptions.ts';
import type { PlannedFault } from '../../../../src/engine/search/fault-schedule.ts';

const from = { when: 'crash-point', process: 'coordinator', nth: 3 } as const;

describe('a planned fault in words', () => {
  it('says at which boundary a process dies, and that it comes back', () => {
    const moment = { when: 'other-succeeds', process: 'coordinator', operation: 'reserve', nth: 1 } as const;
    const fault: PlannedFault = { kind: 'kill', target: 'coordinator', from, until: { moment, most: 500 } };
    assert.deepEqual(describeFault(fault), {
      en: "Kill coordinator from when coordinator is at its 3rd boundary between commands until another's reserve succeeds (0.5 s at most), then start it again.",
      'zh-cn':
        'coordinator 到达第 3 个命令边界时，杀死 coordinator，直到另一个客户端的 reserve 成功（最长 0.5 秒），然后重新启动。',
    });
  });

  it('says for how long, where nothing but time ends it', () => {
    assert.deepEqual(describeFault({ kind: 'freeze', target: 'relay', from, until: { most: 400 } }), {
      en: 'Freeze relay for 0.4 s when coordinator is at its 3rd boundary between commands.',
      'zh-cn': 'coordinator 到达第 3 个命令边界时，冻结 relay，持续 0.4 秒。',
    });
  });

  it('says which link between two processes breaks', () => {
    const { en } = describeFault({ kind: 'sever', target: 'coordinator>accounts', from });
    assert.equal(en, "Break coordinator's link to accounts when coordinator is at its 3rd boundary between commands.");
  });
});
