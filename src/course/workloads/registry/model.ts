/**
 * The task: a service's address is a register. A lookup returns the address that was current at some point during the
 * lookup, or 'unknown'. The checkers decide when 'unknown' is acceptable, because that depends on the cluster.
 */
import { text } from '../../../common/text/text.ts';
import { callOf, type Model } from '../../../engine/checkers/core/model/model.ts';
import type { Situation } from '../../../engine/search/workload/situations.ts';
import type { Inputs } from '../../../engine/search/workload/workload.ts';
import { hasAddress } from './registry.ts';

/** The address of payments, which is the only service that ever registers. */
export interface State {
  readonly address: string | null;
}

/** A registration has an address, which is null if the service deregisters. A lookup has none. */
export interface Asked extends Partial<State> {
  readonly service?: string;
}

export const registerModel: Model<State, Asked> = {
  outcomes(state, { address, service = 'payments' }) {
    if (address !== undefined) return [{ state: { address } }];
    const current = service === 'payments' && state.address !== null ? [state.address] : [];
    return [...current, 'unknown'].map((result) => ({ result, state }));
  },
  describeOperation: ({ service = 'payments' }) => text(`lookup of ${service}`, `查询 ${service}`),
  describeState: ({ address }) =>
    address ? text(`the address ${address}`, `地址为 ${address}`) : text('an unregistered service', '服务未注册'),
  read(run) {
    const registrations = run.named('register').map((one) => callOf(one, { address: Object(one.args).address }));
    const lookups = run.named('lookup').map((one) => ({
      ...callOf(one, Object(one.args)),
      ...(one.outcome === 'ok' && { response: { value: hasAddress(one.reply) ? one.reply.address : 'unknown' } }),
    }));
    return [{ initial: { address: null }, calls: [...registrations, ...lookups] }];
  },
};

/** A lookup on every client. */
export interface Request extends Pick<Asked, 'service'> {
  /** The address that the service moves to before the lookup. */
  readonly address?: string;
  /** Whether the service deregisters, and is looked up, before it moves. */
  readonly leaves?: boolean;
  /** Whether responses are held back for as long as the client must wait. */
  readonly isSlow?: boolean;
}

export const moveTo = (n: number): Request => ({ address: `10.0.1.${n}:8080` });

export const inputs = {
  moved: { description: text('a lookup after a move', '地址变更后的一次查询'), generate: moveTo },
  ordinary: { description: text('a lookup', '一次查询'), generate: (): Request => ({}) },
};

export const boundaryInputs: Inputs<Request, State> = {
  left: {
    description: text('lookups after the service deregisters and after it returns', '服务注销后和重新注册后的查询'),
    generate: (n) => ({ ...moveTo(n), leaves: true }),
  },
  other: {
    description: text('a lookup of another service', '对另一个服务的查询'),
    generate: () => ({ service: 'mail' }),
  },
  slow: {
    description: text('a lookup with a slow response', '响应较慢的一次查询'),
    generate: () => ({ isSlow: true }),
  },
};

export const situations: Readonly<Record<'absent' | 'other' | 'slow', Situation<State, Asked>>> = {
  absent: {
    description: text('The service is looked up after it has deregistered.', '服务注销之后又被查询。'),
    during: [['ordinary'], ['left']],
    occurs: ({ operation, state }) => operation.name === 'lookup' && state.address === null,
  },
  other: {
    description: text(
      'An unregistered service is looked up together with payments.',
      '同时查询 payments 和未注册的服务。',
    ),
    during: [['ordinary', 'ordinary', 'other']],
    occurs: ({ request }) => request.service === 'mail',
  },
  slow: {
    description: text('A healthy server responds slowly.', '正常的服务器响应较慢。'),
    during: [['slow']],
    occurs: ({ operation }, run) => run.faultsDuring(operation).some(({ kind }) => kind === 'hold'),
  },
};
