import assert from 'node:assert/strict';
import { describeFault } from '../../../../src/engine/search/descriptions.ts';
import type { PlannedFault } from '../../../../src/engine/search/fault-schedule.ts';

const from = { when: 'crash-point', process: 'coordinator', nth: 3 } as const;

describe('the description of a planned fault', () => {
  it('names the command boundary at which a process is killed, and mentions the restart', () => {
    const moment = { when: 'other-succeeds', process: 'coordinator', operation: 'reserve', nth: 1 } as const;
    const fault: PlannedFault = { kind: 'kill', target: 'coordinator', from, until: { moment, most: 500 } };
    assert.deepEqual(describeFault(fault), {
      en: "When coordinator reaches its 3rd command boundary, kill coordinator and leave it down until another client's reserve() succeeds (at most 0.5 s), then restart it.",
      'zh-cn':
        'coordinator 到达第 3 个命令边界时，杀死 coordinator，直到另一个客户端的 reserve 成功（最长 0.5 秒），然后重新启动。',
    });
  });

  it('gives the duration of a fault that ends after a fixed time', () => {
    assert.deepEqual(describeFault({ kind: 'freeze', target: 'relay', from, until: { most: 400 } }), {
      en: 'When coordinator reaches its 3rd command boundary, freeze relay for 0.4 s.',
      'zh-cn': 'coordinator 到达第 3 个命令边界时，冻结 relay，持续 0.4 秒。',
    });
  });

  it('names the link that is reset between two processes', () => {
    const { en } = describeFault({ kind: 'sever', target: 'coordinator>accounts', from });
    assert.equal(en, "When coordinator reaches its 3rd command boundary, reset coordinator's link to accounts.");
  });
});
