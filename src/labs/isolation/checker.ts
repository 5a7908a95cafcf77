/** Checks that each database behaved as if its requests had run one at a time. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { blameCommands } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { findAnomaly } from './anomalies.ts';
import { type Bank, banksOf } from './bank-history.ts';

export function checkBank(events: readonly HistoryEvent[]): CheckResult {
  const banks = banksOf(events);
  const found = banks.flatMap((bank) => {
    const anomaly = findAnomaly(bank);
    return anomaly ? { ...anomaly, bank } : [];
  });
  const last = found.at(-1);
  if (last) {
    const causes = [...new Map(found.flatMap(({ cause }) => (cause ? [[cause.en, cause] as const] : []))).values()];
    return violated(last.name, perDatabase(found.map(({ bank, damage }) => [bank, damage])), {
      cause: causes.length > 0 ? joinSentences(causes) : undefined,
      ...blameCommands(last.bank.model, ...last.commands),
    });
  }
  if (!banks.some(({ requests }) => requests.some(({ response }) => response)))
    return inconclusive('nobody-answered', text('No request received a response.', '没有任何请求得到响应。'));
  const clause = text(
    'the results are the same as if the requests had run one at a time.',
    '结果与逐个执行这些请求相同。',
  );
  return passed('serializable', perDatabase(banks.map((bank) => [bank, clause])));
}

/** Turns each database's clause into a sentence. Databases with the same clause share a sentence. */
export function perDatabase(clauses: readonly (readonly [Bank, Text])[]): Text {
  const distinct = new Map(clauses.map(([, clause]) => [clause.en, clause]));
  return joinSentences(
    Array.from(distinct.values(), (clause) => {
      const products = clauses.flatMap(([{ product }, { en }]) => (en === clause.en ? product : []));
      const note = products.includes('MariaDB') ? text(' (in place of MySQL)', '（代替 MySQL）') : text('', ' ');
      return text(
        `On ${products.join(' and ')}${note.en}, ${clause.en}`,
        `在 ${products.join(' 和 ')}${note['zh-cn']}上，${clause['zh-cn']}`,
      );
    }),
  );
}
