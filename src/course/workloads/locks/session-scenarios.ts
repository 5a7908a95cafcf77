/** Scripted scenarios for session-based locks, which are released when the holder's session ends. */
import { setTimeout as delay } from 'node:timers/promises';
import { text } from '../../../common/text/text.ts';
import type { Scenario } from '../../../engine/search/scenario.ts';
import type { Stage } from '../../../engine/stage/stage.ts';
import { type LockSetup, LockTurns } from './lock-turns.ts';

const sleep = ({ signal }: Stage, ms: number): Promise<void> => delay(ms, undefined, { signal });

/**
 * Waits up to `ms` milliseconds for the client to join the lock queue. The timeout is needed because not every lock has
 * a queue.
 */
function queued(stage: Stage, key: string, name: string, ms: number): Promise<unknown> {
  return Promise.race([stage.queued(key, name).catch(() => {}), sleep(stage, ms)]);
}

/**
 * Builds a scenario in which client A treats its session as expired while the session is still alive on the server. To
 * create this mismatch, the scenario starts blocking responses some time before it blocks requests. When client A
 * abandons the session, its old znode is at the head of the queue, directly ahead of client C.
 */
export function sessionInDoubt(lock: LockSetup): Scenario {
  const { key, service, expiry: timeout } = lock;
  const link = `A>${service}`;
  return {
    id: 'session-in-doubt',
    description: text(
      'While waiting for the lock, A gets no response for a full session timeout. It opens a new session while the old one is still alive on the server.',
      'A 排队时，整个会话超时时间内都没收到响应，于是新建了会话，可服务器上的旧会话还没过期。',
    ),
    async run(stage) {
      const turns = new LockTurns(stage, lock);
      await stage.client('B').invoke('acquire', key, 0).done;
      const first = turns.take('A', () => 1.6 * timeout);
      await queued(stage, key, 'A', 0.2 * timeout);
      const second = turns.take('C', () => timeout / 10);
      await queued(stage, key, 'C', 0.2 * timeout);
      await stage.fault('hold', link);
      const released = stage.client('B').invoke('release', key).done;
      // Client A reconnects after two-thirds of the session timeout. Let the reconnect request through, but block the
      // later request to close the session.
      await sleep(stage, 0.75 * timeout);
      await stage.fault('cut', link);
      await sleep(stage, 0.3 * timeout);
      await stage.fault('sever', link);
      for (const fault of ['cut', 'hold'] as const) await stage.heal(fault, link);
      await Promise.all([first, second, released]);
    },
  };
}
