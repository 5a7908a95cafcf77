/** The task: on each database, the requests behave as if they had run one at a time. */
import { serverName } from '../../common/servers/server-kinds.ts';
import { formatList } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Model } from '../../engine/checkers/core/model/model.ts';
import type { Moment, Situation } from '../../engine/search/workload/situations.ts';
import type { Input } from '../../engine/search/workload/workload.ts';
import { type Asked, bankOf, subjectOf, sumOf } from './bank-history.ts';
import { audit, type Balances, type Call, type DatabaseId, databases, open, report, withdraw } from './setup.ts';

export interface State {
  readonly balances: Balances;
}

export const bankModel: Model<State, Asked> = {
  outcomes(state, { name, account, amount }) {
    const { balances } = state;
    const setting = (balance: number): State => ({ balances: { ...balances, [account]: balance } });
    if (name === 'open' && account in balances) return [{ result: { status: 'exists' }, state }];
    if (name === 'open') return [{ result: { status: 'opened' }, state: setting(amount) }];
    if (name !== 'withdraw') return [{ result: { balances: Object.values(balances), total: sumOf(balances) }, state }];
    if (sumOf(balances) < amount) return [{ result: { status: 'refused' }, state }];
    return [{ result: { status: 'paid' }, state: setting((balances[account] ?? 0) - amount) }];
  },
  describeOperation({ name, account, amount }) {
    if (name === 'withdraw')
      return text(`withdrawal of ${amount} from account ${account}`, `从账户 ${account} 取款 ${amount}`);
    return name === 'open' ? text(`request to open account ${account}`, `开设账户 ${account}`) : text(name, name);
  },
  describeState({ balances }) {
    const all = formatList(Object.values(balances).map(String));
    return text(`balances of ${all.en}`, `余额为 ${all['zh-cn']}`);
  },
  read: (run) => databases.map((id) => subjectOf(bankOf(run, id))),
};

export type Request = Call & { readonly database: DatabaseId };

const newest = (balances: Balances): number => Math.max(...Object.keys(balances).map(Number));
const whole = (balances: Balances): number => Math.max(1, sumOf(balances));

/** @param call Receives the balances and the request's number. */
const input =
  (en: string, zh: string, call: (balances: Balances, n: number) => Call) =>
  (database: DatabaseId): Input<Request, State> => ({
    description: text(`${en} on ${serverName(database)}`, `${zh}（${serverName(database)}）`),
    generate: (n, _, state) => ({ database, ...call(state(database).balances, n) }),
  });

export const inputs = {
  small: input('a small withdrawal', '小额取款', (_, n) => withdraw(1, 1 + (n % 3))),
  report: input('a report', '报表请求', () => report),
  audit: input('an audit', '审计请求', () => audit),
  open: input('a request to open account 3', '开设第三个账户的请求', () => open(3)),
  // An ID with two digits sorts differently as text.
  new: input('a new account', '开设新账户的请求', (balances) => open(newest(balances) + 8)),
  lowest: input('a new account with the lowest ID', '开设 ID 最小的账户的请求', () => open(0)),
  all: input('a withdrawal of the whole total', '取出全部余额的请求', (balances) => withdraw(1, whole(balances))),
  newest: input('a withdrawal of the whole total from the newest account', '从最新账户取出全部余额的请求', (balances) =>
    withdraw(newest(balances), whole(balances)),
  ),
  excess: input('a withdrawal of 1 more than the total', '比总额多 1 的取款', (all) => withdraw(2, sumOf(all) + 1)),
};

const takesAll = ({ request, state }: Moment<State, Asked>): boolean =>
  request.name === 'withdraw' && request.amount === sumOf(state.balances);
const meets = ({ faults, meanwhile }: Moment<State, Asked>, ...names: string[]): boolean =>
  faults.length > 0 && names.every((name) => meanwhile.some(({ request }) => request.name === name));

/** Each input's name ends with the database. */
export function situationsOn(database: DatabaseId): Record<string, Situation<State, Asked>> {
  const on = (...names: (keyof typeof inputs)[]): string[] => names.map((name) => `${name}-${database}`);
  const inTurn = (...names: (keyof typeof inputs)[]): string[][] => on(...names).map((name) => [name]);
  const sentence = (en: string, zh: string): Text =>
    text(`On ${serverName(database)}, ${en}.`, `在 ${serverName(database)} 上，${zh}。`);
  const isHere = ({ operation }: Moment<State, Asked>): boolean => Object(operation.args).database === database;
  return {
    [`limits-${database}`]: {
      description: sentence('a withdrawal takes the whole total', '一笔取款取出全部余额'),
      during: inTurn('new', 'lowest', 'excess', 'excess', 'report', 'all', 'small', 'audit', 'new', 'newest', 'report'),
      occurs: (one) => isHere(one) && takesAll(one),
    },
    [`new-money-${database}`]: {
      description: sentence(
        'a new account is opened and emptied while the whole total is being withdrawn',
        '正在取出全部余额时，一个新账户被开设并取空',
      ),
      during: inTurn('all'),
      faults: ['stop'],
      others: on('new', 'newest'),
      occurs: (one) => isHere(one) && takesAll(one) && meets(one, 'open', 'withdraw'),
    },
    [`readers-${database}`]: {
      description: sentence(
        'an account is opened between two reads while a withdrawal is paused',
        '一笔取款停顿期间，两次读取之间开设了一个账户',
      ),
      during: inTurn('small'),
      faults: ['stop'],
      at: ({ side, effect, uncommitted }) => side === 'after' && uncommitted === true && !effect,
      others: on('audit', 'new', 'report'),
      occurs: (one) => isHere(one) && one.request.name === 'withdraw' && meets(one, 'audit', 'open', 'report'),
    },
  };
}
