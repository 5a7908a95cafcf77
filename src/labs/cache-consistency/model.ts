/** The task, which is weaker than linearizability: a read may return an old price until a newer one has settled. */
import { text } from '../../common/text/text.ts';
import type { Model } from '../../engine/checkers/core/model/model.ts';
import { pauseFor, type Situation } from '../../engine/search/workload/situations.ts';
import { pricesOf, type Step, stepsOf } from './price-history.ts';

export interface State {
  /** A product's prices in commit order. */
  readonly prices: readonly unknown[];
  /** The position of the newest price that has settled. */
  readonly settled: number;
}

export const priceModel: Model<State, Step> = {
  outcomes(state, step) {
    const { prices, settled } = state;
    if (step.name === 'get') return prices.slice(settled).map((price) => ({ result: { price }, state }));
    if (step.name === 'settle') return [{ state: { prices, settled: Math.max(settled, step.position) } }];
    return step.position === prices.length ? [{ state: { prices: [...prices, step.price], settled } }] : [];
  },
  describeOperation: ({ name }, product) => text(`${name}() for ${product}`, `${name}(${product})`),
  read(run) {
    const history = pricesOf(run.received);
    return ['book', 'poster'].map((id) => ({
      id,
      initial: { prices: history.committed(id).slice(0, 1), settled: 0 },
      calls: stepsOf(history, id),
    }));
  },
};

export const situations: Record<string, Situation<State, Step>> = {
  revert: {
    description: text('A price returns to its initial value.', '价格恢复为最初的值。'),
    during: [['ordinary'], ['import'], ['revert'], 'settle', ['many'], ['import']],
    occurs: ({ request, state }) => request.name === 'commit' && request.price === state.prices[0],
  },
  'late-commit': {
    description: text(
      'An import commits after a later one, while the relay is running.',
      '一次导入晚于后来的导入提交，此时 relay 已经开始。',
    ),
    before: [['ordinary'], ['slowImport'], ['other']],
    during: [['relay']],
    faults: [pauseFor('others')],
    at: ({ side }) => side === 'after',
    others: ['commit'],
    occurs: ({ operation: { process, from, to = Infinity } }, run) =>
      process === 'importer' && run.named('relay').some((relay) => from < relay.from && relay.from < to),
  },
  'slow-load': {
    description: text(
      'A read arrives while another instance is paused in a read.',
      '一个实例的读取停顿期间，另一个实例收到读请求。',
    ),
    during: [['ordinary']],
    faults: [{ ...pauseFor('others'), until: { patient: true, most: 1000 } }],
    at: ({ side, service, effect }) => side === 'after' && service === 'postgres' && effect !== 'none',
    others: ['elsewhere'],
    occurs: ({ operation, faults, meanwhile }) =>
      operation.name === 'get' &&
      faults.length > 0 &&
      meanwhile.some((one) => one.request.name === 'get' && one.operation.process !== operation.process),
  },
  'slow-refill': {
    description: text('A read is paused between two updates.', '一次读取在两次更新之间停顿。'),
    before: [['update'], ['relay']],
    during: [['ordinary']],
    // A counter that expires or is deleted can reach the same value again.
    faults: [pauseFor('time', 'others', 'recovery'), pauseFor('others', 'recovery', 'another')],
    at: ({ side, service }) => side === 'before' || service === 'postgres',
    others: ['update'],
    occurs: ({ request, state, faults, meanwhile }) =>
      request.name === 'get' && state.settled > 0 && faults.length > 0 && meanwhile.length > 0,
  },
};
