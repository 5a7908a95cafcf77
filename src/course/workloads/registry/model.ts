/**
 * The task: a service's address is a register. A lookup returns the address that was current at some point during the
 * lookup, or 'unknown'. The checkers decide when 'unknown' is acceptable, because that depends on the cluster.
 */
import { text } from '../../../common/text/text.ts';
import { callOf, type Model } from '../../../engine/checkers/core/model/model.ts';
import type { Situation } from '../../../engine/search/workload/situations.ts';
import type { Inputs } from '../../../engine/search/workload/workload.ts';
import { hasAddress } from './registry.ts';

export interface State {
  readonly address: string | null;
}

/** A registration has an address, which is null if the service deregisters. A lookup has none. */
export interface Asked extends Partial<State> {
  readonly service?: string;
}

export const registerModel: Model<State, Asked> = {
  outcomes(state, { address }) {
    if (address !== undefined) return [{ state: { address } }];
    return [...(state.address === null ? [] : [state.address]), 'unknown'].map((result) => ({ result, state }));
  },
  describeOperation: (_, service) => text(`lookup of ${service}`, `查询 ${service}`),
  read(run) {
    const registrations = run.named('register').map((one) => callOf<Asked>(one, Object(one.args)));
    const lookups = run.named('lookup').map((one) => ({
      ...callOf<Asked>(one, Object(one.args)),
      ...(one.outcome === 'ok' && { response: { value: hasAddress(one.reply) ? one.reply.address : 'unknown' } }),
    }));
    const byService = Map.groupBy([...registrations, ...lookups], ({ request }) => request.service ?? 'payments');
    return Array.from(byService, ([id, calls]) => ({ id, initial: { address: null }, calls }));
  },
};

/** A lookup on every client. */
export interface Request extends Pick<Asked, 'service'> {
  /** The address that the service moves to before the lookup. */
  readonly address?: string;
  /** Whether the service deregisters, and is looked up, before it moves. */
  readonly leaves?: boolean;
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
  second: {
    description: text('a lookup of another service after it registers', '另一个服务注册后对它的查询'),
    generate: (n) => ({ ...moveTo(n), service: 'mail' }),
  },
};

/** @param limit How long the client must wait for a response, in nanoseconds. */
export const situations = (limit: number): Record<'absent' | 'other' | 'slow', Situation<State, Asked>> => ({
  absent: {
    description: text('The service is looked up after it has deregistered.', '服务注销之后又被查询。'),
    during: [['ordinary'], ['left']],
    occurs: ({ operation, state }) => Object(operation.args).service === 'payments' && state.address === null,
  },
  other: {
    description: text('A second service is looked up before and after it registers.', '另一个服务在注册前后都被查询。'),
    during: [['ordinary', 'ordinary', 'other'], ['second'], ['ordinary'], ['other', 'ordinary']],
    occurs: ({ request, state }) => request.service === 'mail' && state.address !== null,
  },
  slow: {
    description: text('A healthy server responds slowly.', '正常的服务器响应较慢。'),
    during: [['ordinary']],
    faults: [{ id: 'hold:slow', until: { most: limit / 1e6 } }],
    occurs: ({ faults }) => faults.some(({ kind }) => kind === 'hold'),
  },
});
