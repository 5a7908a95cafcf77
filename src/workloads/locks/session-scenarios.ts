/** Scripted scenarios for session-based locks, which are released when the holder's session ends. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { text } from '../../protocol/text.ts';
import { type LockSetup, takeTurn } from './lock-scenarios.ts';
import { runUntilStalled } from './stall-detection.ts';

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
export function sessionInDoubt(lock: LockSetup, timeout: number): Scenario {
  const { key, service } = lock;
  const link = `A>${service}`;
  return {
    id: 'session-in-doubt',
    description: text(
      'While waiting for the lock, A gets no response for a full session timeout. It opens a new session while the old one is still alive on the server.',
      'A 排队时，整个会话超时时间内都没收到响应，于是新建了会话，可服务器上的旧会话还没过期。',
    ),
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        await stage.client('B').invoke('acquire', key, 0).done;
        const first = takeTurn(stage, lock, 'A', 1.6 * timeout);
        await queued(stage, key, 'A', 0.2 * timeout);
        const second = takeTurn(stage, lock, 'C', timeout / 10);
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
      }),
  };
}

/**
 * Builds a scenario that disconnects both clients while client A is releasing the lock and client B is waiting. Neither
 * session expires.
 */
export function briefDisconnect(lock: LockSetup, timeout: number): Scenario {
  const { key, service } = lock;
  const links = ['A', 'B'].map((name) => `${name}>${service}`);
  return {
    id: 'disconnect-during-release',
    description: text(
      'A and B are briefly disconnected just as A releases the lock. Neither session expires.',
      'A 正要释放锁时，A 和 B 都掉线了一会儿，但会话都没有过期。',
    ),
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        const a = stage.client('A');
        await a.invoke('acquire', key, 0).done;
        const waiting = takeTurn(stage, lock, 'B', 0);
        await queued(stage, key, 'B', 0.2 * timeout);
        for (const link of links) for (const fault of ['cut', 'sever'] as const) await stage.fault(fault, link);
        const releasing = a.invoke('release', key).done;
        await sleep(stage, 0.2 * timeout);
        for (const link of links) {
          // Drop the connection again before restoring the link. The client may have issued a request before it
          // detected the first disconnect. That request must not reach the server over the new connection.
          await stage.fault('sever', link);
          await stage.heal('cut', link);
        }
        await Promise.all([releasing, waiting]);
      }),
  };
}
