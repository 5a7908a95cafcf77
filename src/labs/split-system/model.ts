/** The task: a report has the lines of the original join, in any order, except for the fields of silent services. */
import { isCall } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import { callOf, type Model } from '../../engine/checkers/core/model/model.ts';
import type { Situation } from '../../engine/search/workload/situations.ts';
import type { Input } from '../../engine/search/workload/workload.ts';
import type { Line } from './naive.ts';
import { columns, linesOf } from './report-content-checker.ts';
import { columnOwners, type Report, reportsOf } from './report-history.ts';

/** The result of the join. */
export type State = readonly Line[];

function known(lines: readonly Line[], { silent }: Report): unknown[] {
  const shown = columns.filter((name) => !silent.includes(columnOwners[name]));
  return lines
    .map((line) => JSON.stringify(line, shown))
    .sort()
    .map((line) => JSON.parse(line));
}

export const reportModel: Model<State, Report> = {
  outcomes: (state, report) => [{ result: known(state, report), state }],
  describeOperation: () => text('report (with its lines sorted)', '报表（各行已排序）'),
  read: (run) =>
    reportsOf(run.received).map((report) => {
      const call = callOf(report.operation, report);
      const response = call.response && { value: known(linesOf(report), report) };
      return { initial: report.truth, calls: [{ ...call, response }] };
    }),
};

export interface Request {
  /** The changes that precede the report. */
  readonly statements: readonly string[];
  readonly isRoundTwo?: boolean;
}

const after = (en: string, zh: string, ...statements: string[]): Input<Request> => ({
  description: text(`a report after ${en}`, `${zh}后的一份报表`),
  generate: () => ({ statements }),
});

/** Changes every field, so that any copy is stale. */
const update = [
  "UPDATE customer SET name = name || 'a', city = city || 'a' WHERE id = 1",
  "UPDATE product SET title = title || 'a' WHERE id = 2",
  'UPDATE price SET amount = amount + 1 WHERE product_id = 1',
  ...['stock', 'purchase', 'order_line'].map((one) => `UPDATE ${one} SET quantity = quantity + 1 WHERE product_id = 1`),
];

export const inputs = {
  ordinary: { description: text('a report', '一份报表'), generate: (): Request => ({ statements: [] }) },
  updated: after('an update', '数据更新', ...update),
  roundTwo: {
    description: text('a report from roundTwo after an update', '数据更新后由 roundTwo 生成的一份报表'),
    generate: (): Request => ({ statements: update, isRoundTwo: true }),
  },
};

export const boundaryInputs = {
  // The IDs exceed both a page of 100 and Java's cache of small integers. Names repeat, and one price is 0.
  grown: after(
    'the shop has grown',
    '商店扩大',
    "INSERT INTO customer SELECT id, 'Ann', 'City ' || id FROM generate_series(1000, 1009) id",
    'INSERT INTO orders SELECT id + 500, id FROM customer WHERE id >= 1000',
    "INSERT INTO product SELECT id, 'Book ' || id / 20 FROM generate_series(200, 315) id",
    'INSERT INTO price SELECT id, id - 200 FROM product WHERE id >= 200',
    'INSERT INTO stock SELECT id, id FROM product WHERE id >= 4',
    'INSERT INTO order_line SELECT 1500 + id % 9, id, 1 FROM product WHERE id >= 200',
  ),
  soldOut: after('all stock and purchase records are deleted', '删除全部库存和采购记录', 'TRUNCATE stock, purchase'),
  empty: after('all order lines are deleted', '删除全部订单行', 'DELETE FROM order_line'),
};

export const situations: Readonly<Record<string, Situation<State, Report>>> = {
  large: {
    description: text('A report has more than 100 products.', '一份报表包含 100 多件商品。'),
    during: [['ordinary'], ['roundTwo'], ['grown'], ['roundTwo']],
    occurs: ({ state }) => state.length > 100,
  },
  empty: {
    description: text('A service has no record for any of the IDs.', '某个服务对所有 ID 都没有记录。'),
    during: [['ordinary'], ['soldOut'], ['roundTwo'], ['empty'], ['roundTwo']],
    occurs: ({ state }) => state.length > 0 && state.every(({ inStock }) => inStock === 0),
  },
  slow: {
    description: text('A service responds slowly, but in time.', '某个服务响应较慢，但没有超时。'),
    during: [['ordinary'], ['roundTwo']],
    faults: [{ id: 'cut:short', until: { most: 850 } }],
    at: ({ process, operation, service }) =>
      operation.startsWith('call ') && service === (process === 'orders' ? 'stock' : 'price'),
    occurs: ({ operation }, run) =>
      run.childrenOf(operation).some((one) => isCall(one) && (one.to ?? 0) - one.from > 5e8),
  },
  error: {
    description: text('A service responds with an error.', '某个服务返回错误。'),
    during: [['ordinary']],
    process: 'stock',
    faults: [{ id: 'hold:discard-once', until: { replies: 1, most: 800 } }],
    occurs: (_, run) => run.faults.some(({ target }) => target === 'stock>postgres'),
  },
};
