/** The entries of `fault-table.ts` that apply only to HTTP calls in Break My Service. */

import { text } from '../text/text.ts';
import { caseGroups, type FaultDefinition } from './fault-definition.ts';

const { unavailable, lateDelivery, duplicateDelivery } = caseGroups;

export const callFaultTable = {
  unavailable: {
    action: (t) => text(`Return 503 on ${t.en}`, `让${t['zh-cn']}上的调用返回 503`),
    link: {
      about: 'Responds to an HTTP call with 503, without delivering it.',
      duration: 'instant',
      needs: 'call',
      label: text('503, not delivered', '503，未送达'),
      describe: ({ who, to }) => text(`${who} gets a 503 for a call to ${to}`, `${who} 调用 ${to} 时收到 503`),
    },
    cases: { unavailable: unavailable('unavailable', 'gets a 503', '收到 503') },
  },
  late: {
    action: (t) => text(`Deliver a call on ${t.en} late`, `延迟送达${t['zh-cn']}上的调用`),
    link: {
      about: 'Holds an HTTP call until its caller has given up, and then delivers it.',
      duration: 'heals',
      needs: 'call',
      label: text('call delayed', '调用被延迟'),
      diagram: [text('call delayed', '调用被延迟'), text('delayed call arrives', '延迟的调用到达')],
      describe: ({ who, to }) => text(`A call from ${who} reaches ${to} late`, `${who} 的调用延迟到达 ${to}`),
    },
    cases: { late: lateDelivery('late-delivery', 'has its call delivered late', '发出的调用延迟送达') },
  },
  duplicate: {
    action: (t) => text(`Deliver a call on ${t.en} twice`, `重复送达${t['zh-cn']}上的调用`),
    link: {
      about: 'Delivers an HTTP call twice. The caller gets the first response.',
      duration: 'instant',
      needs: 'call',
      label: text('call duplicated', '调用被重复送达'),
      describe: ({ who, to }) => text(`A call from ${who} reaches ${to} twice`, `${who} 的调用两次到达 ${to}`),
    },
    cases: {
      duplicate: duplicateDelivery('duplicate-delivery', 'has its call delivered twice', '发出的调用被送达两次'),
    },
  },
} as const satisfies Readonly<Record<string, FaultDefinition>>;
