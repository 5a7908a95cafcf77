/** The workload on which a sender and a receiver are searched for what breaks them: payments, a refund, and a query at the end. */

import type { Judgement } from '../../checkers/judgement.ts';
import type { Where } from '../../engine/crash-point.ts';
import type { Race } from '../../engine/search/race.ts';
import type { FaultRange } from '../../engine/search/schedule.ts';
import type { Situation } from '../../engine/search/situation.ts';
import type { Trial } from '../../engine/search/trial.ts';
import type { Workload } from '../../engine/search/workload.ts';
import type { Stage } from '../../engine/stage.ts';
import { isStuck } from '../../engine/stuck.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import { Attendance, linkTargets, outage, over, selfTargets, trialsOn } from '../service-search.ts';
import { Desk, link, receiver, sender, telling } from './desk.ts';
import { failedQuery, judge } from './judge.ts';
import type { Payment } from './naive.ts';
import { payment } from './payments.ts';

/** As many boundaries between commands as a sender passes with three notices, or a receiver that takes them in. */
const boundaries = 30;
/** A fault that nothing ends lasts so long, ms. */
const most = 400;
/** So often something is asked for before what was struck is taken for done or not: more often than a schedule has faults. */
const tries = 5;

const from = [{ when: 'crash-point', upTo: boundaries }] as const;
const until = { moments: [{ when: 'other-succeeds', operation: 'reconcile', upTo: 1 }], most } as const;
const both = selfTargets([sender, receiver]);
const accounts = `${sender}>accounts`;
const links = [...linkTargets([sender], [receiver]), ...linkTargets([receiver], [sender, 'orders'])];

const faults: readonly FaultRange[] = [
  { kind: 'kill', targets: both, from, until, weight: 3 },
  { kind: 'freeze', targets: both, from, until, weight: 2 },
  { kind: 'sever', targets: links, from, weight: 3 },
];

/** Only so the sender comes to give a notice up, and the receiver to find something by its query. */
const neverTold: Trial = { id: 'cut:discard', targets: [link], until: outage };

/** No later notice makes up for this one. */
const lastNoticeFails = (id: string, words: Text, where: Where): Situation => ({
  id,
  words,
  async play(stage) {
    const desk = new Desk(stage);
    const begun = await stage.crashPoint(receiver, { ...where, service: 'orders' });
    void begun.there
      .then(() => stage.fault('sever', `${receiver}>orders`))
      .catch(() => {})
      .then(() => begun.letGo());
    desk.run(sender);
    await desk.pay(payment(1));
    await desk.settled();
    await desk.quiet();
    await over(stage.client(receiver).ask('reconcile', {}));
  },
});

const failsAtFirst = lastNoticeFails(
  'receiver-disconnect',
  text(
    `${receiver} loses its database as it takes the last notice in.`,
    `${receiver} 处理最后一条通知时，数据库连接断了。`,
  ),
  { side: 'after' },
);

const failsAtCommit = lastNoticeFails(
  'receiver-commit-lost',
  text(
    `${receiver}'s COMMIT of the last notice never arrives.`,
    `${receiver} 处理完最后一条通知，COMMIT 却没送到数据库。`,
  ),
  { side: 'before', words: 'COMMIT' },
);

const senderDies: Situation = {
  id: 'sender-crash',
  words: text(`${sender} dies just before it sends the last notice.`, `${sender} 正要发出最后一条通知时宕机了。`),
  async play(stage) {
    const desk = new Desk(stage);
    const sending = await stage.crashPoint(sender, { side: 'before', operation: telling });
    desk.run(sender);
    const paid = desk.pay(payment(1));
    await Promise.race([sending.there, paid.then(() => desk.settled().catch(unlessStuck))]);
    await desk.restartSender();
    desk.run(sender);
    await desk.settled().catch(unlessStuck);
    await desk.quiet();
    await over(stage.client(receiver).ask('reconcile', {}));
  },
};

/** A sender that tries more often than this does not give up, which a scene asks of it. */
const insisting = 12;

/** The receiver has to ask on past an order of which there is no news. @param told what it has heard of before */
function missed(id: string, words: Text, told: readonly Payment[]): Situation {
  return {
    id,
    words,
    async play(stage) {
      const desk = new Desk(stage);
      desk.run(sender);
      for (const one of told) await desk.pay(one);
      await desk.settled().catch(unlessStuck);
      await desk.quiet();
      await stage.fault('kill', receiver);
      const insists = desk.tried(insisting);
      await desk.pay(payment(2));
      await Promise.race([insists, desk.settled().catch(unlessStuck)]);
      await stage.heal('kill', receiver);
      await over(stage.client(receiver).ask('reconcile', {}));
      await desk.quiet();
    },
  };
}

const oneUnpaid = missed(
  'reconcile-past-unpaid',
  text(
    `One order is not paid. Another is, while ${receiver} is down, which asks for both afterwards.`,
    `一笔订单一直没付款；另一笔在 ${receiver} 宕机期间付了款。它恢复后主动查询这两笔。`,
  ),
  [],
);

