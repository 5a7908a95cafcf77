/** The situations that a lock's search must reach. Each names its inputs in `lock-workload.ts`. */
import type { FaultKind } from '../../../common/faults/faults.ts';
import { text } from '../../../common/text/text.ts';
import { hasEffect, type InjectionPoint } from '../../../engine/search/injection-points.ts';
import type { Moment, Situation } from '../../../engine/search/workload/situations.ts';
import type { LockSetup } from './lock-turns.ts';
import type { Request, State } from './model.ts';

type Occurs = Situation<State, Request>['occurs'];

const meets =
  (name: Request['name'], kind: FaultKind) =>
  ({ request, faults }: Moment<State, Request>): boolean =>
    request.name === name && faults.some((fault) => fault.kind === kind);
const acquires = ({ process, during, background }: InjectionPoint): boolean =>
  process === 'A' && during === 'acquire' && !background;
const isCutOffAtWork: Occurs = (_, run) =>
  run.named('work').some((work) => run.faultsDuring(work).some(({ kind, from }) => kind === 'cut' && from > work.from));
const losesLateResponse: Occurs = ({ request, operation: { process, args, to = Infinity } }, run) => {
  const release = run.named('release').find((one) => one.process === process && one.from > to);
  if (request.name !== 'acquire' || !release || release.from < to + Number(args) * 1e6) return false;
  return run.faultsDuring(release).some(({ kind }) => kind === 'hold');
};
/** Some client had asked for the lock earlier, and had not begun to release it. */
const crashesInQueue: Occurs = ({ request, from, faults }, run) => {
  const count = (name: string, time: number): number => run.named(name).filter((one) => one.from < time).length;
  const crash = faults.find(({ kind }) => kind === 'kill');
  return request.name === 'acquire' && crash !== undefined && count('acquire', from) > count('release', crash.from);
};
const losesResponseAfterTurn: Occurs = (one, run) =>
  meets('acquire', 'hold')(one) &&
  run.named('release').some(({ process, from }) => process === one.operation.process && from < one.from);

/** @param leases The leases that one client requests in turn, in milliseconds. */
export function lockSituations(lock: LockSetup, leases: readonly number[]): Record<string, Situation<State, Request>> {
  const { services, lease, expiry, writes, renews, wakes } = lock;
  const lostResponse = { id: 'hold:discard-once', until: { replies: 1, most: expiry } } as const;
  const minority = services.slice(Math.floor(services.length / 2) + 1);
  return {
    ...(lease > 0 && {
      leases: {
        description: text('One client requests leases of different lengths.', '同一个客户端先后请求不同长度的租约。'),
        during: [...leases, lease].map((ms) => [`lease-${ms}`]),
        occurs: ({ operation }) => operation.args === leases.at(-1),
      },
      'mixed-leases': {
        description: text('Clients that request different leases compete.', '请求不同租约的客户端争夺同一把锁。'),
        during: [['usualLease', 'tripleLease', 'usualLease']],
        occurs: ({ operation, meanwhile }) => operation.args === 3 * lease && meanwhile.length > 0,
      },
    }),
    ...(lease > 0 &&
      !writes &&
      minority.length === 0 && {
        'late-release': {
          description: text('A release after the end of the lease loses a response.', '租约结束后的释放丢失了响应。'),
          during: [['slow']],
          faults: [lostResponse, { id: 'cut:refuse', until: { tries: 40, most: expiry } }],
          at: ({ during }) => during === 'release',
          occurs: losesLateResponse,
        },
      }),
    ...(lease === 0 && {
      'waiter-crashes': {
        description: text('A client crashes while it waits behind another.', '客户端排在别人后面等待时宕机。'),
        during: [['ordinary', 'ordinary', 'ordinary']],
        faults: [{ id: 'kill' }],
        at: (point) => point.process === 'B' && hasEffect(point),
        occurs: crashesInQueue,
      },
      'second-turn': {
        description: text(
          'A client that has held the lock before asks for it again, and loses a response.',
          '持有过锁的客户端再次加锁时丢失了响应。',
        ),
        before: [['again']],
        during: [['again', 'ordinary']],
        faults: [lostResponse],
        at: (point) => acquires(point) && hasEffect(point),
        occurs: losesResponseAfterTurn,
      },
    }),
    ...(minority.length > 0 && {
      minority: {
        description: text('A lock expires on a majority of the masters first.', '锁先在多数节点上过期。'),
        during: [['expiring']],
        faults: [{ id: 'cut:short', servers: () => minority, until: { most: 0.75 * lease } }],
        at: (point) => acquires(point) && hasEffect(point) && point.service === minority.at(-1),
        occurs: meets('acquire', 'cut'),
      },
      'two-majorities': {
        description: text('The holder and a waiter reach different masters.', '持有者和等待者能连上的节点不同。'),
        during: [['nearMajority', 'farMajority']],
        occurs: ({ operation }, run) => operation.args === 3 * lease && run.faultsOf('cut').length === 3,
      },
    }),
    ...(wakes && {
      'shorter-lease': {
        description: text('A client is handed a shorter lease, and crashes.', '客户端接手较短的租约后宕机。'),
        during: [['longestLease', 'crashing', 'usualLease']],
        occurs: (_, run) => run.faultsOf('kill').length > 0 && run.named('acquire')[0]?.args !== lease,
      },
      'second-waiter': {
        description: text('The lock expires while the first waiter is paused.', '第一个等待者停顿期间，锁过期了。'),
        during: [['slow', 'usualLease', 'tripleLease']],
        faults: [{ id: 'freeze:short', until: { most: 1.25 * lease } }],
        at: (point) => point.process === 'B' && hasEffect(point),
        occurs: (one) =>
          meets('acquire', 'freeze')(one) && one.meanwhile.some(({ operation }) => operation.args === 3 * lease),
      },
    }),
    ...(renews && {
      recovered: {
        description: text('The response that grants the lock for a long task is lost.', '长任务加锁成功的响应丢失。'),
        during: [['long']],
        faults: [lostResponse],
        at: (point) => acquires(point) && hasEffect(point),
        occurs: meets('acquire', 'hold'),
      },
      renewed: {
        description: text('A holder is cut off after several renewals.', '持有者续租数次之后断网。'),
        during: [['renewed']],
        faults: [{ id: 'cut:long', nth: 6, until: { most: 2 * expiry } }],
        at: ({ background }) => background === true,
        occurs: isCutOffAtWork,
      },
    }),
    ...(writes && {
      skewed: {
        description: text('A holder whose clock is ahead loses the lock.', '时钟偏快的持有者失去了锁。'),
        during: [['skewed', 'ordinary']],
        faults: ['freeze:long', 'freeze:failover'],
        at: acquires,
        occurs: meets('acquire', 'freeze'),
      },
      'unconfirmed-write': {
        description: text('The store accepts a write, but its response is lost.', '存储接受了写入，但响应丢失。'),
        during: [['ordinary']],
        faults: [lostResponse],
        at: (point) => hasEffect(point) && !services.includes(point.service),
        occurs: meets('write', 'hold'),
      },
    }),
  };
}