const oneKnown = missed(
  'reconcile-past-known',
  text(
    `${receiver} has heard of one payment, and is down during another. It asks for both afterwards.`,
    `${receiver} 收到了第一笔付款的通知，第二笔付款时却宕机了。它恢复后主动查询这两笔。`,
  ),
  [payment(1)],
);

/** A notice is taken in while the receiver asks for the same by itself. */
const race: Race = {
  rivals: [
    { process: receiver, during: 'reconcile' },
    { process: receiver, during: 'notify' },
  ],
  commands: 3,
  start: { side: 'after', operation: 'call payment', words: payment(1).order },
  async play(stage, started) {
    const desk = new Desk(stage);
    await desk.pay(payment(1));
    const asking = over(stage.client(receiver).ask('reconcile', {}));
    await Promise.race([started, asking]);
    desk.run(sender);
    await Promise.all([asking, desk.settled()]);
    await desk.quiet();
  },
};

export function noticeSearch(base: Pick<Workload, 'processes' | 'watch'>): Workload {
  const answers = [...links.map(({ target }) => target), accounts];
  return {
    ...base,
    faults,
    supervised: [sender],
    situations: [failsAtFirst, failsAtCommit, senderDies, oneUnpaid, oneKnown],
    trials: trialsOn({ first: [neverTold], processes: [sender, receiver], answers }),
    race,
    judge: judgeUnderFaults,
    play(stage, _, planned) {
      // A fault strikes the first notice. Its refund is to overtake it, but would hide what the receiver has left half done.
      const isCutShort = planned.some(
        ({ kind, from, until }) => from.process === receiver && (kind === 'kill' || (kind === 'cut' && until?.sever)),
      );
      return new Course(stage).play(payment(isCutShort ? 2 : 1));
    },
  };
}

/** The receiver's query is for what the sender has given up: it does not make up for a notice that was forgotten. */
function judgeUnderFaults(events: readonly HistoryEvent[]): Judgement {
  const judgement = judge(events);
  const failed = judgement.outcome === 'violated' ? undefined : failedQuery(events);
  if (failed) return failed;
  const query = events.findIndex((event) => event.type === 'invoke' && event.operation === 'reconcile');
  const before = events.slice(0, query);
  const isTold = before.some((event) => event.type === 'invoke' && event.operation === 'run');
  const isGivenUp = before.some(
    (event) => event.type === 'state' && rowOf<{ state: string }>('notification', event)?.state === 'given up',
  );
  if (judgement.outcome === 'violated' || query === -1 || !isTold || isGivenUp) return judgement;
  const told = judge(before);
  return told.name === 'services-disagree' ? told : judgement;
}

/** A notice that is pending for good is for the judge to see. */
function unlessStuck(error: unknown): void {
  if (!isStuck(error)) throw error;
}

/** One run: who dies is waited for, and what was struck is asked for again. */
class Course {
  readonly #stage: Stage;
  readonly #desk: Desk;
  readonly #attendance: Attendance;
  /** The end of the last outage of the sender's database. */
  #outage: PromiseWithResolvers<void> | undefined;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#desk = new Desk(stage);
    this.#attendance = new Attendance(stage);
    stage.listen((event) => {
      if (event.type !== 'fault' || event.fault !== 'cut' || event.target !== accounts) return;
      this.#outage?.resolve();
      if (event.phase === 'begin') this.#outage = Promise.withResolvers();
    });
  }

  async play(refunded: Payment): Promise<void> {
    this.#attendance.keepRunning(sender, () => this.#stage.client(sender).ask('run', {}));
    for (const one of [payment(1), payment(2)]) await this.#pay(one);
    if (this.#desk.isPaid(refunded)) {
      await this.#attendance.back();
      await this.#desk.refund(refunded).catch(() => {});
    }
    await this.#again(() => this.#desk.settled().catch(unlessStuck));
    await this.#desk.quiet();
    await this.#again(() => this.#query());
    await this.#attendance.back();
    await this.#desk.quiet();
  }

  /** A query may pass over what a fault keeps it from: there is a next one. */
  async #query(): Promise<void> {
    let isHindered = false;
    const unlisten = this.#stage.listen(({ type }) => {
      isHindered ||= type === 'fault' || type === 'info';
    });
    await this.#stage.client(receiver).ask('reconcile', {}).ok().finally(unlisten);
    if (isHindered) throw new Error('The query was hindered');
  }

  async #pay(one: Payment): Promise<void> {
    await this.#again(async () => {
      await this.#desk.pay(one);
      if (!this.#desk.isPaid(one)) throw new Error(`${one.order} is not paid`);
    });
  }

  /** Whatever the code does, it is asked a few times at the most. */
  async #again(act: () => Promise<void>): Promise<void> {
    for (let i = 0; i < tries; i += 1) {
      await this.#outage?.promise;
      await this.#attendance.back();
      const [{ status }] = await Promise.allSettled([act()]);
      if (status === 'fulfilled') return;
    }
  }
}
